import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  describeStatusChange,
  type LoggedStatus,
} from '../../../src/runtime/reconciler/status-log.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'

const logged = (status: Partial<TaskStatus>, rest: Partial<LoggedStatus> = {}): LoggedStatus => ({
  failures: 0,
  delayMs: 0,
  ...rest,
  status: {
    name: 'app',
    container: 'app_app_web',
    image: 'x',
    state: 'running',
    since: '',
    restarts: 0,
    warnings: [],
    ...status,
  },
})
const messages = (before: LoggedStatus, after: LoggedStatus) =>
  describeStatusChange(before, after).map(({ message }) => message)

describe('the log reports', () => {
  test('the start of a crash loop, a new reason, the maximum backoff and the recovery', () => {
    const run = logged({})
    const first = logged({ state: 'backoff', last_reason: 'code 1' }, { failures: 1, delayMs: 100 })
    const runs = logged({ last_reason: 'code 1' }, { failures: 1, delayMs: 100 })
    const second = logged(
      { state: 'backoff', last_reason: 'code 1' },
      { failures: 2, delayMs: 200 },
    )
    const other = logged({ state: 'backoff', last_reason: 'code 2' }, { failures: 3, delayMs: 400 })
    const slow = logged(
      { state: 'backoff', last_reason: 'code 2' },
      { failures: 11, delayMs: 60_000 },
    )
    assert.deepEqual(messages(run, first), ['child app: code 1; retrying'])
    assert.deepEqual(messages(first, runs), [])
    assert.deepEqual(messages(runs, second), [])
    assert.deepEqual(messages(second, other), ['child app: code 2; retrying'])
    assert.deepEqual(messages(other, slow), [
      'child app: keeps failing (code 2); retrying once a minute',
    ])
    assert.deepEqual(messages(slow, slow), [])
    assert.deepEqual(messages(runs, logged({ last_reason: 'code 1' })), ['child app: recovered'])
  })

  test('what a child is waiting for, whenever that changes', () => {
    const forBoth = logged({ state: 'waiting', waiting_for: ['role a', 'role b'] })
    const forOne = logged({ state: 'waiting', waiting_for: ['role b'] })
    assert.deepEqual(messages(logged({ state: 'starting' }), forBoth), [
      'child app: waiting for role a, role b',
    ])
    assert.deepEqual(messages(forBoth, forOne), ['child app: waiting for role b'])
    assert.deepEqual(messages(forOne, forOne), [])
    assert.deepEqual(messages(forOne, logged({})), ['child app: running'])
  })

  test('each warning once', () => {
    const warned = logged({ warnings: ['no /me.json'] })
    assert.deepEqual(messages(logged({}), warned), ['child app: no /me.json'])
    assert.deepEqual(messages(warned, warned), [])
  })
})
