import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readAlertSettings } from '../../../src/policies/alerts/alert-settings.ts'
import { INGRESS_PROJECT } from '../../../src/spec/ingress/system-project.ts'
import { listReceivers } from '../../../src/spec/service/alert-receivers.ts'
import { diagnoseCluster } from '../../../src/views/diagnosis/cluster-diagnosis.ts'
import type { IngressView, UrlView } from '../../../src/views/ingress-view.ts'
import { createShop } from '../../dashboard/shop-fixture.ts'
import { simulateAlerts } from '../../policies/simulated-alerts.ts'
import { FAILURE, ingressView, UNISSUED, urlView, VALID } from '../ingress-fixture.ts'

const diagnose = (ingress: IngressView, isProxyDown = false) => {
  const { hosts, services, db } = createShop()
  if (isProxyDown)
    services.push({ ...db, project: INGRESS_PROJECT, name: 'proxy', state: 'failed' })
  return diagnoseCluster({ placement: { ...hosts, ingress }, services, members: [], clock: 0 })
}

const titles = (...urls: UrlView[]): string[] =>
  diagnose(ingressView(['current'], urls)).map(({ severity, title }) => `${severity}: ${title}`)

describe('the diagnosis of ingress', () => {
  test('finds nothing in a first order, or in proxies that are on their way', () => {
    const pending = urlView({ certificate: { source: 'acme', state: 'pending' } })
    assert.deepEqual(diagnose(ingressView(['starting', 'outdated'], [urlView(), pending])), [])
  })

  test('has one problem for all failed orders of a service', () => {
    assert.deepEqual(titles(UNISSUED, UNISSUED, { ...UNISSUED, name: 'www.test' }), [
      'warning: the certificate of shop.test and www.test could not be issued',
    ])
  })

  test('reports a failing renewal, and once more when time runs out', () => {
    assert.deepEqual(
      titles(urlView({ certificate: { ...VALID, state: 'expiring', failure: FAILURE } })),
      [
        'warning: the certificate of shop.test expires soon',
        'warning: the certificate of shop.test could not be renewed',
      ],
    )
  })

  test("calls an expired certificate critical, and says how to replace one's own", () => {
    const own = urlView({ certificate: { ...VALID, source: 'own', state: 'expired' } })
    assert.deepEqual(titles(own), ['critical: the certificate of shop.test has expired'])
    assert.match(`${diagnose(ingressView([], [own]))[0]?.advice}`, /secret, then: serfnode up/)
  })

  test('reports a URL that an older service has', () => {
    assert.deepEqual(titles(urlView({ taken_by: 'blog/web' })), [
      'warning: shop/web has lost https://shop.test',
    ])
  })

  test('reports a failed proxy once, with its cause', () => {
    assert.deepEqual(
      diagnose(ingressView(['failed']), true).map(({ title, detail }) => [title, detail]),
      [['the proxy on h1 has failed, so serfnode-ingress/proxy is down', 'port 443 is taken']],
    )
  })
})

test("alerts of ingress reach a project's receiver once, in records that no older host would clear", () => {
  const extraProblems = diagnose(ingressView(['current'], [UNISSUED]), true)
  const sim = simulateAlerts(undefined, { extraProblems })
  sim.run(90_000)
  assert.deepEqual(sim.received().sort(), [
    'critical: serfnode-ingress/proxy is down',
    'warning: the certificate of shop.test could not be issued',
  ])
  const { table, view } = sim.host('h1')
  const [receiver] = listReceivers(readAlertSettings(table, view!.state))
  assert.deepEqual(
    table.records().filter(({ key }) => key.startsWith(`alert/${receiver!.id}/`)),
    [],
  )
})
