import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { reply, startFakeSerf } from './fake-server.ts'

const userEvent = { type: 'user', name: 'n', ltime: 1, payload: new Uint8Array(0), coalesce: false }
const record = { Event: 'user', LTime: 1, Name: 'n', Payload: null, Coalesce: false }

/** A client of a fake Serf that calls `feed` once it has accepted a stream. */
const connectStreaming = async (
  feed: (write: (...bodies: unknown[]) => void, end: () => void) => unknown,
) => {
  const server = await startFakeSerf(({ command, seq }, socket) => {
    socket.write(reply(seq, { body: command === 'stats' ? {} : undefined }))
    if (command === 'stream') {
      feed(
        (...bodies) => socket.write(Buffer.concat(bodies.map((body) => reply(seq, { body })))),
        () => socket.end(),
      )
    }
  })
  const serf = await connectSerf({ port: server.port })
  return {
    serf,
    [Symbol.asyncDispose]: async () => {
      serf.close()
      await server[Symbol.asyncDispose]()
    },
  }
}

describe('a stream', () => {
  test('that is not being read does not block commands, and counts what it drops', async () => {
    await using fixture = await connectStreaming((write) => write(...Array(5_000).fill(record)))
    const events = fixture.serf.stream('*')
    await fixture.serf.stats()
    assert.equal(events.dropped, 5_000 - 4_096)
    let seen = 0
    for await (const event of events) {
      assert.deepEqual(event, userEvent)
      seen += 1
      if (seen === 4_096) break
    }
  })

  test('delivers what arrived before the connection was lost, then throws', async () => {
    await using fixture = await connectStreaming((write, end) => {
      write(record)
      write(record)
      end()
    })
    let seen = 0
    const read = async () => {
      for await (const _ of fixture.serf.stream('*')) seen += 1
    }
    await assert.rejects(read(), { code: 'closed', message: /^serf stream: / })
    assert.equal(seen, 2)
  })

  test('ends without an error when we close the connection', async () => {
    await using fixture = await connectStreaming(() => {})
    const { signal } = new AbortController()
    const events = fixture.serf.stream('*', signal)
    await events.ready
    const read = drain(events)
    fixture.serf.close()
    assert.equal(await read, 0)
    assert.equal(getEventListeners(signal, 'abort').length, 0)
  })

  test('ends when aborted while waiting, and later records are discarded', async () => {
    let write = (_: unknown) => {}
    await using source = await connectStreaming((send) => {
      write = send
    })
    const stop = new AbortController()
    const events = source.serf.stream('*', stop.signal)
    await events.ready
    const read = drain(events)
    stop.abort()
    assert.equal(await read, 0)
    assert.equal(getEventListeners(stop.signal, 'abort').length, 0)
    for (let count = 0; count < 10; count += 1) write(record)
    assert.deepEqual(Object.keys(await source.serf.stats()), [])
  })

  test('with an invalid record fails as malformed and closes the connection', async () => {
    for (const body of [{ Event: 'party' }, { ...record, Payload: 1 }, { ...record, LTime: 'a' }]) {
      await using fixture = await connectStreaming((write) => write(body))
      await assert.rejects(drain(fixture.serf.stream('*')), { code: 'malformed' })
      assert.equal((await fixture.serf.closed)?.code, 'malformed')
    }
  })

  test('that Serf refuses rejects `ready` and throws from the loop', async () => {
    await using server = await startFakeSerf(({ seq }, socket) =>
      socket.write(reply(seq, { error: 'Invalid event filter' })),
    )
    using serf = await connectSerf({ port: server.port })
    const events = serf.stream('nonsense')
    const refused = { code: 'refused', message: 'serf stream: Invalid event filter' }
    await assert.rejects(events.ready, refused)
    await assert.rejects(drain(events), refused)
  })

  test('that Serf does not accept in time throws, and is stopped if it is accepted later', async (t) => {
    const seen: string[] = []
    let accept = () => {}
    await using server = await startFakeSerf(({ command, seq }, socket) => {
      seen.push(command)
      if (command === 'stop') socket.write(reply(seq))
      else accept = () => socket.write(reply(seq))
    })
    using serf = await connectSerf({ port: server.port })
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const timedOut = assert.rejects(drain(serf.stream('*')), { code: 'timeout' })
    await eventually(() => assert.deepEqual(seen, ['stream']))
    t.mock.timers.tick(60_000)
    await timedOut
    accept()
    await eventually(() => assert.deepEqual(seen, ['stream', 'stop']))
  })
})

describe('a query', () => {
  test('that never ends fails after its own timeout plus the ordinary one', async (t) => {
    await using server = await startFakeSerf(({ seq }, socket) => socket.write(reply(seq)))
    using serf = await connectSerf({ port: server.port })
    t.mock.timers.enable({ apis: ['setTimeout'] })
    let hasFailed = false
    const records = serf.query({ name: 'q', timeoutMs: 100 })
    const timedOut = assert.rejects(drain(records), { code: 'timeout' }).then(() => {
      hasFailed = true
    })
    await records.ready
    t.mock.timers.tick(60_099)
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(hasFailed, false)
    t.mock.timers.tick(1)
    await timedOut
  })

  test('skips the records without a sender that Serf may send at the deadline', async () => {
    const senderless = { Type: 'response', From: '', Payload: null }
    await using server = await startFakeSerf(({ seq }, socket) => {
      const noise = Buffer.concat(Array(5_000).fill(reply(seq, { body: senderless })))
      const done = reply(seq, { body: { ...senderless, Type: 'done' } })
      socket.write(Buffer.concat([reply(seq), noise, done]))
    })
    using serf = await connectSerf({ port: server.port })
    const records = serf.query({ name: 'q' })
    assert.equal(await drain(records), 1)
    assert.equal(records.dropped, 0)
  })

  test('that is left early does not block the connection, nor does its last record', async () => {
    const answer = { Type: 'response', From: 'a', Payload: Uint8Array.of(1) }
    await using server = await startFakeSerf(async ({ command, seq }, socket) => {
      if (command === 'stats') return socket.write(reply(seq, { body: {} }))
      socket.write(Buffer.concat([reply(seq), reply(seq, { body: answer })]))
      await pause(20)
      socket.write(reply(seq, { body: { Type: 'done', From: '', Payload: null } }))
    })
    using serf = await connectSerf({ port: server.port })
    for await (const received of serf.query({ name: 'q' })) {
      assert.deepEqual(received, { type: 'response', from: 'a', payload: Uint8Array.of(1) })
      break
    }
    await serf.stats()
    await pause(40)
    await serf.stats()
  })
})

const drain = async (records: AsyncIterable<unknown>): Promise<number> => {
  let count = 0
  for await (const _ of records) count += 1
  return count
}
