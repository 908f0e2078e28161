import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ReconcileInput, TrackedTask } from '../../../src/runtime/reconciler/task.ts'
import type { TaskHistory } from '../../../src/runtime/reconciler/task-history.ts'
import type { ChildDependency } from '../../../src/spec/types.ts'
import { container } from '../fixtures.ts'
import { child, formatPlan, NOW, RUN, reconcileInput } from '../reconcile-input.ts'

describe('a child that is looked after', () => {
  const started = { started: true }
  const cases: [string, TrackedTask, Partial<ReconcileInput>, string][] = [
    [
      'a job that ended with 0: done',
      child('a', {
        settings: { restart: { policy: 'on-failure' } },
        containers: [container('a', { status: 'exited', finishedAt: 5000 })],
        history: started,
      }),
      {},
      'a done',
    ],
    [
      'a server that may not be restarted and ended with its node: it starts with it',
      child('a', {
        settings: { restart: { policy: 'no' } },
        containers: [container('a', { status: 'exited', finishedAt: 900, startedAt: 800 })],
      }),
      {},
      'a starting start',
    ],
    [
      'a job that was done before the node was restarted: still done',
      child('a', {
        settings: { restart: { policy: 'no' } },
        containers: [container('a', { status: 'exited', finishedAt: 900, startedAt: 800 })],
      }),
      { ends: new Map([['a-id', { state: 'done' as const, finishedAt: 900 }]]) },
      'a done',
    ],
    [
      'a job that has failed too often: not again',
      child('a', {
        settings: { restart: { policy: 'on-failure', times: 2 } },
        containers: [container('a', { status: 'exited', finishedAt: 5000, exitCode: 3 })],
        history: { ...started, failures: 3 },
      }),
      {},
      'a failed',
    ],
    [
      'unhealthy for a while: it goes on',
      child('a', {
        containers: [container('a')],
        history: { ...started, run: RUN, health: { status: 'unhealthy', since: NOW, restarts: 0 } },
      }),
      {},
      'a running',
    ],
    [
      'unhealthy for too long: restarted',
      child('a', {
        containers: [container('a')],
        history: { ...started, run: RUN, health: { status: 'unhealthy', since: 0, restarts: 0 } },
      }),
      {},
      'a starting revive',
    ],
    [
      'unhealthy for too long and restarted often enough: left as it is',
      child('a', {
        containers: [container('a')],
        history: { ...started, run: RUN, health: { status: 'unhealthy', since: 0, restarts: 3 } },
      }),
      {},
      'a running',
    ],
    [
      'there since before the node, and a newer image is wanted: the registry is asked first',
      child('a', {
        settings: { pull: 'always' },
        containers: [container('a', { status: 'exited', startedAt: 800, finishedAt: 900 })],
      }),
      {},
      'a pulling renew',
    ],
  ]
  for (const [name, view, rest, expected] of cases) {
    test(name, () => assert.deepEqual(formatPlan(reconcileInput([view], rest)), [expected]))
  }
})

describe('a child that depends on another one', () => {
  const needing = (condition: ChildDependency['condition']) =>
    child('b', { settings: { depends_on: [{ child: 'a', condition }] } })
  const health = (status: 'starting' | 'healthy' | 'unhealthy') => ({
    status,
    checkedAt: 1,
    output: '',
  })
  const running = (rest: object = {}, history: Partial<TaskHistory> = {}) =>
    child('a', {
      containers: [container('a', rest)],
      history: { started: true, run: RUN, ...history },
    })
  const ended = (exitCode: number) =>
    child('a', {
      settings: { restart: { policy: 'no' } },
      containers: [container('a', { status: 'exited', finishedAt: 5000, exitCode })],
      history: { started: true },
    })
  const cases: [ChildDependency['condition'], TrackedTask, string][] = [
    ['service_started', running(), 'b starting create'],
    ['service_started', child('a', { history: { notBefore: NOW + 9 } }), 'b waiting (child a)'],
    ['service_healthy', running({ health: health('healthy') }), 'b starting create'],
    [
      'service_healthy',
      running({ health: health('starting') }),
      'b waiting (child a to be healthy)',
    ],
    [
      'service_healthy',
      running({ health: health('starting') }, { run: { ...RUN, isChecked: true } }),
      'b starting create',
    ],
    ['service_healthy', running(), 'b waiting (child a to be healthy, but it has no health check)'],
    ['service_completed_successfully', ended(0), 'b starting create'],
    ['service_completed_successfully', running(), 'b waiting (child a to succeed)'],
    [
      'service_completed_successfully',
      ended(1),
      'b waiting (child a to succeed, but it has failed)',
    ],
  ]
  for (const [condition, other, expected] of cases) {
    test(`by ${condition}: ${expected}`, () => {
      assert.equal(formatPlan(reconcileInput([other, needing(condition)]))[1], expected)
    })
  }
})
