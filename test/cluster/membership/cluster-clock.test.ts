import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createClusterClock } from '../../../src/cluster/membership/cluster-clock.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const HOUR = 3_600_000
const NOON = Date.UTC(2026, 0, 1, 12)

/** A node that started at noon, on a host that was up for 10 s and whose clock was `behind`. */
const clockOf = (behind: number, others: string[] = []) => {
  const host = { behind, monotonic: 10_000 }
  const starts: number[] = []
  const problems: (string | undefined)[] = []
  const asked: string[] = []
  const ended = new AbortController()
  const log = recordingLogger()
  const now = () => NOON + host.monotonic - 10_000 - host.behind
  const clock = createClusterClock({
    started: { advertised: now(), monotonic: host.monotonic },
    now,
    monotonic: () => host.monotonic,
    others: () => others,
    changes: async function* () {},
    probe: async (id) => void asked.push(id),
    onStartTime: (at) => starts.push(at - NOON),
    onProblem: (problem) => problems.push(problem),
    log,
    signal: ended.signal,
  })
  /** It is the right time at a member, or `off`. */
  const hear = (id: string, off = 0) =>
    clock.recordPeerTime(id, NOON + host.monotonic - 10_000 + off)
  /** Looks once, as it does every two seconds. */
  const look = async (): Promise<void> => {
    const run = clock.run()
    ended.abort()
    await run
  }
  return { setSeedTime: clock.setSeedTime, host, starts, problems, asked, hear, look, log }
}

describe('the start that a node tells', () => {
  test('is right again when the clock of its host is set after it', async () => {
    const { host, starts, look } = clockOf(5 * HOUR)
    assert.deepEqual(starts, [])
    host.behind = 0
    host.monotonic += 20_000
    await look()
    assert.deepEqual(starts, [0])
  })

  test('is by the later clock of two, and who is behind says so', async () => {
    const late = clockOf(5 * HOUR, ['db'])
    late.hear('db')
    await late.look()
    assert.deepEqual(late.starts, [0])
    assert.match(
      late.problems[0] ?? '',
      /^the clock of this host is 5 h behind those of other nodes/,
    )
    const joining = clockOf(5 * HOUR)
    joining.setSeedTime(NOON)
    assert.deepEqual(joining.starts, [0])
    const right = clockOf(0, ['late'])
    right.hear('late', -5 * HOUR)
    await right.look()
    assert.deepEqual([right.starts, right.problems], [[], []])
  })

  test('is by the clock of most nodes, and stays when an answer is late', async () => {
    const ahead = clockOf(-2 * HOUR, ['a', 'b'])
    ahead.hear('a')
    ahead.hear('b', -1_500)
    await ahead.look()
    assert.deepEqual(ahead.starts, [0])
    assert.match(ahead.problems[0] ?? '', / 2 h ahead of /)
    const right = clockOf(0, ['a', 'b'])
    right.hear('a', 2 * HOUR)
    right.hear('b', -1_500)
    await right.look()
    assert.deepEqual(right.starts, [])
  })

  test('needs no other node to be asked again and again: a few at once are enough', async () => {
    const { asked, look } = clockOf(0, ['a', 'b', 'c', 'd'])
    await look()
    assert.deepEqual(asked, ['a', 'b', 'c'])
  })
})
