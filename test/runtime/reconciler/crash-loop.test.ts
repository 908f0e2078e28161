import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import { newMemory, trackTasks, updateHistory } from '../../../src/runtime/reconciler/memory.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import {
  nextRestartRecords,
  type RestartRecords,
  readRestartRecords,
  saveRestartRecords,
} from '../../../src/runtime/reconciler/restart-records.ts'
import { toTaskStatus } from '../../../src/runtime/reconciler/task-status.ts'
import { taskState } from '../../../src/spec/task/task-state.ts'
import { container } from '../fixtures.ts'
import { child, desiredContainer, NODE_STARTED_AT, NOW } from '../reconcile-input.ts'

/** The reconciler's decisions about one task, on an engine and a clock that the test moves. */
const supervise = () => {
  let { task } = child('app')
  let memory = newMemory()
  let now = NOW
  let observed: ObservedContainer = container('app', { status: 'created', startedAt: 0 })

  const pass = () => {
    const desired = { tasks: [task], containers: [observed], downtimeEndedAt: NODE_STARTED_AT }
    const { tasks, wakeAt } = plan(trackTasks(desired, memory, { now }))
    memory.restartRecords = nextRestartRecords(memory.restartRecords, tasks, [observed])
    const status = toTaskStatus({ ...tasks[0]!, warnings: [] }, now)
    return { ...status, shown: taskState(status), wakeAt }
  }
  const start = () => {
    if (pass().state === 'backoff') now = pass().wakeAt
    updateHistory(memory, task.id, (history) => ({ ...history, isStartRequested: true }))
    observed = { ...observed, status: 'running', startedAt: now }
    return pass()
  }
  const wait = (ms: number) => {
    now += ms
    return pass()
  }
  return {
    start,
    wait,
    /** Runs for each of these times and crashes, and returns the status during the next run. */
    crashAfter: (...runsMs: number[]) => {
      for (const ms of runsMs) {
        if (observed.status !== 'running') start()
        now += ms
        observed = { ...observed, status: 'exited', finishedAt: now, exitCode: 3 }
      }
      return start()
    },
    /** Passes only when the planner asks for it. Returns how long the loop was still shown. */
    untilRecovered: (): number => {
      const from = now
      for (let status = pass(); status.crash_loop; status = pass()) {
        assert.ok(Number.isFinite(status.wakeAt), 'no pass is due')
        now = status.wakeAt
      }
      return now - from
    },
    update: (): void => {
      task = { ...task, desired: { ...desiredContainer('app'), specHash: 'new' } }
      pass()
      observed = container('app', { id: 'new', specHash: 'new', status: 'created', startedAt: 0 })
    },
    records: (): RestartRecords => memory.restartRecords,
    restartAgent: (restartRecords: RestartRecords) => {
      memory = { ...newMemory(), restartRecords }
      return pass()
    },
  }
}

describe('a crash loop', () => {
  for (const runMs of [100, 12_000, 240_000]) {
    test(`begins with the third crash after ${runMs} ms, and is shown while the container runs`, () => {
      const app = supervise()
      assert.equal(app.crashAfter(runMs, runMs).shown, 'running')
      const { state, shown, restarts, crash_loop, last_reason } = app.crashAfter(runMs)
      assert.deepEqual(
        [state, shown, restarts, crash_loop?.crashes, last_reason],
        ['running', 'crash-loop', 3, 3, 'exited with code 3'],
      )
      assert.equal(app.wait(runMs).shown, 'crash-loop')
    })
  }

  test('ends by itself when a run has lasted three times as long, but 30 s at least', () => {
    for (const [runMs, expectedMs] of [
      [100, 30_000],
      [12_000, 36_000],
    ] as const) {
      const app = supervise()
      app.crashAfter(runMs, runMs, runMs)
      assert.equal(app.untilRecovered(), expectedMs)
      assert.equal(app.crashAfter(1).shown, 'running')
    }
  })

  test('is not a crash every hour', () => {
    const { shown, restarts } = supervise().crashAfter(...Array(5).fill(3_600_000))
    assert.deepEqual([shown, restarts], ['running', 5])
  })

  test('and the restarts outlast the agent', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-restarts-'))
    t.after(() => rm(folder, { recursive: true }))
    const app = supervise()
    app.crashAfter(12_000, 12_000, 12_000)
    const path = join(folder, 'restarts.json')
    await saveRestartRecords(path, app.records())
    const { shown, restarts, last_reason, reason_code } = app.restartAgent(
      await readRestartRecords(path),
    )
    assert.deepEqual([shown, restarts, last_reason], ['crash-loop', 3, 'exited with code 3'])
    assert.equal(reason_code, 'exit')
    assert.equal(app.crashAfter(12_000).restarts, 4)
  })

  test('and the restarts do not pass to a new version', () => {
    const app = supervise()
    app.crashAfter(12_000, 12_000, 12_000)
    app.update()
    const { shown, restarts } = app.start()
    assert.deepEqual([shown, restarts, app.records().size], ['running', 0, 0])
  })
})
