import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type FollowedSerf,
  followSerf,
  type SerfUserMessage,
} from '../../../src/cluster/membership/follow-serf.ts'
import type { SerfEvent, SerfMember } from '../../../src/drivers/serf/client.ts'
import { parseLogLine, type SerfLogLine } from '../../../src/drivers/serf/log-line.ts'
import { createWaker } from '../../../src/lib/async.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'

const never = (signal: AbortSignal): Promise<void> => pause(1e9, signal)

async function* nothing<T>(signal: AbortSignal): AsyncIterable<T> {
  await never(signal)
  yield* []
}

const fakeSerf = (overrides: Partial<FollowedSerf>) => {
  const serf = {
    lists: 0,
    lookedUp: [] as string[],
    members: async (): Promise<SerfMember[]> => {
      serf.lists++
      return []
    },
    membersNamed: async (names: readonly string[]): Promise<SerfMember[]> => {
      serf.lookedUp.push(...names)
      return []
    },
    events: (signal: AbortSignal) => nothing<SerfEvent>(signal),
    logLines: (signal: AbortSignal) => nothing<SerfLogLine>(signal),
    ...overrides,
  }
  return serf
}

const run = (serf: FollowedSerf, pollMs = 1e9) => {
  const ended = new AbortController()
  const messages: SerfUserMessage[] = []
  let applied = 0
  const updated: string[] = []
  const done = followSerf({
    serf,
    apply: () => {
      applied++
    },
    update: (names) => updated.push(...names),
    onMessage: (message) => messages.push(message),
    signal: ended.signal,
    pollMs,
  })
  return { done, messages, applied: () => applied, updated, end: () => ended.abort() }
}

describe('following Serf', () => {
  test('reads a long list less often, and in between only checks that Serf answers', async () => {
    const checksBefore: number[] = []
    const serf = fakeSerf({
      members: async () => {
        checksBefore.push(serf.lookedUp.length)
        return new Array(640)
      },
    })
    const following = run(serf, 1)
    await eventually(() => assert.deepEqual(checksBefore.slice(0, 3), [0, 9, 18])).finally(
      following.end,
    )
    await following.done
    assert.deepEqual(following.updated, [])
  })

  test('reads the full list at once, and then only the members that the log mentions', async () => {
    const serf = fakeSerf({
      async *logLines(signal) {
        await pause(20)
        yield parseLogLine('2026/01/01 00:00:00 [INFO] agent.ipc: Accepted client')
        yield parseLogLine('2026/01/01 00:00:00 [INFO] serf: EventMemberFailed: db-1 10.0.0.1')
        await never(signal)
      },
    })
    const following = run(serf)
    await eventually(() => assert.deepEqual(following.updated, ['db-1']))
    following.end()
    await following.done
    assert.deepEqual([serf.lists, following.applied(), serf.lookedUp], [1, 1, ['db-1']])
  })

  test('reads the full list again if the log mentions an unusual name', async () => {
    const serf = fakeSerf({
      async *logLines(signal) {
        await pause(20)
        yield parseLogLine('2026/01/01 00:00:00 [INFO] serf: EventMemberFailed: a bad one 10.0.0.1')
        await never(signal)
      },
    })
    const following = run(serf)
    await eventually(() => assert.equal(following.applied(), 2))
    following.end()
    await following.done
    assert.deepEqual(serf.lookedUp, [])
  })

  test('polls the list without any trigger', async () => {
    const following = run(fakeSerf({}), 5)
    await eventually(() => assert.equal(following.applied() > 3, true))
    following.end()
    await following.done
  })

  test('passes on user events and queries, and reads the list on a member event', async () => {
    const user: SerfEvent = {
      type: 'user',
      name: 'deploy',
      ltime: 3,
      payload: Buffer.from('x'),
      coalesce: false,
    }
    const serf = fakeSerf({
      async *events(signal) {
        await pause(10)
        yield user
        yield { type: 'member-join', members: [] }
        await never(signal)
      },
    })
    const following = run(serf)
    await eventually(() => assert.equal(following.applied(), 2))
    assert.deepEqual(following.messages, [user])
    following.end()
    await following.done
  })

  test('throws when the list cannot be read or a stream ends with an error', async () => {
    const broken = new Error('connection lost')
    const failing = async (): Promise<never> => {
      throw broken
    }
    await assert.rejects(run(fakeSerf({ members: failing })).done, broken)
    const serf = fakeSerf({
      // biome-ignore lint/correctness/useYield: it fails before the first event
      async *events() {
        throw broken
      },
    })
    await assert.rejects(run(serf).done, broken)
  })
})

describe('a wake-up', () => {
  test('before the wait ends it at once, and several count as one', async () => {
    const wake = createWaker()
    const { signal } = new AbortController()
    wake.now()
    wake.now()
    await wake.next(1e9, signal)
    const start = performance.now()
    await wake.next(30, signal)
    assert.ok(performance.now() - start > 25)
  })
})
