import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTaskStatus } from '../../../src/runtime/reconciler/task-status.ts'
import { taskState } from '../../../src/spec/task/task-state.ts'
import { formatChildReason } from '../../../src/views/text/task-reason.ts'
import { container } from '../../runtime/fixtures.ts'
import { child, NOW, RUN } from '../../runtime/reconcile-input.ts'

/** A child whose health check the engine has not completed yet. */
const uncheckedChild = (hasPassedProbe: boolean) => {
  const observed = container('a', { health: { status: 'starting', checkedAt: 0, output: '' } })
  const health = { status: 'starting' as const, since: 1, restarts: 0 }
  const tracked = child('a', {
    containers: [observed],
    history: { health, run: { ...RUN, hasPassedProbe } },
  })
  return toTaskStatus(
    { ...tracked, decision: { state: 'running', container: observed }, warnings: [] },
    NOW,
  )
}

test('a child whose health check has not succeeded yet is shown as starting', () => {
  const status = uncheckedChild(false)
  assert.equal(taskState(status), 'starting')
  assert.match(formatChildReason(status, NOW), /health check has not succeeded yet/)
})

test('a child is shown as running as soon as it gets connections', () => {
  const status = uncheckedChild(true)
  assert.deepEqual([taskState(status), formatChildReason(status, NOW)], ['running', ''])
})

test('the last line of a stopped child is not shown as the reason', () => {
  const stopped = {
    decision: { state: 'stopped' as const },
    warnings: [],
    lastLines: ['listening'],
  }
  const status = toTaskStatus({ ...child('a'), ...stopped }, NOW)
  assert.equal(formatChildReason(status, NOW), 'stopped manually')
})

test('a job that waits for its record is shown as waiting for its host', () => {
  const decision = { state: 'waiting' as const, waitingFor: ['its run to be recorded'] }
  const status = toTaskStatus({ ...child('a'), decision, warnings: [] }, NOW)
  assert.equal(formatChildReason(status, NOW), 'waits for its host to start it')
})
