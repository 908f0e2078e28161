// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SerfSessionOptions } from '../../../src/agent/serf/serf-session.ts'
import { deferred } from '../../../src/lib/async.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { type RunningSerf, startSerf } from '../../support/serf.ts'
import { runningSession } from '../../support/serf-session.ts'

const NEW = { newMs: 60_000 }

test('a new serf that others joined first takes nothing of before when it joins itself', async () => {
  await using serf = await startSerf()
  await using old = await startSerf()
  await using other = await startSerf()
  using raiser = await connectSerf({ port: old.rpcPort })
  using joiner = await connectSerf({ port: other.rpcPort })
  await raiser.event('long-ago')
  await joiner.join([serf.address])
  let lists = 0
  await using running = runningSession({ ...NEW, port: serf.rpcPort, apply: () => lists++ })
  const { session, heard } = running
  // It may have been read twice already.
  await untilEqual(() => lists > 0, true)
  await session.join([old.address])
  await raiser.event('now')
  await eventually(() => assert.equal(heard.includes('now'), true))
  assert.deepEqual(heard, ['now'])
})

test('a new serf that joins another new one first takes nothing of before from an old one', async () => {
  await using serf = await startSerf()
  await using old = await startSerf()
  await using other = await startSerf()
  using raiser = await connectSerf({ port: old.rpcPort })
  await raiser.event('long-ago')
  await using running = runningSession({ ...NEW, port: serf.rpcPort })
  const { session, heard } = running
  await eventually(() => session.join([other.address]))
  await session.join([old.address])
  await raiser.event('now')
  await eventually(() => assert.equal(heard.includes('now'), true))
  assert.deepEqual(heard, ['now'])
})

/** Whether one of whom `ready` holds hears, by its first join, what was raised a moment before. */
const hearsAtFirstJoin = async (
  part: Pick<SerfSessionOptions, 'isFounder' | 'newMs'>,
  ready: (serf: RunningSerf, isTold: () => boolean) => Promise<void>,
): Promise<string[]> => {
  await using serf = await startSerf()
  await using other = await startSerf()
  using raiser = await connectSerf({ port: other.rpcPort })
  await raiser.event('on-its-way')
  let others = 0
  await using running = runningSession({
    ...part,
    port: serf.rpcPort,
    othersAlive: () => others,
    update: (_, members) => {
      others = members.length
    },
  })
  const { session, heard } = running
  await eventually(() => session.commands())
  await ready(serf, () => others > 0)
  await session.join([other.address])
  await eventually(() => assert.equal(heard.length, 1))
  return heard
}

test('who founded the cluster loses nothing when it joins a member for the first time', async () => {
  const heard = await hearsAtFirstJoin({ ...NEW, isFounder: () => true }, async () => {})
  assert.deepEqual(heard, ['on-its-way'])
})

test('a serf that others joined when it was new no more loses nothing', async () => {
  await using joiner = await startSerf()
  using commands = await connectSerf({ port: joiner.rpcPort })
  const part = { isFounder: () => false, newMs: 1 }
  const heard = await hearsAtFirstJoin(part, async (serf, isTold) => {
    await commands.join([serf.address])
    // Told at once, long before the whole list is read again.
    await eventually(() => assert.equal(isTold(), true))
  })
  assert.deepEqual(heard, ['on-its-way'])
})

test('a serf that has joined one who runs for long is new no more, and loses nothing', async () => {
  const longAgo = `${Math.floor(Date.now() / 1000) - 60}.000`
  await using serf = await startSerf()
  await using settled = await startSerf({ tags: { timestamp: longAgo } })
  await using other = await startSerf()
  using raiser = await connectSerf({ port: other.rpcPort })
  await raiser.event('on-its-way')
  await using running = runningSession({ ...NEW, port: serf.rpcPort })
  const { session, heard } = running
  await eventually(() => session.join([settled.address]))
  await session.join([other.address])
  await eventually(() => assert.deepEqual(heard, ['on-its-way']))
})

test('what others bring to a new serf is heard before it has joined, not after', async () => {
  await using serf = await startSerf()
  await using old = await startSerf()
  using raiser = await connectSerf({ port: old.rpcPort })
  await raiser.event('long-ago')
  const told = deferred()
  let isConnected = false
  const heard: string[] = []
  await using running = runningSession({
    ...NEW,
    port: serf.rpcPort,
    // Serf may take its time over the tags.
    onConnected: () => {
      isConnected = true
      return told.promise
    },
    onMessage: ({ name }) => heard.push(`${name} ${session.isSettled()}`),
  })
  const { session } = running
  try {
    await eventually(() => assert.equal(isConnected, true))
    await raiser.join([serf.address])
    await eventually(() => assert.deepEqual(heard, ['long-ago false']))
    await session.join([old.address])
    assert.equal(session.isSettled(), true)
  } finally {
    told.resolve()
  }
})

/** What a new node takes for news after `meet`, when an old member with old events is about. */
const newsAfter = async (
  meet: (
    session: ReturnType<typeof runningSession>['session'],
    at: { serf: RunningSerf; twin: RunningSerf; old: RunningSerf; come: () => Promise<unknown> },
  ) => Promise<unknown>,
): Promise<string[]> => {
  const startedAgo = (seconds: number) => ({
    tags: { timestamp: `${Math.floor(Date.now() / 1000) - seconds}` },
  })
  await using serf = await startSerf(startedAgo(0))
  await using twin = await startSerf(startedAgo(0))
  await using old = await startSerf(startedAgo(600))
  using raiser = await connectSerf({ port: old.rpcPort })
  await raiser.event('long-ago')
  const news: string[] = []
  let others = 0
  await using running = runningSession({
    port: serf.rpcPort,
    onMessage: async (message) => {
      if (message.type !== 'user') return
      const isOld = !session.isSettled(message.ltime) || (await session.mayReplayOldEvents())
      if (!isOld) news.push(message.name)
    },
    update: (_, members) => {
      others = members.length
    },
  })
  const { session } = running
  await eventually(() => session.commands())
  await meet(session, { serf, twin, old, come: () => raiser.join([serf.address]) })
  await eventually(() => assert.ok(others > 0))
  // It has met the old one by then, however they met.
  await eventually(() => assert.equal(session.mayReplayOldEvents(), undefined))
  await raiser.event('now')
  await eventually(() => assert.equal(news.includes('now'), true))
  return news
}

test('an old member that comes to a node which is slow to join brings no news of before', async () => {
  const news = await newsAfter(async (session, { come }) => {
    await eventually(() => assert.equal(session.isSettled(), true))
    await come()
  })
  assert.deepEqual(news, ['now'])
})

test('nor does one that comes when the node has joined only another new one', async () => {
  const news = await newsAfter(async (session, { twin, come }) => {
    await session.join([twin.address])
    await come()
  })
  assert.deepEqual(news, ['now'])
})

test('nor does one that the node joins later, after another new one', async () => {
  const news = await newsAfter(async (session, { twin, old }) => {
    await session.join([twin.address])
    await eventually(() => assert.equal(session.isSettled(), true))
    await session.join([old.address])
  })
  assert.deepEqual(news, ['now'])
})
