import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ApiError, connect } from '../../../src/api/client/index.ts'
import { EventError } from '../../../src/events/bus/errors.ts'
import { pause } from '../../../src/lib/time.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { eventually } from '../../support/eventually.ts'
import { createFakeNode, startServer } from '../server/fake-node.ts'

const take = async <T>(items: AsyncIterable<T>, count: number): Promise<T[]> => {
  const taken: T[] = []
  for await (const item of items) {
    taken.push(item)
    if (taken.length === count) break
  }
  return taken
}

describe('the client', () => {
  test("imports only Node's built-in modules", () => {
    const folder = join(import.meta.dirname, '../../../src/api/client')
    for (const file of readdirSync(folder)) {
      const source = readFileSync(join(folder, file), 'utf8')
      for (const [, from = ''] of source.matchAll(/^[^/\n]* from '(.+)'/gm)) {
        assert.match(from, /^(node:|\.\/)/, file)
      }
    }
  })

  test('reads members, services, the node, its children and events', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const client = connect(served)
    node.addEvent()
    assert.deepEqual(
      (await client.members()).map(({ id }) => id),
      ['web-1.000001', 'web-2.000002'],
    )
    assert.equal((await client.services()).length, 2)
    assert.deepEqual(
      (await client.services('my role')).map(({ name }) => name),
      ['web-2'],
    )
    assert.equal((await client.node()).name, 'web-1')
    assert.deepEqual(
      (await client.children()).map(({ name }) => name),
      ['web', 'db'],
    )
    assert.deepEqual(
      (await client.events({ since: 0, limit: 1 })).map(({ index }) => index),
      [1],
    )
    client.close()
  })

  test('emits events with a string, bytes or JSON, and rejects with the error code', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const client = connect(served)
    await client.raise('a')
    await client.raise('b', 'text')
    await client.raise('c', { v: 1 })
    await client.raise('d', Buffer.from('bytes'))
    assert.deepEqual(
      node.emitted.map(({ payload }) => payload),
      ['', 'text', '{"v":1}', 'bytes'],
    )
    node.stubs.raise = () => new EventError('rate', 'too many', { retryable: true })
    await assert.rejects(client.raise('a'), (error: ApiError) => {
      assert.deepEqual([error.status, error.code, error.retryable], [429, 'rate', true])
      assert.match(error.message, /too many/)
      return error instanceof ApiError
    })
    await client.restartChild('db')
    assert.deepEqual(node.actions, ['restart db'])
    client.close()
  })

  test('sends a query and yields the answers as they arrive', async () => {
    const node = createFakeNode()
    node.stubs.answers = async function* () {
      yield { type: 'answer', id: 'a.1', name: 'a', payload: Buffer.from('3') }
      yield { type: 'answer', id: 'b.1', name: 'b', payload: Buffer.from([0xff]) }
      yield { type: 'end', answered: 2, none: 1, silent: [{ id: 'c.1', name: 'c' }] }
    }
    await using served = await startServer(node)
    const client = connect(served)
    const options = { role: 'web', timeoutMs: 500 }
    const [first, second, end] = await take(client.ask('load', 'now', options), 3)
    assert.ok(first?.type === 'answer' && second?.type === 'answer')
    assert.deepEqual([first.text, [...second.payload]], ['3', [0xff]])
    assert.deepEqual(end, { type: 'end', answered: 2, none: 1, silent: [{ id: 'c.1', name: 'c' }] })
    assert.deepEqual(
      [node.receivedQueries[0]?.filter, node.receivedQueries[0]?.timeoutMs],
      [{ role: 'web' }, 500],
    )
    await assert.rejects(take(client.ask(''), 1), { status: 400, code: 'json' })
    client.close()
  })

  test('watch yields the current state and every change, across a restart of the agent', async () => {
    const node = createFakeNode('first')
    const served = await startServer(node)
    const client = connect(served)
    const seen: number[] = []
    const watching = (async () => {
      for await (const { members } of client.watch('members')) seen.push(members.length)
    })()
    await eventually(() => assert.deepEqual(seen, [2]))
    node.catalog.apply([listedMember(1)])
    await eventually(() => assert.deepEqual(seen, [2, 1]))
    await served[Symbol.asyncDispose]()
    const next = createFakeNode('second')
    await using again = await startServer(next, [], {}, served.socketPath)
    assert.ok(again)
    await eventually(() => assert.deepEqual(seen, [2, 1, 2]))
    client.close()
    await watching
  })

  test('stream resumes after a restart of the agent, with all events and a catalog reset', async () => {
    const node = createFakeNode('first')
    const served = await startServer(node)
    const client = connect(served)
    const seen: string[] = []
    const streaming = (async () => {
      for await (const message of client.stream()) {
        const detail = message.type === 'event' ? `${message.event.index}` : ''
        seen.push(`${message.type} ${detail}`.trim())
      }
    })()
    // The stream starts at the time it connects, so emit events until one arrives.
    await eventually(() => {
      node.addEvent()
      assert.equal(seen.length > 0, true)
    })
    await served[Symbol.asyncDispose]()
    node.addEvent()
    const expected = node.api.events.history.last
    node.api.instanceId = 'second'
    await using again = await startServer(node, [], {}, served.socketPath)
    assert.ok(again)
    await eventually(() => assert.equal(seen.at(-1), `event ${expected}`))
    const events = seen.filter((entry) => entry.startsWith('event'))
    const first = Number(events[0]?.split(' ')[1])
    assert.deepEqual(
      events,
      Array.from({ length: expected - first + 1 }, (_, at) => `event ${first + at}`),
    )
    assert.deepEqual(
      seen.filter((entry) => entry === 'reset'),
      ['reset'],
    )
    client.close()
    await streaming
  })

  test('close ends calls, watches and streams', async () => {
    await using served = await startServer(createFakeNode())
    const client = connect(served)
    const seen: unknown[] = []
    const watching = (async () => {
      for await (const node of client.watch('node')) seen.push(node)
    })()
    await eventually(() => assert.equal(seen.length, 1))
    const streaming = take(client.stream(), 1)
    await pause(100)
    client.close()
    await watching
    assert.equal(seen.length, 1)
    assert.deepEqual(await streaming, [])
    await assert.rejects(client.node(), { code: 'closed' })
  })

  test('runs many concurrent calls without a MaxListeners warning', async (t) => {
    await using served = await startServer(createFakeNode())
    const warnings: string[] = []
    const recordWarning = ({ message }: Error) => warnings.push(message)
    process.on('warning', recordWarning)
    t.after(() => process.off('warning', recordWarning))
    const client = connect(served)
    await Promise.all(Array.from({ length: 40 }, () => client.node()))
    client.close()
    assert.deepEqual(warnings, [])
  })

  test('reports an unreachable node and a timeout', async () => {
    await assert.rejects(connect({ socketPath: '/nowhere/x.sock' }).node(), { code: 'unreachable' })
    const silent = createServer(() => {})
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
    const { port } = silent.address() as { port: number }
    const client = connect({ baseUrl: `http://127.0.0.1:${port}`, timeoutMs: 100 })
    await assert.rejects(client.node(), { code: 'timeout', status: 0, retryable: true })
    client.close()
    silent.close()
    assert.throws(() => connect({ baseUrl: 'ftp://x' }), TypeError)
  })

  test('reports a response that stalls midway, or that is not from the API', async (t) => {
    const otherServer = createServer(({ url }, response) => {
      if (url === '/v1/members') response.write('{"members":')
      else response.end('<html>\n')
    })
    await new Promise<void>((resolve) => otherServer.listen(0, '127.0.0.1', resolve))
    const { port } = otherServer.address() as { port: number }
    const baseUrl = `http://127.0.0.1:${port}`
    const client = connect({ baseUrl })
    const impatientClient = connect({ baseUrl, timeoutMs: 100 })
    t.after(() => {
      client.close()
      impatientClient.close()
      otherServer.closeAllConnections()
      otherServer.close()
    })
    const silent = { name: 'ApiError', code: 'timeout', retryable: true }
    await assert.rejects(impatientClient.members(), silent)
    const foreign = { name: 'ApiError', code: 'unknown', status: 200, retryable: false }
    await assert.rejects(client.node(), foreign)
    await assert.rejects(take(client.watch('children'), 1), foreign)
    await assert.rejects(take(client.ask('load'), 1), foreign)
  })

  test('reads from another node through this one', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const client = connect({ ...served, node: 'web-2' })
    assert.deepEqual(await client.node(), { from: 'remote' })
    await assert.rejects(client.raise('deploy'), { status: 405, code: 'method' })
    assert.deepEqual(node.forwarded, ['web-2.000002 /v1/node'])
    client.close()
    const localClient = connect(served)
    assert.deepEqual((await localClient.channels())[1], { id: 'c.1', name: 'c', channel: 'none' })
    assert.deepEqual((await localClient.names())[0]?.ip, '127.77.0.5')
    localClient.close()
  })

  test('sends its token, and ends a watch that is unauthorized', async () => {
    const node = createFakeNode()
    await using served = await startServer(node, [], { token: 'a-token-of-many-letters' })
    const client = connect({ ...served, token: 'a-token-of-many-letters' })
    assert.equal((await client.node()).name, 'web-1')
    client.close()
    const anonymousClient = connect({ socketPath: served.socketPath })
    await assert.rejects(take(anonymousClient.watch('node'), 1), {
      status: 401,
      code: 'unauthorized',
    })
    anonymousClient.close()
  })
})
