import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createClusterClock } from '../../../src/cluster/membership/cluster-clock.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const HOUR = 3_600_000
const NOON = Date.UTC(2026, 0, 1, 12)

/** A node that started at noon, on a host that had been up for 10 s with its clock `behind`. */
const createClock = (behind: number, others: string[] = []) => {
  const host = { behind, monotonic: 10_000 }
  const starts: number[] = []
  const problems: (string | undefined)[] = []
  const probed: string[] = []
  const ended = new AbortController()
  const log = recordingLogger()
  const now = () => NOON + host.monotonic - 10_000 - host.behind
  const clock = createClusterClock({
    started: { advertised: now(), monotonic: host.monotonic },
    now,
    monotonic: () => host.monotonic,
    others: () => others,
    changes: async function* () {},
    probe: async (id) => void probed.push(id),
    onStartTime: (startedAt) => starts.push(startedAt - NOON),
    onProblem: (problem) => problems.push(problem),
    log,
    signal: ended.signal,
  })
  /** Records a member's time, which is wrong by `off` ms. */
  const recordTime = (id: string, off = 0) =>
    clock.recordPeerTime(id, NOON + host.monotonic - 10_000 + off)
  /** Runs one check. */
  const check = async (): Promise<void> => {
    const run = clock.run()
    ended.abort()
    await run
  }
  return { setSeedTime: clock.setSeedTime, host, starts, problems, probed, recordTime, check, log }
}

describe('the advertised start time', () => {
  test('is corrected when the clock of the host is set after the start', async () => {
    const { host, starts, check } = createClock(5 * HOUR)
    assert.deepEqual(starts, [])
    host.behind = 0
    host.monotonic += 20_000
    await check()
    assert.deepEqual(starts, [0])
  })

  test('follows the later of two clocks, and the node that is behind warns', async () => {
    const late = createClock(5 * HOUR, ['db'])
    late.recordTime('db')
    await late.check()
    assert.deepEqual(late.starts, [0])
    assert.match(
      late.problems[0] ?? '',
      /^the clock of this host is 5 h behind those of other nodes/,
    )
    const joining = createClock(5 * HOUR)
    joining.setSeedTime(NOON)
    assert.deepEqual(joining.starts, [0])
    const right = createClock(0, ['late'])
    right.recordTime('late', -5 * HOUR)
    await right.check()
    assert.deepEqual([right.starts, right.problems], [[], []])
  })

  test('follows the majority, and tolerates a late response', async () => {
    const ahead = createClock(-2 * HOUR, ['a', 'b'])
    ahead.recordTime('a')
    ahead.recordTime('b', -1_500)
    await ahead.check()
    assert.deepEqual(ahead.starts, [0])
    assert.match(ahead.problems[0] ?? '', / 2 h ahead of /)
    const right = createClock(0, ['a', 'b'])
    right.recordTime('a', 2 * HOUR)
    right.recordTime('b', -1_500)
    await right.check()
    assert.deepEqual(right.starts, [])
  })

  test('is checked against only a few members', async () => {
    const { probed, check } = createClock(0, ['a', 'b', 'c', 'd'])
    await check()
    assert.deepEqual(probed, ['a', 'b', 'c'])
  })
})
