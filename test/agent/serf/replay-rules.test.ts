// The decisions of the replay guard. replay-guard.test.ts runs it against a real Serf.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createReplayGuard } from '../../../src/agent/serf/replay-guard.ts'
import { deferred } from '../../../src/lib/async.ts'

const STARTED = 1_000
const EVENT_CLOCK = 40

const member = (addr: string, ageS: number, status = 'alive') => ({
  addr,
  port: 1,
  status,
  tags: { timestamp: `${STARTED - ageS}` },
})
const [OLD, YOUNG] = [member('old', 6), member('young', 5)]

const setUp = (...members: object[]) => ({
  guard: createReplayGuard({ started: () => STARTED }),
  serf: {
    members: async () => members,
    stats: async () => ({ serf: { event_time: `${EVENT_CLOCK}` } }),
  } as never,
})

describe('a new node', () => {
  test('counts as older two live members that started more than 5 s before it', async () => {
    const { guard, serf } = setUp(
      YOUNG,
      member('dead', 9, 'failed'),
      OLD,
      member('b', 9),
      member('c', 9),
    )
    assert.deepEqual(await guard.older(serf), ['old:1', 'b:1'])
  })

  test('accepts a replay only from known members, and only while none is older', async () => {
    for (const [members, addresses, expected] of [
      [[YOUNG], ['young:1'], [true, 0]],
      [[YOUNG], ['young:1', 'unknown:1'], [false, EVENT_CLOCK]],
      [[YOUNG, OLD], ['young:1'], [false, EVENT_CLOCK]],
    ] as const) {
      const { guard, serf } = setUp(...members)
      assert.deepEqual([await guard.mayReplay(serf, addresses), guard.since()], expected)
    }
  })

  test('stays new until it has joined an older member, and is new again with a new Serf', async () => {
    const { guard, serf } = setUp(YOUNG, OLD, member('b', 9))
    const state = () => [guard.isNew(), guard.since()]
    await guard.suppress(serf, ['young:1'], async () => 1)
    await assert.rejects(
      guard.suppress(serf, ['old:1'], () => Promise.reject(new Error('no answer'))),
    )
    assert.deepEqual(state(), [true, 0])
    await guard.suppress(serf, ['old:1'], async () => 1)
    assert.deepEqual(state(), [false, EVENT_CLOCK])
    assert.equal(await guard.mayReplay(serf, ['old:1']), true)
    guard.begin()
    assert.deepEqual(state(), [true, 0])
    guard.end()
    await guard.suppress(serf, ['old:1'], async () => 1)
    assert.deepEqual(state(), [false, 0])
  })
})

describe('an event that arrives around a join', () => {
  for (const [title, members, joined, ltime, isReplayed] of [
    ['is replayed if it predates the join', [OLD], 'old:1', EVENT_CLOCK - 1, true],
    ['is new if it follows a join with an older member', [OLD], 'old:1', EVENT_CLOCK, false],
    ['is replayed if the older member was not joined', [OLD, YOUNG], 'young:1', EVENT_CLOCK, true],
    ['is new if no member is older', [YOUNG], 'young:1', 1, false],
  ] as const) {
    test(title, async () => {
      const { guard, serf } = setUp(...members)
      const join = deferred<number>()
      const joining = guard.suppress(serf, [joined], () => join.promise)
      assert.equal(guard.isSuppressing(), true)
      const verdict = guard.hasEscapedSuppression(serf, ltime)
      join.resolve(1)
      await joining
      assert.equal(await verdict, isReplayed)
      assert.deepEqual(
        [guard.isSuppressing(), guard.hasEscapedSuppression(serf, ltime)],
        [false, undefined],
      )
    })
  }
})
