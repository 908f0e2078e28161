// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { test } from 'node:test'
import type { SerfSessionOptions } from '../../../src/agent/serf/serf-session.ts'
import { deferred } from '../../../src/lib/async.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { type RunningSerf, startSerf } from '../../support/serf.ts'
import { runningSession } from '../../support/serf-session.ts'

const NEW = { newMs: 60_000 }

/**
 * A Serf with an event that only a join can replay. A lone Serf keeps a small event queued, and gossips
 * it to the first member that it meets, like a new one. This event fits into no gossip packet.
 */
const startSerfWithOldEvent = async (options: Parameters<typeof startSerf>[0] = {}) => {
  const serf = await startSerf({ ...options, config: { user_event_size_limit: 4_096 } })
  using emitter = await connectSerf({ port: serf.rpcPort })
  await emitter.event('long-ago', 'x'.repeat(2_000))
  return serf
}

test('a new Serf that was joined first ignores old events when it joins another', async () => {
  await using serf = await startSerf()
  await using old = await startSerfWithOldEvent()
  await using other = await startSerf()
  using emitter = await connectSerf({ port: old.rpcPort })
  using joiner = await connectSerf({ port: other.rpcPort })
  await joiner.join([serf.address])
  let lists = 0
  await using running = runningSession({ ...NEW, port: serf.rpcPort, apply: () => lists++ })
  const { session, heard: received } = running
  // The list may have been read twice already.
  await untilEqual(() => lists > 0, true)
  await session.join([old.address])
  await emitter.event('now')
  await eventually(() => assert.equal(received.includes('now'), true))
  assert.deepEqual(received, ['now'])
})

test('a new Serf that joins another new one first still ignores the events of an old one', async () => {
  await using serf = await startSerf()
  await using old = await startSerfWithOldEvent()
  await using other = await startSerf()
  using emitter = await connectSerf({ port: old.rpcPort })
  await using running = runningSession({ ...NEW, port: serf.rpcPort })
  const { session, heard: received } = running
  await eventually(() => session.join([other.address]))
  await session.join([old.address])
  await emitter.event('now')
  await eventually(() => assert.equal(received.includes('now'), true))
  assert.deepEqual(received, ['now'])
})

/** Returns the events, emitted just before, that a node receives through its first join after `ready`. */
const receivedOnFirstJoin = async (
  options: Pick<SerfSessionOptions, 'isFounder' | 'newMs'>,
  ready: (serf: RunningSerf, hasOthers: () => boolean) => Promise<void>,
): Promise<string[]> => {
  await using serf = await startSerf()
  await using other = await startSerf()
  using emitter = await connectSerf({ port: other.rpcPort })
  await emitter.event('on-its-way')
  let others = 0
  await using running = runningSession({
    ...options,
    port: serf.rpcPort,
    othersAlive: () => others,
    update: (_, members) => {
      others = members.length
    },
  })
  const { session, heard: received } = running
  await eventually(() => session.commands())
  await ready(serf, () => others > 0)
  await session.join([other.address])
  await eventually(() => assert.equal(received.length, 1))
  return received
}

test('the founder of a cluster loses no events on its first join', async () => {
  const received = await receivedOnFirstJoin({ ...NEW, isFounder: () => true }, async () => {})
  assert.deepEqual(received, ['on-its-way'])
})

test('a Serf that was joined after it stopped being new loses no events', async () => {
  await using joiner = await startSerf()
  using commands = await connectSerf({ port: joiner.rpcPort })
  const options = { isFounder: () => false, newMs: 1 }
  const received = await receivedOnFirstJoin(options, async (serf, hasOthers) => {
    await commands.join([serf.address])
    // Reported at once, long before the full list is read again.
    await eventually(() => assert.equal(hasOthers(), true))
  })
  assert.deepEqual(received, ['on-its-way'])
})

test('a Serf that has joined a long-running member is no longer new and loses no events', async () => {
  const longAgo = `${Math.floor(Date.now() / 1000) - 60}.000`
  await using serf = await startSerf()
  await using settled = await startSerf({ tags: { timestamp: longAgo } })
  await using other = await startSerf()
  using emitter = await connectSerf({ port: other.rpcPort })
  await emitter.event('on-its-way')
  await using running = runningSession({ ...NEW, port: serf.rpcPort })
  const { session, heard: received } = running
  await eventually(() => session.join([settled.address]))
  await session.join([other.address])
  await eventually(() => assert.deepEqual(received, ['on-its-way']))
})

test('events replayed to a new Serf are delivered before its join, not after', async () => {
  await using serf = await startSerf()
  await using old = await startSerfWithOldEvent()
  using emitter = await connectSerf({ port: old.rpcPort })
  const tagsAccepted = deferred()
  let isConnected = false
  const received: string[] = []
  await using running = runningSession({
    ...NEW,
    port: serf.rpcPort,
    // Serf may be slow to accept the tags.
    onConnected: () => {
      isConnected = true
      return tagsAccepted.promise
    },
    onMessage: ({ name }) => received.push(`${name} ${session.isSettled()}`),
  })
  const { session } = running
  try {
    await eventually(() => assert.equal(isConnected, true))
    await emitter.join([serf.address])
    await eventually(() => assert.deepEqual(received, ['long-ago false']))
    await session.join([old.address])
    assert.equal(session.isSettled(), true)
  } finally {
    tagsAccepted.resolve()
  }
})

type RpcProxy = Awaited<ReturnType<typeof startRpcProxy>>

/** Lets a test delay the agent's requests, as a busy machine does. */
const startRpcProxy = async (port: number) => {
  let held: { command: string; until(): Promise<unknown> } | undefined
  const server = createServer({ noDelay: true }, (agent) => {
    const serf = connect(port, '127.0.0.1').on('error', () => agent.destroy())
    // Like Serf and the agent, which never hold back a small write.
    serf.setNoDelay()
    serf.pipe(agent).on('error', () => serf.destroy())
    agent.on('close', () => serf.destroy())
    agent.on('data', async (chunk) => {
      if (held && chunk.includes(held.command)) {
        const { until } = held
        held = undefined
        agent.pause()
        await until()
        agent.resume()
      }
      serf.write(chunk)
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    /** Holds back the next `command`, with what was sent along with it. */
    hold: (command: string, until: () => Promise<unknown>) => {
      held = { command, until }
    },
    [Symbol.dispose]: () => void server.close(),
  }
}

/** Returns the events that a new node treats as new after `meet`, given an old member with old events. */
const newEventsAfter = async (
  meet: (
    session: ReturnType<typeof runningSession>['session'],
    at: { twin: RunningSerf; old: RunningSerf; come: () => Promise<unknown>; rpc: RpcProxy },
  ) => Promise<unknown>,
): Promise<string[]> => {
  const startedAgo = (seconds: number) => ({
    tags: { timestamp: `${Math.floor(Date.now() / 1000) - seconds}` },
  })
  await using serf = await startSerf(startedAgo(0))
  await using twin = await startSerf(startedAgo(0))
  await using old = await startSerfWithOldEvent(startedAgo(600))
  using emitter = await connectSerf({ port: old.rpcPort })
  const newEvents: string[] = []
  let others = 0
  using rpc = await startRpcProxy(serf.rpcPort)
  await using running = runningSession({
    port: rpc.port,
    onMessage: async (message) => {
      if (message.type !== 'user') return
      const isOld =
        !session.isSettled(message.ltime) || (await session.mayReplayOldEvents(message.ltime))
      if (!isOld) newEvents.push(message.name)
    },
    update: (_, members) => {
      others = members.length
    },
  })
  const { session } = running
  await eventually(() => session.commands())
  await meet(session, { rpc, twin, old, come: () => emitter.join([serf.address]) })
  await eventually(() => assert.ok(others > 0))
  // By now it has joined the old member, however they met.
  await eventually(() => assert.equal(session.mayReplayOldEvents(), undefined))
  await emitter.event('now')
  await eventually(() => assert.equal(newEvents.includes('now'), true))
  return newEvents
}

test('old events are ignored if an old member joins a node that is slow to join', async () => {
  const newEvents = await newEventsAfter(async (session, { come }) => {
    await eventually(() => assert.equal(session.isSettled(), true))
    await come()
  })
  assert.deepEqual(newEvents, ['now'])
})

test('old events are ignored if an old member joins a node that has joined only a new one', async () => {
  const newEvents = await newEventsAfter(async (session, { twin, come }) => {
    await session.join([twin.address])
    await come()
  })
  assert.deepEqual(newEvents, ['now'])
})

test('old events are ignored if a node joins an old member after a new one', async () => {
  const newEvents = await newEventsAfter(async (session, { twin, old }) => {
    await session.join([twin.address])
    await eventually(() => assert.equal(session.isSettled(), true))
    await session.join([old.address])
  })
  assert.deepEqual(newEvents, ['now'])
})

/** Resolves when the old member's events have been replayed to the node's Serf. */
const untilReplayed = (session: ReturnType<typeof runningSession>['session']) =>
  eventually(async () => {
    assert.notEqual((await session.commands().stats())['serf']?.['event_time'], '1')
  })

test("old events are ignored if an old member joins just before the node's own join", async () => {
  const newEvents = await newEventsAfter(async (session, { rpc, old, come }) => {
    rpc.hold('join', () => come().then(() => untilReplayed(session)))
    await session.join([old.address])
  })
  assert.deepEqual(newEvents, ['now'])
})

test('old events are ignored if an old member joins just after the node has joined a new one', async () => {
  const newEvents = await newEventsAfter(async (session, { rpc, twin, come }) => {
    rpc.hold('join', async () => rpc.hold('members', come))
    await session.join([twin.address])
  })
  assert.deepEqual(newEvents, ['now'])
})
