// @test tier=fast needs=docker
// Whom the real proxy takes for an insider, or for a trusted proxy.
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { sweep } from '../../support/docker.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { SETTINGS } from './inputs.ts'

const NAME = 'sntest-haproxyinsiders'

let proxy: TestProxy
before(async () => {
  proxy = await startProxy(NAME)
})
after(() => sweep(NAME))

describe('who is inside', () => {
  const trusting = (range: string) => ({
    ...SETTINGS,
    trustedProxies: { via: 'x-forwarded-for' as const, ranges: [range] },
  })

  it('is all that a name for the inside serves, unless its route says otherwise', async () => {
    const routes = ['a.internal', 'a.localhost', 'a.home.arpa', 'a.test'].map((name) =>
      proxy.route(`http://${name}`),
    )
    routes.push(proxy.route('http://b.internal', { allow: ['0.0.0.0/0', '::/0'] }))
    await proxy.load({
      routes,
      settings: trusting(`${proxy.gateway}/32`),
      hostAddresses: ['203.0.113.11'],
    })
    const statusesFor = async (visitor: string): Promise<string> => {
      const headers = { 'x-forwarded-for': visitor }
      return `${await Promise.all(routes.map(async ({ name }) => (await proxy.ask(`http://${name}/`, { headers })).status))}`
    }
    for (const visitor of ['192.168.1.7', '100.100.1.1', 'fd00::1', '203.0.113.11'])
      assert.equal(await statusesFor(visitor), '200,200,200,200,200', visitor)
    for (const visitor of ['203.0.113.12', '2001:db8::1'])
      assert.equal(await statusesFor(visitor), '403,403,403,200,200')
    assert.equal(await statusesFor('192.88.99.6'), '403,403,403,200,403')
  })

  it("is no trusted proxy for having a host's address, unless that address is named", async () => {
    const visitorWith = async (range: string) => {
      const routes = [proxy.route('http://a.test')]
      await proxy.load({ routes, settings: trusting(range), hostAddresses: [proxy.gateway] })
      const headers = { 'x-forwarded-for': '198.51.100.1', 'true-client-ip': 'faked' }
      const { headers: got } = await proxy.echo('http://a.test/', { headers })
      return [got['x-real-ip'], got['true-client-ip']]
    }
    assert.deepEqual(await visitorWith(`${proxy.gateway}/16`), [proxy.gateway, undefined])
    assert.deepEqual(await visitorWith(`${proxy.gateway}/32`), ['198.51.100.1', 'faked'])
  })
})
