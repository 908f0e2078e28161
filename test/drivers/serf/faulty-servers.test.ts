import assert from 'node:assert/strict'
import { getEventListeners, once } from 'node:events'
import { describe, test } from 'node:test'
import { encode } from '@msgpack/msgpack'
import type { SerfError } from '../../../src/drivers/serf/client.ts'
import { pause } from '../../../src/lib/time.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { reply, startFakeSerf, startFakeServer } from './fake-server.ts'

const latin1 = (text: string) => Buffer.from(text, 'latin1')

describe('connecting', () => {
  test('to a closed port fails with the address in the message', async () => {
    const server = await startFakeServer(() => {})
    await server[Symbol.asyncDispose]()
    await assert.rejects(connectSerf({ port: server.port }), (error: SerfError) => {
      assert.equal(error.code, 'connect')
      assert.equal(error.retryable, true)
      assert.match(error.message, new RegExp(`127.0.0.1:${server.port}`))
      return true
    })
  })

  const faults: [string, Parameters<typeof startFakeServer>[0], string][] = [
    ['hangs up at once', (socket) => socket.destroy(), 'closed'],
    ['sends nothing', () => {}, 'timeout'],
    ['talks HTTP', (socket) => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n'), 'malformed'],
    ['sends zeros', (socket) => socket.write(Buffer.alloc(64)), 'malformed'],
    [
      'sends a string of 4 GB',
      (socket) => socket.write(latin1('\xdb\xff\xff\xff\xff')),
      'malformed',
    ],
    [
      'sends a map of 4 billion',
      (socket) => socket.write(latin1('\xdf\xff\xff\xff\xff')),
      'malformed',
    ],
    ['sends half a response', (socket) => socket.end(reply(1).subarray(0, 8)), 'closed'],
    ['responds with another Seq', (socket) => socket.write(reply(2)), 'malformed'],
    [
      'responds with a Seq that is not a number',
      (socket) => socket.write(encode({ Seq: 'a', Error: '' })),
      'malformed',
    ],
    ['responds without an Error field', (socket) => socket.write(encode({ Seq: 1 })), 'malformed'],
    [
      'speaks another version',
      (socket) => socket.write(reply(1, { error: 'Unsupported IPC version' })),
      'refused',
    ],
    ['responds twice', (socket) => socket.write(Buffer.concat([reply(1), reply(1)])), 'malformed'],
  ]
  for (const [description, serve, code] of faults) {
    test(`to a server that ${description} fails as ${code}, and closes the socket`, async () => {
      const timeoutMs = code === 'timeout' ? 200 : 10_000
      await using server = await startFakeServer((socket) => serve(socket.resume()))
      await assert.rejects(connectSerf({ port: server.port, timeoutMs }), { code })
      await eventually(() => assert.equal(server.sockets.size, 0))
    })
  }

  test('stops when its signal aborts, and leaves no listener on the signal', async () => {
    await using server = await startFakeServer(() => {})
    const stopped = new AbortController()
    const connecting = connectSerf({ port: server.port, signal: stopped.signal })
    await eventually(() => assert.equal(server.sockets.size, 1))
    stopped.abort()
    await assert.rejects(connecting, { code: 'closed' })
    assert.equal(getEventListeners(stopped.signal, 'abort').length, 0)
    await assert.rejects(connectSerf({ port: server.port, signal: stopped.signal }), {
      code: 'connect',
    })
  })
})

describe('a command', () => {
  test('that times out fails alone, and its late response is discarded', async () => {
    const delayedWrites: (() => void)[] = []
    await using server = await startFakeSerf(({ command, seq }, socket) => {
      const joined = reply(seq, { body: { Num: 7 } })
      if (command === 'join') delayedWrites.push(() => socket.write(joined))
      else socket.write(reply(seq, { body: { serf: { name: 'x' } } }))
    })
    using serf = await connectSerf({ port: server.port })
    await assert.rejects(serf.join(['a'], { timeoutMs: 20 }), { code: 'timeout', retryable: true })
    const again = serf.join(['b'])
    await eventually(() => assert.equal(delayedWrites.length, 2))
    for (const write of delayedWrites) write()
    assert.equal(await again, 7)
    assert.equal((await serf.stats())['serf']!['name'], 'x')
  })

  test('gets its own response when responses arrive out of order', async () => {
    const waiting: (() => void)[] = []
    await using server = await startFakeSerf(({ seq, body }, socket) => {
      const Num = (body as { Existing: string[] }).Existing.length
      waiting.push(() => socket.write(reply(seq, { body: { Num } })))
      if (waiting.length === 20) for (const write of waiting.reverse()) write()
    })
    using serf = await connectSerf({ port: server.port })
    const sizes = Array.from({ length: 20 }, (_, size) => size)
    const counts = await Promise.all(sizes.map((size) => serf.join(Array(size).fill('a'))))
    assert.deepEqual(counts, sizes)
  })

  test('closes the connection when 64 requests are unanswered', async () => {
    await using server = await startFakeSerf(() => {})
    const serf = await connectSerf({ port: server.port })
    const joins = Array.from({ length: 70 }, () => serf.join(['a'], { timeoutMs: 20 }))
    const results = await Promise.allSettled(joins)
    assert.ok(results.every(({ status }) => status === 'rejected'))
    assert.equal((await serf.closed)?.code, 'timeout')
  })

  test('that Serf refuses reports the reason in one line, and the connection stays open', async () => {
    await using server = await startFakeSerf(({ seq }, socket) =>
      socket.write(reply(seq, { error: '1 error\n\t* no \u001b[31mway\n\n', body: { Num: 0 } })),
    )
    using serf = await connectSerf({ port: server.port })
    for (let again = 0; again < 2; again += 1) {
      await assert.rejects(serf.join(['a']), {
        code: 'refused',
        message: 'serf join: 1 error * no [31mway',
        facts: { joined: 0 },
        retryable: true,
      })
    }
  })

  test('that requires authentication closes the connection, since Serf did not read its body', async () => {
    await using server = await startFakeSerf(({ seq }, socket) =>
      socket.write(reply(seq, { error: 'Authentication required' })),
    )
    const serf = await connectSerf({ port: server.port })
    const [first, second] = await Promise.allSettled([serf.members(), serf.stats()])
    for (const result of [first, second]) {
      assert.equal(result.status, 'rejected')
      assert.equal((result.reason as SerfError).code, 'auth')
    }
    assert.equal((await serf.closed)?.code, 'auth')
    await assert.rejects(serf.members(), { code: 'closed' })
    assert.throws(() => serf.stream('*'), { code: 'closed' })
  })

  test('about keys never puts a key into its error', async () => {
    const body = {
      Messages: { a: 'no' },
      Keys: { c2VjcmV0: 1 },
      NumNodes: 2,
      NumErr: 1,
      NumResp: 1,
    }
    await using server = await startFakeSerf(({ seq }, socket) =>
      socket.write(reply(seq, { error: '1/2 nodes reported failure', body })),
    )
    using serf = await connectSerf({ port: server.port })
    await assert.rejects(serf.listKeys(), (error: SerfError) => {
      assert.ok(!JSON.stringify([error.message, error.facts]).includes('c2VjcmV0'))
      assert.deepEqual({ ...(error.facts['messages'] as object) }, { a: 'no' })
      return true
    })
  })

  const malformed: [string, unknown][] = [
    ['an array', [1]],
    ['nil', null],
    ['no Members', {}],
    ['Members that are a number', { Members: 1 }],
    ['a member without fields', { Members: [{}] }],
    ['a timestamp for a body', new Date(0)],
  ]
  for (const [description, body] of malformed) {
    test(`whose response holds ${description} fails as malformed, and the connection closes`, async () => {
      await using server = await startFakeSerf(({ seq }, socket) =>
        socket.write(reply(seq, { body })),
      )
      const serf = await connectSerf({ port: server.port })
      await assert.rejects(serf.members(), { code: 'malformed', message: /^serf members: / })
      assert.equal((await serf.closed)?.code, 'malformed')
    })
  }

  test('in flight when the connection is lost fails as closed, as does every later one', async () => {
    await using server = await startFakeSerf((_, socket) => socket.destroy())
    const serf = await connectSerf({ port: server.port })
    await assert.rejects(serf.members(), { code: 'closed', retryable: true })
    await assert.rejects(serf.members(), { code: 'closed' })
    assert.equal((await serf.closed)?.code, 'closed')
  })

  test('with a filter that makes Serf hang up names the likely cause', async () => {
    await using server = await startFakeSerf((_, socket) => socket.end())
    const serf = await connectSerf({ port: server.port })
    await assert.rejects(serf.membersFiltered({ name: '(' }), {
      code: 'closed',
      message: /not a valid \(Go\) regular expression/,
      retryable: false,
    })
  })

  test('in flight when we close fails as closed, and `closed` resolves without a reason', async () => {
    await using server = await startFakeSerf(() => {})
    const { signal } = new AbortController()
    const serf = await connectSerf({ port: server.port, signal })
    const waiting = assert.rejects(serf.members(), { code: 'closed' })
    serf.close()
    serf.close()
    await waiting
    assert.equal(await serf.closed, undefined)
    assert.equal(getEventListeners(signal, 'abort').length, 0)
  })
})

test('a response may arrive byte by byte', async () => {
  await using server = await startFakeSerf(async ({ seq }, socket) => {
    const bytes = reply(seq, { error: '', body: { serf: { name: 'x'.repeat(40) } } })
    for (const byte of bytes) {
      if (!socket.write(Buffer.of(byte))) await once(socket, 'drain')
      await pause(0)
    }
  })
  using serf = await connectSerf({ port: server.port })
  assert.equal((await serf.stats())['serf']!['name'], 'x'.repeat(40))
})
