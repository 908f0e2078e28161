import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { describe, test } from 'node:test'
import { streamChanges } from '../../../src/api/routes/stream.ts'
import { createChangeTracker } from '../../../src/api/server/watch/change-tracker.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { eventually } from '../../support/eventually.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { openRequest, type ServerAddress } from './http-request.ts'

type Message = { event: string; id: string; data: Record<string, unknown> }

/** Opens a stream and collects its messages. */
const follow = async (server: ServerAddress, path = '/v1/stream', lastId?: string) => {
  const headers: Record<string, string> = lastId === undefined ? {} : { 'last-event-id': lastId }
  const response: IncomingMessage = await openRequest(server, path, { headers })
  assert.equal(response.headers['content-type'], 'text/event-stream')
  const messages: Message[] = []
  let rest = ''
  response.setEncoding('utf8')
  response.on('error', () => {
    // The test closes the connection.
  })
  response.on('data', (text: string) => {
    const blocks = (rest + text).split('\n\n')
    rest = blocks.pop() ?? ''
    for (const block of blocks) {
      const fields = new Map(
        block.split('\n').map((line) => line.split(/: (.*)/s) as [string, string]),
      )
      const [event = '', id = '', data = '{}'] = ['event', 'id', 'data'].map((name) =>
        fields.get(name),
      )
      if (event !== '') messages.push({ event, id, data: JSON.parse(data) })
    }
  })
  const kinds = () => messages.map(({ event }) => event)
  return {
    messages,
    last: () => messages.at(-1)?.id ?? '',
    until: (...expected: string[]) =>
      eventually(() => assert.deepEqual(kinds(), expected), { every: 5 }),
    end: () => response.destroy(),
  }
}

describe('the stream', () => {
  test('sends catalog changes and events that happen after it opens', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    node.addEvent()
    const stream = await follow(served)
    await stream.until('hello')
    node.catalog.apply([listedMember(1), listedMember(3)])
    await stream.until('hello', 'catalog')
    const changes = stream.messages[1]?.data['changes'] as {
      type: string
      member: { id: string }
    }[]
    assert.deepEqual(changes.map(({ type, member }) => `${type} ${member.id}`).sort(), [
      'member-join web-3.000003',
      'member-reap web-2.000002',
    ])
    node.addEvent({ name: 'deploy', payload: 'a\nb' })
    await stream.until('hello', 'catalog', 'event')
    assert.deepEqual(
      [stream.messages[2]?.data['index'], stream.messages[2]?.data['payload']],
      [2, 'a\nb'],
    )
    stream.end()
  })

  test('resumes after a reconnect without a gap and without duplicates', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const first = await follow(served)
    await first.until('hello')
    node.addEvent()
    await first.until('hello', 'event')
    first.end()
    node.addEvent()
    node.catalog.apply([listedMember(1)])
    node.catalog.apply([listedMember(1), listedMember(4)])
    node.addEvent()
    await eventually(() => assert.equal(node.api.catalog.snapshot().members.length, 2))
    const again = await follow(served, '/v1/stream', first.last())
    await eventually(() => assert.equal(again.messages.length >= 4, true))
    const events = again.messages.filter(({ event }) => event === 'event')
    assert.deepEqual(
      events.map(({ data }) => data['index']),
      [2, 3],
    )
    const changes = again.messages
      .filter(({ event }) => event === 'catalog')
      .flatMap(({ data }) => data['changes'] as { type: string }[])
    assert.ok(changes.some(({ type }) => type === 'member-reap'))
    assert.ok(changes.some(({ type }) => type === 'member-join'))
    assert.ok(!again.messages.some(({ event }) => event === 'reset'))
    again.end()
    const resumedByQuery = await follow(served, `/v1/stream?after=${first.last()}&topics=events`)
    await resumedByQuery.until('hello', 'event', 'event')
    resumedByQuery.end()
  })

  test('sends a reset for an id from another agent, an expired id or an invented one', async () => {
    const node = createFakeNode('life2')
    await using served = await startServer(node)
    for (let count = 0; count < 5; count++) node.addEvent()
    const stream = await follow(served)
    await stream.until('hello')
    const now = stream.last()
    stream.end()
    const resets = async (id: string): Promise<unknown[]> => {
      const resumed = await follow(served, '/v1/stream', id)
      node.addEvent()
      await eventually(() => assert.equal(resumed.messages.at(-1)?.event, 'event'), { every: 5 })
      resumed.end()
      return resumed.messages
        .filter(({ event }) => event === 'reset')
        .map(({ data }) => data['topic'])
    }
    assert.deepEqual(await resets(now), [])
    assert.deepEqual(await resets(now.replace('life2', 'life1')), ['catalog'])
    assert.deepEqual(await resets(now.replace('0000a1', '0000a0')), ['events'])
    assert.deepEqual(await resets(now.replace(/e\d+$/, 'e999')), ['events'])
    assert.deepEqual(await resets(now.replace(/c\d+~/, 'c999~')), ['catalog'])
    assert.deepEqual(await resets('a~b'), ['catalog', 'events'])
    assert.deepEqual(await resets('41'), ['catalog', 'events'])
    node.dropOldestEvents(4)
    assert.deepEqual(await resets(now.replace(/e\d+$/, 'e2')), ['events'])
  })

  test('sends a reset for a change that is too large to list', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const stream = await follow(served, '/v1/stream?topics=catalog')
    await stream.until('hello')
    node.catalog.apply(Array.from({ length: 300 }, (_, index) => listedMember(index + 1)))
    await stream.until('hello', 'reset')
    node.catalog.markStale()
    await stream.until('hello', 'reset', 'catalog')
    assert.deepEqual(
      [stream.messages[2]?.data['stale'], stream.messages[2]?.data['changes']],
      [true, []],
    )
    stream.end()
  })

  test('sends heartbeats even while changes for other clients keep waking it', async () => {
    const node = createFakeNode()
    const tracker = createChangeTracker(node.api)
    const stop = new AbortController()
    const running = tracker.run(stop.signal)
    const request = {
      api: node.api,
      tracker,
      signal: stop.signal,
      header: () => undefined,
      query: {},
    }
    const unrelatedChanges = setInterval(() => node.updateStatus({ warnings: [] }), 20)
    const startedAt = performance.now()
    const messages: string[] = []
    for await (const message of streamChanges(request, ['catalog'], 100)) {
      messages.push(message)
      if (messages.length === 3) stop.abort()
    }
    clearInterval(unrelatedChanges)
    await running
    assert.deepEqual(messages.slice(1), [': still here\n\n', ': still here\n\n'])
    assert.ok(performance.now() - startedAt >= 199)
  })

  test('a hundred readers all get every event', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const readers = await Promise.all(Array.from({ length: 100 }, () => follow(served)))
    await Promise.all(readers.map((reader) => reader.until('hello')))
    for (let count = 0; count < 50; count++) node.addEvent()
    const expected = ['hello', ...Array<string>(50).fill('event')]
    await Promise.all(readers.map((reader) => reader.until(...expected)))
    for (const reader of readers) reader.end()
  })
})
