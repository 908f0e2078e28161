// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { startSerf } from '../../support/serf.ts'
import { createTestSession, runningSession } from '../../support/serf-session.ts'

test('a query that arrives while the tags are being sent is not lost', async () => {
  await using serf = await startSerf()
  using client = await connectSerf({ port: serf.rpcPort })
  const ended = new AbortController()
  const received: string[] = []
  const session = createTestSession({
    port: serf.rpcPort,
    onConnected: async () => {
      await client.query({ name: 'ports', timeoutMs: 100 }).ready
    },
    onMessage: ({ type, name }) => received.push(`${type} ${name}`),
    signal: ended.signal,
  })
  const done = session.run()
  try {
    // On a busy machine the session may have reconnected, which sends the query again.
    await eventually(() => assert.equal(received[0], 'query ports'))
  } finally {
    ended.abort()
    await done
  }
})

test('members can be listed while Serf is still gossiping new tags', async () => {
  await using serf = await startSerf({ profile: 'lan' })
  await using other = await startSerf({ profile: 'lan' })
  await using running = runningSession({ port: serf.rpcPort })
  const { session } = running
  await eventually(() => session.join([other.address]))
  let changes = 0
  // On a busy machine both answers may arrive together. A single connection never gives this order.
  await eventually(async () => {
    const answered: string[] = []
    await Promise.all([
      session.tags({ set: { change: `${++changes}` } }).then(() => answered.push('tags')),
      session
        .commands()
        .members()
        .then(() => answered.push('members')),
    ])
    assert.deepEqual(answered, ['members', 'tags'])
  })
})

test('an event in flight is not lost when a member is joined again', async () => {
  await using serf = await startSerf({ profile: 'lan' })
  await using other = await startSerf({ profile: 'lan' })
  using emitter = await connectSerf({ port: other.rpcPort })
  const ended = new AbortController()
  const received: string[] = []
  let alive = 0
  const session = createTestSession({
    port: serf.rpcPort,
    apply: (members) => {
      alive = members.length
    },
    onMessage: ({ name }) => received.push(name),
    signal: ended.signal,
  })
  const done = session.run()
  try {
    await emitter.event('before')
    await eventually(() => session.join([other.address]))
    await eventually(() => assert.equal(alive, 2))
    for (let index = 1; index <= 5; index++) {
      await emitter.event(`event-${index}`)
      await session.join([other.address])
    }
    const expected = [1, 2, 3, 4, 5].map((index) => `event-${index}`)
    await eventually(() => assert.deepEqual(received.sort(), expected))
  } finally {
    ended.abort()
    await done
  }
})

test('an answer sent after Serf restarted does not go to another query', async () => {
  const first = await startSerf()
  await using _ = first
  const { rpcPort } = first
  const ended = new AbortController()
  const received = new Map<string, number>()
  let connected = 0
  const session = createTestSession({
    port: rpcPort,
    onConnected: async () => {
      connected++
    },
    onMessage: (message) => {
      if (message.type === 'query') received.set(message.name, message.id)
    },
    signal: ended.signal,
  })
  const waitForQueryId = async (name: string): Promise<number> => {
    await eventually(() => assert.equal(received.has(name), true))
    return received.get(name)!
  }
  const done = session.run()
  try {
    await eventually(() => assert.equal(connected, 1))
    using before = await connectSerf({ port: rpcPort })
    await before.query({ name: 'slow' }).ready
    const slow = await waitForQueryId('slow')
    first.kill()
    await first.exited
    await using __ = await startSerf({ config: { rpc_addr: `127.0.0.1:${rpcPort}` } })
    await eventually(() => assert.equal(connected, 2))
    using client = await connectSerf({ port: rpcPort })
    const answers = client.query({ name: 'other', timeoutMs: 600_000 })
    const other = await waitForQueryId('other')
    await assert.rejects(session.respond(slow, Buffer.from('of slow')), { code: 'asker-gone' })
    await session.respond(other, Buffer.from('of other'))
    for await (const { type, payload } of answers) {
      if (type !== 'response') continue
      assert.equal(Buffer.from(payload).toString(), 'of other')
      break
    }
  } finally {
    ended.abort()
    await done
  }
})

test('a dedicated connection does not wait for a join of a host that never answers', async () => {
  await using serf = await startSerf({ profile: 'lan' })
  const ended = new AbortController()
  const session = createTestSession({ port: serf.rpcPort, signal: ended.signal })
  const done = session.run()
  const sockets: Socket[] = []
  const silent = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1')
  try {
    await eventually(() => session.commands())
    const { port } = silent.address() as AddressInfo
    // Serf gives up after 10 s. On a busy machine that may precede the answer, so retry.
    await eventually(async () => {
      const before = sockets.length
      let isJoining = true
      const joining = session
        .join([`127.0.0.1:${port}`])
        .catch(() => 0)
        .finally(() => {
          isJoining = false
        })
      await eventually(() => assert.equal(sockets.length > before, true))
      const members = await session.withConnection((connection) => connection.members())
      const wasJoining = isJoining
      for (const socket of sockets) socket.destroy()
      assert.equal(await joining, 0)
      assert.deepEqual([members.length, wasJoining], [1, true])
    })
  } finally {
    ended.abort()
    silent.close()
    await done
  }
})

test('log lines from before the connection are marked as old', async () => {
  await using serf = await startSerf()
  // The log has a resolution of one second.
  await pause(2_100)
  const ended = new AbortController()
  const lines: { message: string; isOld: boolean }[] = []
  const session = createTestSession({
    port: serf.rpcPort,
    onLogLine: ({ message }, isOld) => lines.push({ message, isOld }),
    signal: ended.signal,
  })
  const done = session.run()
  try {
    await eventually(() => assert.equal(lines.length > 0, true))
    assert.equal(lines[0]?.isOld, true, lines[0]?.message)
    using client = await connectSerf({ port: serf.rpcPort })
    await client.tags({ set: { some: 'tag' } })
    await eventually(() => assert.equal(lines.at(-1)?.isOld, false))
  } finally {
    ended.abort()
    await done
  }
})
