import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { unhealthyRestartAt } from '../../../src/runtime/reconciler/health-policy.ts'
import { findFinalState } from '../../../src/runtime/reconciler/restart-policy.ts'
import {
  newHistory,
  recordProbeSuccess,
  recordRunning,
  recordVersion,
  type TaskHistory,
} from '../../../src/runtime/reconciler/task-history.ts'

describe('what may be a script', () => {
  const stateAfter = (exitCode: number, oom = false) =>
    findFinalState(
      {
        task: { restart: { policy: 'on-failure', kills_only: true } },
        history: newHistory(),
      } as never,
      { id: 'a', status: 'exited', exitCode, oom, finishedAt: 2 } as never,
      { downtimeEndedAt: 1, manualActions: new Map(), finalStates: new Map() },
    )

  test('does not run again after it has failed, or has run out of memory', () =>
    assert.deepEqual(
      [stateAfter(0), stateAfter(1), stateAfter(137, true)],
      ['done', 'failed', 'failed'],
    ))

  test('starts again after a kill from outside', () => assert.equal(stateAfter(137), undefined))
})

describe('an unhealthy container', () => {
  const container = (status: string, startedAt = 1) =>
    ({ id: 'a', specHash: 'a', startedAt, health: { status } }) as never
  const observe = (history: TaskHistory, ...statuses: [string, number?][]): TaskHistory =>
    statuses.reduce(
      (each, [status, at]) => recordRunning(each, container(status, at), { now: 5 }),
      history,
    )
  const isRestarted = ({ health }: TaskHistory): boolean =>
    Number.isFinite(unhealthyRestartAt(health, { after: 60_000, times: 3 }))
  const fallen = observe(newHistory(), ['starting'], ['healthy'], ['unhealthy'])

  test('is restarted if it was healthy, or has passed its first probe', () => {
    const probed = recordProbeSuccess(observe(newHistory(), ['starting']), container('starting'))
    assert.deepEqual([fallen, observe(probed, ['unhealthy'])].map(isRestarted), [true, true])
  })

  test('is left to recover after its first start, and after a crash', () => {
    for (const before of [newHistory(), fallen])
      assert.equal(isRestarted(observe(before, ['starting', 2], ['unhealthy', 2])), false)
  })

  test('is restarted again if the restart has not helped, but its successor is not', () => {
    const restarted = { ...fallen, specHash: 'old', health: { ...fallen.health!, restarts: 1 } }
    const after = (history: TaskHistory) => observe(history, ['starting', 2], ['unhealthy', 2])
    assert.equal(isRestarted(after(restarted)), true)
    assert.equal(isRestarted(after(recordVersion(restarted, container('starting')))), false)
  })
})
