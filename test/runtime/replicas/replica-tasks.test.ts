import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import { finalStatesToPersist } from '../../../src/runtime/reconciler/final-states.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import { newHistory } from '../../../src/runtime/reconciler/task-history.ts'
import type { TrackedTask } from '../../../src/runtime/reconciler/tracked-task.ts'
import {
  type ReplicaTaskContext,
  toReplicaTask,
} from '../../../src/runtime/replicas/replica-tasks.ts'
import type { Replica } from '../../../src/runtime/replicas/rollout.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { formatPlan, NODE_STARTED_AT, reconcileInput } from '../reconcile-input.ts'
import { container, spec } from './fixtures.ts'

const EXITED = { status: 'exited', finishedAt: NODE_STARTED_AT + 1, exitCode: 1 } as const
const PULLING = new Map([['sha256:1', { description: 'image app', isStuck: false }]])

/** Replica `number` of shop/web. With `observed`, it has a container and has run before. */
const replica = (
  number: number,
  {
    intent = 'run',
    observed,
    changes,
    fetching = new Map(),
  }: {
    intent?: Replica['intent']
    changes?: Partial<ServiceSpec>
    observed?: Partial<ObservedContainer>
    fetching?: ReplicaTaskContext['fetching']
  } = {},
): TrackedTask => {
  const id = `shop/web/${number}`
  const context = {
    assignments: {},
    fetching,
    images: new Map(),
    takenNames: new Set<string>(),
    dns: '10.0.0.1',
    logConfig: undefined,
  }
  return {
    task: toReplicaTask(
      { project: 'shop', service: 'web', number, id, spec: spec(changes), intent },
      context,
    ),
    containers: observed ? [container(id, undefined, observed)] : [],
    history: { ...newHistory(), hasStarted: observed !== undefined },
  }
}

const planFor = (...tasks: TrackedTask[]): string[] => formatPlan(reconcileInput(tasks))

describe('the task of a replica', () => {
  test('does not wait for earlier replicas to start', () => {
    assert.deepEqual(planFor(replica(1), replica(2)), [
      'shop/web/1 starting create',
      'shop/web/2 starting create',
    ])
  })

  test('is not restarted when the node of its host restarts', () => {
    assert.deepEqual(planFor(replica(1, { observed: { startedAt: NODE_STARTED_AT - 1 } })), [
      'shop/web/1 running',
    ])
  })

  test('waits for its dependencies before every start', () => {
    assert.deepEqual(planFor(replica(1, { observed: EXITED, fetching: PULLING })), [
      'shop/web/1 waiting (image app)',
    ])
  })

  test('of an old version is restarted whatever its successor waits for, unless it is draining', () => {
    const old = (intent: Replica['intent']) =>
      planFor(replica(1, { intent, observed: EXITED, fetching: PULLING }))
    assert.deepEqual(old('keep'), ['shop/web/1 starting start'])
    assert.deepEqual(old('drain'), ['shop/web/1 failed'])
  })

  test('is not started for the first time while it is only kept, as during down after create', () => {
    const observed = { status: 'created', startedAt: 0 } as const
    assert.deepEqual(planFor(replica(1, { intent: 'keep', observed })), ['shop/web/1 stopped'])
    assert.deepEqual(planFor(replica(1, { observed })), ['shop/web/1 starting start'])
  })

  test('of a job is not started while it is only kept, as during down', () => {
    const kept = replica(1, { intent: 'keep', observed: EXITED, changes: { is_job: true } })
    assert.deepEqual(planFor(kept), ['shop/web/1 waiting (its removal)'])
  })

  test('is restarted when unhealthy, but not with `restart: "no"` or as a job unless the file asks', () => {
    const times = (changes: Partial<ServiceSpec>) =>
      replica(1, { changes }).task.restartUnhealthy.times
    const no = { restart: { policy: 'no' } } as const
    assert.equal(times({}), 3)
    assert.equal(times(no), 0)
    assert.equal(times({ is_job: true, restart: { policy: 'on-failure' } }), 0)
    assert.equal(times({ ...no, restart_unhealthy: { after: 1_000, times: 1 } }), 1)
  })

  test('stays stopped across restarts of the node after a manual stop, even with `restart: always`', () => {
    const manualActions = new Map([['c', 'stopped' as const]])
    const { tasks } = plan(
      reconcileInput([replica(1, { observed: { ...EXITED, id: 'c' } })], { manualActions }),
    )
    assert.equal(finalStatesToPersist(new Map(), tasks).get('c')?.state, 'stopped')
  })
})
