import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as v from 'valibot'
import { issueLocalCertificate } from '../../src/scheduler/ingress/local-authority.ts'
import { setRoutes } from '../../src/scheduler/ingress/routes.ts'
import type { Route } from '../../src/spec/ingress/routes.ts'
import { toIngressView } from '../../src/views/ingress-view.ts'
import { IngressSchema } from '../../src/views/schema/ingress.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation } from '../scheduler/simulation.ts'

const ROUTE: Route = { scheme: 'https', name: 'shop.test', path: '', port: 80 }

const setUp = () => {
  const sim = createSimulation(1)
  sim.up('h1', { web: spec(), api: spec() })
  sim.run(3_000)
  const host = sim.host('h1')
  const route = (service: string, ...routes: Route[]) => {
    sim.on('h1', (table) => setRoutes(table, `shop/${service}`, routes))
    sim.run(1_000)
    return toIngressView(host.table, host.view!, host.table.now())
  }
  return { table: host.table, route }
}

describe('the view of ingress', () => {
  test('is absent without a route', () => assert.equal(setUp().route('web'), undefined))

  test('has no key and no hash', () => {
    const { table, route } = setUp()
    const certificate = issueLocalCertificate(table, ROUTE.name, {
      id: undefined,
      wasReplaced: false,
    })
    const users = [{ name: 'ann', hash: `$6$${'x'.repeat(30)}` }]
    const view = v.parse(IngressSchema, route('web', { ...ROUTE, certificate, users }))
    assert.equal(view.urls[0]?.certificate?.source, 'own')
    assert.doesNotMatch(JSON.stringify(view), /PRIVATE KEY|\$6\$/)
  })

  test('lists a redirect once, a lost URL with its owner, and no host without a proxy', () => {
    const { table, route } = setUp()
    table.put('setting/ingress_ports', '80,8443')
    const redirected = { ...ROUTE, redirect_from: ['www.test'] }
    route(
      'web',
      redirected,
      { ...redirected, path: '/a' },
      { ...ROUTE, scheme: 'http', name: 'plain.test' },
    )
    assert.deepEqual(
      route('api', ROUTE)?.urls.map(({ url, taken_by, redirects_to, certificate, hosts }) =>
        [url, taken_by, redirects_to, certificate?.state, ...hosts].filter(Boolean).join(' '),
      ),
      [
        'http://plain.test',
        'https://shop.test:8443 shop/web',
        'https://shop.test:8443 pending',
        'https://shop.test:8443/a pending',
        'https://www.test:8443 shop.test pending',
      ],
    )
  })
})
