import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { createHostClient } from '../../src/connect/api/host-client.ts'
import { runHostAction } from '../../src/dashboard/actions/host-actions.ts'
import type { DashboardAction } from '../../src/dashboard/protocol.ts'
import { createStockedHost, hostView, serviceView } from '../cli/stocked-host.ts'
import { capabilitiesOf } from '../support/host-versions.ts'

/** `shop/web` has three replicas, which are ready again at once after a restart. */
const openShop = async (t: TestContext) => {
  const stocked = createStockedHost(t)
  const numbers = [1, 2, 3]
  for (const number of numbers) await stocked.replica(`shop/web/${number}`)
  const status = { state: 'running', since: '2999-01-01T00:00:00Z' }
  const replica = { project: 'shop', service: 'web', host: 'h1', ready: true, status }
  Object.assign(stocked.placement, {
    index: '1',
    hosts: [hostView('h1', { capabilities: capabilitiesOf('current') })],
    replicas: numbers.map((number) => ({ ...replica, number })),
  })
  const previous = { image: 'app', version: 'a', differs: [] }
  stocked.answers['/v1/projects'] = { services: [{ ...serviceView('shop/web'), previous }] }
  const context = stocked.context()
  const host = createHostClient(stocked.docker, await stocked.startNode(), context.signal)
  const press = (action: Omit<DashboardAction, 'id'>, previewed: number[] = []) =>
    runHostAction(
      { ...action, id: 'service/shop/web' },
      previewed.map((number) => `replica/shop/web/${number}`),
      { host, context },
    )
  return { press, posts: stocked.posts }
}

describe('the dashboard', () => {
  test('restarts the replicas of its preview, in that order', async (t) => {
    const { press, posts } = await openShop(t)
    await press({ verb: 'restart' }, [3, 1])
    assert.deepEqual(
      posts.map((post) => /"number":(\d)/.exec(post)?.[1]),
      ['3', '1'],
    )
  })

  test('restarts nothing if one of them is gone', async (t) => {
    const { press, posts } = await openShop(t)
    await assert.rejects(press({ verb: 'restart' }, [1, 4]), /changed meanwhile/)
    assert.deepEqual(posts, [])
  })

  test('rolls back only to the version that the user has confirmed', async (t) => {
    const { press, posts } = await openShop(t)
    await assert.rejects(press({ verb: 'rollback', version: 'b' }), /changed meanwhile/)
    await press({ verb: 'rollback', version: 'a' })
    assert.deepEqual(posts, [
      '/v1/projects/shop/rollback {"service":"web","version":"a","queue":[]}',
    ])
  })
})
