import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { olderHost } from '../../cli/stocked-cluster.ts'
import { createStockedHost, serviceView } from '../../cli/stocked-host.ts'
import type { HostVersion } from '../../support/host-versions.ts'

/** shop/web.1 has a container unless `status` says that it waits for one. */
const openHost = async (
  t: TestContext,
  version: HostVersion,
  status: { state: string; no_container?: true },
) => {
  const host = createStockedHost(t, 'name: shop\nservices: { web: { image: web } }')
  await host.startNode()
  if (status.state === 'running') await host.replica('shop/web/1')
  const replica = { project: 'shop', service: 'web', number: 1, host: 'h1', unfit: {}, status }
  Object.assign(host.placement, { hosts: [olderHost('h1', version)], replicas: [replica] })
  host.answers['/v1/projects'] = { services: [serviceView('shop/web')] }
  return host
}

describe('a replica on a host of 1.0.0', () => {
  for (const [line, status, what] of [
    ['compose stop', { state: 'backoff' }, 'stop it between two runs'],
    ['compose start', { state: 'stopped', no_container: true }, 'create its container'],
    ['compose kill -s TERM', { state: 'running' }, 'keep it stopped after TERM'],
    ['compose rm -f', { state: 'stopped' }, 'leave it without a container'],
  ] as const)
    test(`is left alone by "${line}" if the host cannot ${what}`, async (t) => {
      const host = await openHost(t, '1.0.0', status)
      await host.refuses(line, new RegExp(`on h1 is too old to ${what}\n.*serfnode upgrade h1`))
      assert.deepEqual([host.posts, host.killed], [[], []])
    })

  for (const line of ['compose stop', 'compose kill'])
    test(`is stopped through the engine by "${line}", which the host takes for no crash`, async (t) => {
      const host = await openHost(t, '1.0.0', { state: 'running' })
      Object.assign(host.docker, { killContainer: () => assert.fail('it would be restarted') })
      assert.deepEqual(await host.stops(line), ['shop-web-1'])
      assert.deepEqual(host.posts, [])
    })
})

test('a host of 1.1.0 is asked to keep a replica stopped, and a later one to stop it', async (t) => {
  for (const [version, action] of [
    ['1.1.0', 'stop'],
    ['1.9.4', 'shutdown'],
  ] as const) {
    const host = await openHost(t, version, { state: 'stopped' })
    await host.replica('shop/web/1')
    await host.succeed('compose stop')
    assert.match(host.posts.join(), new RegExp(`replicas {"action":"${action}"`))
  }
})
