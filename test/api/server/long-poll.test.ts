// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { pause } from '../../../src/lib/time.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { stopClock } from '../../support/stop-clock.ts'
import { child, createFakeNode, startServer } from './fake-node.ts'
import { get, getErrorCode, sendRequest } from './http-request.ts'

describe('long polling', () => {
  test('a watch waits for the next change of the watched resource only', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const { index } = await get(served, '/v1/members')
    let answered = false
    const next = get(served, `/v1/members?watch=${index}&wait=5m`).then((value) => {
      answered = true
      return value
    })
    node.addEvent()
    node.updateStatus({ warnings: ['something'] })
    await pause(100)
    assert.equal(answered, false)
    node.catalog.apply([listedMember(1)])
    const { members, index: after } = await next
    assert.deepEqual(
      members.map(({ id }: { id: string }) => id),
      ['web-1.000001'],
    )
    assert.notEqual(after, index)
  })

  test('an expired watch returns the current state, or 304 if the client has it', async () => {
    await using served = await startServer(createFakeNode())
    const { headers } = await sendRequest(served, '/v1/node')
    const { index } = await get(served, '/v1/node')
    const path = `/v1/node?watch=${index}&wait=100ms`
    assert.equal((await get(served, path)).index, index)
    const known = { 'if-none-match': headers.etag ?? '' }
    const same = await sendRequest(served, path, { headers: known })
    assert.deepEqual([same.status, same.text, same.headers.etag], [304, '', headers.etag])
  })

  test('an index from another agent, the future or another resource returns immediately', async () => {
    const node = createFakeNode('life2')
    await using served = await startServer(node)
    const { index } = await get(served, '/v1/members')
    const { index: nodeIndex } = await get(served, '/v1/node')
    const { index: eventIndex } = await get(served, '/v1/events')
    for (const other of [
      index.replace('life2', 'life1'),
      'life2.c999',
      nodeIndex,
      eventIndex,
      'x',
      '1',
    ]) {
      // The wait is longer than a test file may run.
      await get(served, `/v1/members?watch=${other}&wait=5m`)
    }
  })

  test('a restarted agent never reuses an index of its predecessor', async () => {
    const seen = new Set<string>()
    for (const instanceId of ['first', 'second']) {
      const node = createFakeNode(instanceId)
      await using served = await startServer(node)
      for (const path of ['/v1/members', '/v1/node']) {
        const { index } = await get(served, path)
        assert.ok(!seen.has(index))
        seen.add(index)
      }
    }
  })

  test('a new agent holds requests for members until it has the list', async (t) => {
    const node = createFakeNode()
    Object.assign(node.catalog, createCatalog({ self: 'web-1.0000a1' }))
    await using served = await startServer(node)
    // Otherwise the request would get a 503 after two seconds.
    stopClock(t)
    const early = get(served, '/v1/members?watch=none')
    assert.equal((await get(served, '/v1/node')).name, 'web-1')
    await pause(100)
    node.catalog.apply([listedMember(1)])
    assert.equal((await early).members.length, 1)
  })

  test('an agent without a member list responds with 503 instead of an empty list', async () => {
    const node = createFakeNode()
    Object.assign(node.catalog, createCatalog({ self: 'web-1.0000a1' }))
    await using served = await startServer(node)
    const refused = await Promise.all([
      getErrorCode(served, '/v1/members'),
      getErrorCode(served, '/v1/services?role=web'),
    ])
    assert.deepEqual(refused, ['503 not-known', '503 not-known'])
  })

  test('an ETag gives 304 until the response changes', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    for (const path of ['/v1/members', '/v1/services?role=web', '/v1/children', '/v1/events']) {
      const { etag = '' } = (await sendRequest(served, path)).headers
      const again = (tags: string) =>
        sendRequest(served, path, { headers: { 'if-none-match': tags } })
      assert.equal((await again(`"x", W/${etag}`)).status, 304, path)
      assert.equal((await again('"x"')).status, 200)
    }
    const { etag = '' } = (await sendRequest(served, '/v1/children')).headers
    node.updateStatus({ children: [child('web', { state: 'backoff' })] })
    const changed = await sendRequest(served, '/v1/children', {
      headers: { 'if-none-match': etag },
    })
    assert.equal(changed.status, 200)
  })

  test('a new handler result changes the ETag of the events, even without a new event', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    node.addEvent()
    const { etag = '' } = (await sendRequest(served, '/v1/events')).headers
    const [record] = node.api.events.history.since(0)
    Object.assign(record ?? {}, { handled: [{ handler: 'x', outcome: 'ok', ms: 1 }] })
    const next = await sendRequest(served, '/v1/events', { headers: { 'if-none-match': etag } })
    assert.equal(next.status, 200)
    assert.match(next.text, /"handler":"x"/)
  })

  test('events are paged from an index without a gap', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    for (let count = 0; count < 7; count++) node.addEvent()
    const seen: number[] = []
    let { index } = await get(served, '/v1/events?since=0&limit=1')
    seen.push(1)
    while (seen.length < 7) {
      const next = await get(served, `/v1/events?watch=${index}&limit=3&wait=5s`)
      seen.push(...next.events.map((event: { index: number }) => event.index))
      index = next.index
    }
    assert.deepEqual(seen, [1, 2, 3, 4, 5, 6, 7])
    const newest = await get(served, '/v1/events?limit=2')
    assert.deepEqual(
      newest.events.map((event: { index: number }) => event.index),
      [6, 7],
    )
  })

  test('a hundred watchers are all answered by one change', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const { index } = await get(served, '/v1/members')
    const path = `/v1/members?watch=${index}&wait=5m`
    const watches = Array.from({ length: 100 }, () => get(served, path))
    await pause(200)
    node.catalog.apply([listedMember(3)])
    const responses = await Promise.all(watches)
    assert.equal(new Set(responses.map((response) => JSON.stringify(response))).size, 1)
    assert.notEqual(responses[0].index, index)
  })
})
