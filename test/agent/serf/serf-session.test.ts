// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { startSerf } from '../../support/serf.ts'
import { createTestSession, runningSession } from '../../support/serf-session.ts'

test('a query that arrives while the tags are being told is not lost', async () => {
  await using serf = await startSerf()
  using asker = await connectSerf({ port: serf.rpcPort })
  const ended = new AbortController()
  const heard: string[] = []
  const session = createTestSession({
    port: serf.rpcPort,
    onConnected: async () => {
      await asker.query({ name: 'ports', timeoutMs: 100 }).ready
    },
    onMessage: ({ type, name }) => heard.push(`${type} ${name}`),
    signal: ended.signal,
  })
  const done = session.run()
  try {
    // On a busy machine the session may have had to begin a second time, and asks again.
    await eventually(() => assert.equal(heard[0], 'query ports'))
  } finally {
    ended.abort()
    await done
  }
})

test('the members are read while serf is still gossiping new tags', async () => {
  await using serf = await startSerf({ profile: 'lan' })
  await using other = await startSerf({ profile: 'lan' })
  await using running = runningSession({ port: serf.rpcPort })
  const { session } = running
  await eventually(() => session.join([other.address]))
  let changes = 0
  // On a busy machine both answers may be read at once. On one connection the order is never this one.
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

test('an event that is on its way while a member is joined once more is not lost', async () => {
  await using serf = await startSerf({ profile: 'lan' })
  await using other = await startSerf({ profile: 'lan' })
  using raiser = await connectSerf({ port: other.rpcPort })
  const ended = new AbortController()
  const heard: string[] = []
  let alive = 0
  const session = createTestSession({
    port: serf.rpcPort,
    apply: (members) => {
      alive = members.length
    },
    onMessage: ({ name }) => heard.push(name),
    signal: ended.signal,
  })
  const done = session.run()
  try {
    await raiser.event('before')
    await eventually(() => session.join([other.address]))
    await eventually(() => assert.equal(alive, 2))
    for (let at = 1; at <= 5; at++) {
      await raiser.event(`event-${at}`)
      await session.join([other.address])
    }
    const all = [1, 2, 3, 4, 5].map((at) => `event-${at}`)
    await eventually(() => assert.deepEqual(heard.sort(), all))
  } finally {
    ended.abort()
    await done
  }
})

test('an answer that comes after serf was restarted does not go to another question', async () => {
  const first = await startSerf()
  await using _ = first
  const { rpcPort } = first
  const ended = new AbortController()
  const heard = new Map<string, number>()
  let connected = 0
  const session = createTestSession({
    port: rpcPort,
    onConnected: async () => {
      connected++
    },
    onMessage: (message) => {
      if (message.type === 'query') heard.set(message.name, message.id)
    },
    signal: ended.signal,
  })
  const idOf = async (name: string): Promise<number> => {
    await eventually(() => assert.equal(heard.has(name), true))
    return heard.get(name)!
  }
  const done = session.run()
  try {
    await eventually(() => assert.equal(connected, 1))
    using before = await connectSerf({ port: rpcPort })
    await before.query({ name: 'slow' }).ready
    const slow = await idOf('slow')
    first.kill()
    await first.exited
    await using __ = await startSerf({ config: { rpc_addr: `127.0.0.1:${rpcPort}` } })
    await eventually(() => assert.equal(connected, 2))
    using asker = await connectSerf({ port: rpcPort })
    const answers = asker.query({ name: 'other', timeoutMs: 600_000 })
    const other = await idOf('other')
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

test('what stands apart does not wait for the join of a host that accepts and says nothing', async () => {
  await using serf = await startSerf({ profile: 'lan' })
  const ended = new AbortController()
  const session = createTestSession({ port: serf.rpcPort, signal: ended.signal })
  const done = session.run()
  const sockets: Socket[] = []
  const silent = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1')
  try {
    await eventually(() => session.commands())
    const { port } = silent.address() as AddressInfo
    // Serf gives up after 10 s: on a busy machine that may be before the answer, which then shows nothing.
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
      const members = await session.withConnection((one) => one.members())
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

test("lines of Serf's log of before the connection are told as old", async () => {
  await using serf = await startSerf()
  // The log has seconds only.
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
    using asker = await connectSerf({ port: serf.rpcPort })
    await asker.tags({ set: { some: 'tag' } })
    await eventually(() => assert.equal(lines.at(-1)?.isOld, false))
  } finally {
    ended.abort()
    await done
  }
})
