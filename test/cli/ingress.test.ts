import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { matchReplicas } from '../../src/operations/containers/replicas.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { INGRESS_PROJECT } from '../../src/spec/ingress/system-project.ts'
import { capabilitiesOf } from '../support/host-versions.ts'
import { ingressView, UNISSUED, urlView } from '../views/ingress-fixture.ts'
import { createStockedHost, hostView } from './stocked-host.ts'

const openHost = async (t: TestContext, placement: object) => {
  const host = createStockedHost(t)
  await host.startNode()
  const hosts = [hostView('h1', { fetching: [], capabilities: capabilitiesOf('current') })]
  Object.assign(host.placement, { hosts, notices: [], ...placement })
  return host
}

test('ingress and ps show each URL, the cause of a failure, and a proxy that does not serve', async (t) => {
  const ingress = ingressView(['current', 'failed'], [urlView({ name: 'a.test' }), UNISSUED])
  const host = await openHost(t, { ingress })
  const table = await host.succeed('ingress')
  assert.match(table, /^https:\/\/a\.test +shop\/web +valid +acme +2027-04-01 +h1$/m)
  assert.match(
    table,
    /^https:\/\/shop\.test +shop\/web +failed +acme +- +- .*192\.0\.2\.9; next attempt/m,
  )
  assert.match(table, /^the proxy on h2 has failed: port 443 is taken$/m)
  assert.ok((await host.succeed('ps --services')).includes(table))
  assert.deepEqual(JSON.parse(await host.succeed('ingress --json')), ingress)
})

test('ingress lists nothing in a cluster without routes', async (t) => {
  const host = await openHost(t, {})
  assert.deepEqual(JSON.parse(await host.succeed('ingress --json')), { urls: [], proxies: [] })
  await host.refuses('ingress root', /no URL has a certificate of the local authority/)
})

test('ingress root prints only the certificate', async (t) => {
  const root = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'
  const host = await openHost(t, { ingress: { ...ingressView([]), root } })
  assert.equal(await host.succeed('ingress root'), root)
})

test('the system project is not in compose ls, and is found only by its own name', async (t) => {
  const replicas = ['shop', INGRESS_PROJECT].map((project) => ({
    project,
    service: 'proxy',
    number: 1,
    host: 'h1',
  }))
  const host = await openHost(t, { replicas })
  for (const { project } of replicas)
    await host.run(`${project}-proxy-1`, {
      [LABEL.replica]: `${project}/proxy/1`,
      'com.docker.compose.project': project,
    })
  assert.equal(await host.succeed('compose ls -q'), 'shop\n')
  assert.deepEqual(matchReplicas(replicas, 'proxy', undefined), [replicas[0]])
  assert.deepEqual(matchReplicas(replicas, INGRESS_PROJECT, 'shop'), [replicas[1]])
})
