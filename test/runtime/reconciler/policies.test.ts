import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ReconcileInput } from '../../../src/runtime/reconciler/plan-types.ts'
import type { TaskHistory } from '../../../src/runtime/reconciler/task-history.ts'
import type { TrackedTask } from '../../../src/runtime/reconciler/tracked-task.ts'
import type { ChildDependency } from '../../../src/spec/types.ts'
import { container } from '../fixtures.ts'
import { child, formatPlan, NOW, RUN, reconcileInput } from '../reconcile-input.ts'

describe('restart, health and pull policies', () => {
  const started = { hasStarted: true }
  const cases: [string, TrackedTask, Partial<ReconcileInput>, string][] = [
    [
      'a job that exited with 0 is done',
      child('a', {
        settings: { restart: { policy: 'on-failure' } },
        containers: [container('a', { status: 'exited', finishedAt: 5000 })],
        history: started,
      }),
      {},
      'a done',
    ],
    [
      'a server with `restart: no` that stopped with its node starts with it again',
      child('a', {
        settings: { restart: { policy: 'no' } },
        containers: [container('a', { status: 'exited', finishedAt: 900, startedAt: 800 })],
      }),
      {},
      'a starting start',
    ],
    [
      'a job that was done before the node restarted stays done',
      child('a', {
        settings: { restart: { policy: 'no' } },
        containers: [container('a', { status: 'exited', finishedAt: 900, startedAt: 800 })],
      }),
      { finalStates: new Map([['a-id', { state: 'done' as const, finishedAt: 900 }]]) },
      'a done',
    ],
    [
      'a job that has failed too often is not retried',
      child('a', {
        settings: { restart: { policy: 'on-failure', times: 2 } },
        containers: [container('a', { status: 'exited', finishedAt: 5000, exitCode: 3 })],
        history: { ...started, failures: 3 },
      }),
      {},
      'a failed',
    ],
    [
      'a briefly unhealthy child keeps running',
      child('a', {
        containers: [container('a')],
        history: { ...started, run: RUN, health: { status: 'unhealthy', since: NOW, restarts: 0 } },
      }),
      {},
      'a running',
    ],
    [
      'a child that has been unhealthy for too long is restarted',
      child('a', {
        containers: [container('a')],
        history: {
          ...started,
          run: RUN,
          health: { status: 'unhealthy', since: 0, restarts: 0, wasHealthy: true },
        },
      }),
      {},
      'a starting restart-unhealthy',
    ],
    [
      'a child that has not been healthy since its start is left to recover',
      child('a', {
        containers: [container('a')],
        history: { ...started, run: RUN, health: { status: 'unhealthy', since: 0, restarts: 0 } },
      }),
      {},
      'a running',
    ],
    [
      'an unhealthy child that has used up its restarts is left running',
      child('a', {
        containers: [container('a')],
        history: { ...started, run: RUN, health: { status: 'unhealthy', since: 0, restarts: 3 } },
      }),
      {},
      'a running',
    ],
    [
      '`pull: always` asks the registry before restarting a child from before the node started',
      child('a', {
        settings: { pull: 'always' },
        containers: [container('a', { status: 'exited', startedAt: 800, finishedAt: 900 })],
      }),
      {},
      'a pulling refresh-image',
    ],
  ]
  for (const [name, tracked, rest, expected] of cases) {
    test(name, () => assert.deepEqual(formatPlan(reconcileInput([tracked], rest)), [expected]))
  }
})

describe('a child that depends on another one', () => {
  const dependent = (condition: ChildDependency['condition']) =>
    child('b', { settings: { depends_on: [{ child: 'a', condition }] } })
  const health = (status: 'starting' | 'healthy' | 'unhealthy') => ({
    status,
    checkedAt: 1,
    output: '',
  })
  const running = (rest: object = {}, history: Partial<TaskHistory> = {}) =>
    child('a', {
      containers: [container('a', rest)],
      history: { hasStarted: true, run: RUN, ...history },
    })
  const exited = (exitCode: number) =>
    child('a', {
      settings: { restart: { policy: 'no' } },
      containers: [container('a', { status: 'exited', finishedAt: 5000, exitCode })],
      history: { hasStarted: true },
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
      running({ health: health('starting') }, { run: { ...RUN, hasPassedProbe: true } }),
      'b starting create',
    ],
    ['service_healthy', running(), 'b waiting (child a to be healthy, but it has no health check)'],
    ['service_completed_successfully', exited(0), 'b starting create'],
    ['service_completed_successfully', running(), 'b waiting (child a to succeed)'],
    [
      'service_completed_successfully',
      exited(1),
      'b waiting (child a to succeed, but it has failed)',
    ],
  ]
  for (const [condition, other, expected] of cases) {
    test(`by ${condition}: ${expected}`, () => {
      assert.equal(formatPlan(reconcileInput([other, dependent(condition)]))[1], expected)
    })
  }
})
