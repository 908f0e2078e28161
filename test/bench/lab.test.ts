import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { baseline, createDurations } from '../../bench/lab/durations.ts'
import { latest, observeInstants } from '../../bench/lab/instants.ts'
import { nodeMemberLog, serfMemberLog } from '../../bench/lab/member-log.ts'
import { runCases } from '../../bench/lab/run-cases.ts'
import { runSeries } from '../../bench/lab/run-series.ts'

const folder = mkdtempSync(join(tmpdir(), 'sntest-bench-lab-'))
after(() => rmSync(folder, { recursive: true }))

const { signal } = new AbortController()
const log = (path: string, text: string, time = '2030-01-01T00:00:01.5Z') =>
  appendFileSync(path, `${JSON.stringify({ log: `${text}\n`, stream: 'stdout', time })}\n`)
const at = Date.parse('2030-01-01T00:00:01.5Z')

describe('the member log of a lab container', () => {
  test("reports the events of a bare Serf agent with the engine's timestamps", () => {
    const path = join(folder, 'serf')
    log(path, '    2030/01/01 00:00:01 [INFO] serf: EventMemberJoin: plain-h2 10.77.0.12')
    const { all, when } = serfMemberLog(path)
    assert.deepEqual(all(), [{ at, memberName: 'plain-h2', type: 'join', address: '10.77.0.12' }])
    log(path, '    2030/01/01 00:00:01 [INFO] serf: EventMemberFailed: plain-h2 10.77.0.12')
    assert.equal(when('plain-h2', ['failed'], 0), at)
    assert.equal(when('plain-h2', ['failed'], at + 1), undefined)
    log(path, '    2030/01/01 00:00:01 [INFO] serf: EventMemberReap: plain-h2')
    assert.equal(when('plain-h2', ['failed'], 0), undefined)
    assert.equal(when('plain-h2', ['reap'], 0), at)
  })

  test("reports a node's events with the agent's timestamps, and can be cleared", () => {
    const path = join(folder, 'node')
    const time = '2030-01-01T00:00:00.250Z'
    log(path, JSON.stringify({ time, msg: 'member-failed', role: 'n3' }))
    log(path, JSON.stringify({ time, msg: 'listening', role: 'n3' }))
    appendFileSync(path, '{"log":"truncated')
    const { all, when, clear } = nodeMemberLog(path)
    assert.equal(when('n3', ['failed'], 0), Date.parse(time))
    clear()
    appendFileSync(path, '\n')
    assert.deepEqual(all(), [])
  })
})

describe('a lab measurement', () => {
  test('counts a timeout as the limit, and reports it', () => {
    const durations = createDurations(30)
    assert.deepEqual(baseline('bare serf', durations), {})
    durations.add(1_000, 3_500)
    assert.equal(durations.timeoutNote(), '')
    durations.add(1_000, undefined)
    assert.deepEqual(durations.samples, [2.5, 30])
    assert.match(durations.timeoutNote(), /1 of 2 runs not within 30 s/)
  })

  test('polls until all conditions hold or the timeout expires', async () => {
    const observed = await observeInstants(
      { logged: () => 7, now: () => true, never: () => undefined },
      { startedAt: Date.now(), timeoutS: 0.05, signal },
    )
    assert.equal(observed.logged, 7)
    assert.ok(observed.now !== undefined && observed.now <= Date.now())
    assert.equal(observed.never, undefined)
    assert.equal(latest([3, 5]), 5)
    assert.equal(latest([3, undefined]), undefined)
    assert.equal(latest([3, true]), true)
  })

  test('keeps the earlier runs when a later run fails', async () => {
    const notes: string[] = []
    const context = { note: (text: string) => notes.push(text), signal }
    const fails = (failingRun: number) => async (run: number) => {
      if (run === failingRun) throw new Error('the host is on fire')
    }
    assert.match(await runSeries(context, 'x', 3, fails(2)), /run 2 of 3: the host is on fire/)
    assert.equal(await runSeries(context, 'x', 3, fails(4)), '')
    await assert.rejects(runSeries(context, 'x', 3, fails(1)), /on fire/)
    assert.match(notes[1] ?? '', /run 2 of 3, \d+ min left/)
  })

  test('keeps the figures of the other cases when one case fails', async () => {
    const figure = { name: 'f', measured: '', unit: 's', samples: [1] } as const
    const measure = async (item: number) => {
      if (item === 2) throw new Error('no second')
      return [figure]
    }
    for (const concurrent of [true, false]) {
      assert.deepEqual(await runCases([1, 3], measure, { concurrent }), [figure, figure])
      await assert.rejects(runCases([1, 2, 3], measure, { concurrent }), {
        name: 'PartialFailure',
        message: 'no second',
        figures: [figure, figure],
      })
    }
  })
})
