import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { classifyChildren } from '../../../src/runtime/children/service-state.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import type { ReconcileInput } from '../../../src/runtime/reconciler/plan-types.ts'
import type { TrackedTask } from '../../../src/runtime/reconciler/tracked-task.ts'
import { container } from '../fixtures.ts'
import { child, formatPlan, NOW, RUN, reconcileInput } from '../reconcile-input.ts'

describe('a single child', () => {
  const started = { hasStarted: true }
  const cases: [string, TrackedTask, Partial<ReconcileInput>, string][] = [
    ['is created if it has no container', child('a'), {}, 'a starting create'],
    [
      'is started once it is created',
      child('a', { containers: [container('a', { status: 'created' })] }),
      {},
      'a starting start',
    ],
    [
      'is left alone while it is running',
      child('a', { containers: [container('a')], history: started }),
      {},
      'a running',
    ],
    [
      'is restarted after an exit',
      child('a', { containers: [container('a', { status: 'exited' })], history: started }),
      {},
      'a starting start',
    ],
    [
      'waits for its backoff after an exit',
      child('a', {
        containers: [container('a', { status: 'exited' })],
        history: { ...started, notBefore: NOW + 1 },
      }),
      {},
      'a backoff',
    ],
    [
      'stays stopped after a manual stop',
      child('a', { containers: [container('a', { status: 'exited' })], history: started }),
      { manualActions: new Map([['a-id', 'stopped' as const]]) },
      'a stopped',
    ],
    [
      'is restarted after a manual kill',
      child('a', { containers: [container('a', { status: 'exited' })], history: started }),
      { manualActions: new Map([['a-id', 'killed' as const]]) },
      'a starting start',
    ],
    [
      'is left paused',
      child('a', { containers: [container('a', { status: 'paused' })] }),
      {},
      'a paused',
    ],
    [
      'is stopping while its container is being removed',
      child('a', { containers: [container('a', { status: 'removing' })] }),
      {},
      'a stopping',
    ],
    [
      'is not started in a state that only Podman has',
      child('a', { containers: [container('a', { status: 'stopped' as never })] }),
      {},
      'a stopping',
    ],
    [
      'is recreated if its container is dead',
      child('a', { containers: [container('a', { status: 'dead' })] }),
      {},
      'a starting create',
    ],
    [
      'is reattached if it has been running since before its node started',
      child('a', { containers: [container('a', { startedAt: 900 })] }),
      {},
      'a starting reattach',
    ],
    [
      'is reattached only once, whatever its start time says',
      child('a', {
        containers: [container('a', { startedAt: 900 })],
        history: { reattachedId: 'a-id' },
      }),
      {},
      'a running',
    ],
    [
      'is replaced if its spec has changed',
      child('a', { containers: [container('a', { specHash: 'old' })] }),
      {},
      'a starting create',
    ],
    [
      'keeps running while the image of its replacement is missing',
      child('a', {
        containers: [container('a', { specHash: 'old' })],
        history: { hasStarted: true, image: { isReady: false, failures: 1, notBefore: NOW + 1 } },
      }),
      {},
      'a running',
    ],
    [
      'keeps running while its desired container is unknown',
      child('a', { task: { desired: undefined }, containers: [container('a')] }),
      {},
      'a running',
    ],
    [
      'backs off while its image is missing',
      child('a', { history: { image: { isReady: false, failures: 1, notBefore: NOW + 1 } } }),
      {},
      'a backoff',
    ],
    [
      'waits for a missing role',
      child('a', { settings: { needs: ['db'] } }),
      {},
      'a waiting (role db)',
    ],
    [
      'is created once the role is served',
      child('a', { settings: { needs: ['db'] }, roles: ['db'] }),
      {},
      'a starting create',
    ],
    [
      'is restarted even if the role has gone since its first start',
      child('a', {
        settings: { needs: ['db'] },
        containers: [container('a', { status: 'exited' })],
        history: started,
      }),
      {},
      'a starting start',
    ],
    [
      'gets no second step while one is running',
      child('a', { activeStep: { state: 'pulling', since: NOW } }),
      {},
      'a pulling',
    ],
  ]
  for (const [name, tracked, rest, expected] of cases) {
    test(name, () => assert.deepEqual(formatPlan(reconcileInput([tracked], rest)), [expected]))
  }
})

describe('of several children', () => {
  test('each starts once the previous one has run', () => {
    const created = child('a', { containers: [container('a', { status: 'created' })] })
    assert.deepEqual(formatPlan(reconcileInput([created, child('b'), child('c')])), [
      'a starting start',
      'b waiting (child a)',
      'c waiting (child a)',
    ])
    const ran = child('a', { containers: [container('a')], history: { hasStarted: true } })
    assert.deepEqual(formatPlan(reconcileInput([ran, child('b'), child('c')])), [
      'a running',
      'b starting create',
      'c waiting (child b)',
    ])
  })

  const blocked: [string, TrackedTask][] = [
    ['waits for a role', child('a', { settings: { needs: ['x'] } })],
    [
      'has no image',
      child('a', { history: { image: { isReady: false, failures: 1, notBefore: NOW + 9 } } }),
    ],
    ['failed to start', child('a', { history: { notBefore: NOW + 9, failures: 1 } })],
    [
      'was stopped manually',
      child('a', { containers: [container('a', { status: 'exited', id: 'stopped' })] }),
    ],
    [
      'has been pulling for a minute',
      child('a', { activeStep: { state: 'pulling', since: NOW - 60_000 } }),
    ],
    [
      'is merely restarting',
      child('a', { history: { hasStarted: true }, activeStep: { state: 'starting', since: NOW } }),
    ],
  ]
  for (const [name, tracked] of blocked) {
    test(`one that ${name} does not hold up the next`, () => {
      const manualActions = new Map([['stopped', 'stopped' as const]])
      const [, next] = formatPlan(reconcileInput([tracked, child('b')], { manualActions }))
      assert.equal(next, 'b starting create')
    })
    test(`one that ${name} holds up those that link to it, unless it has run`, () => {
      const settings = { links: [{ child: 'a', alias: 'x' }] }
      const [, next] = formatPlan(reconcileInput([tracked, child('b', { settings })]))
      assert.equal(next, tracked.history.hasStarted ? 'b starting create' : 'b waiting (child a)')
    })
  }

  test('one that is pulling holds up the next for a minute', () => {
    const first = child('a', { activeStep: { state: 'pulling', since: NOW - 1 } })
    assert.deepEqual(formatPlan(reconcileInput([first, child('b')]))[1], 'b waiting (child a)')
    assert.equal(plan(reconcileInput([first])).wakeAt, NOW - 1 + 60_000)
  })

  test('all that have lost the network of their node are reattached at once', () => {
    const stale = (name: string) =>
      child(name, {
        containers: [container(name, { startedAt: 900 })],
        history: { hasStarted: true },
      })
    assert.deepEqual(formatPlan(reconcileInput([stale('a'), stale('b')])), [
      'a starting reattach',
      'b starting reattach',
    ])
  })

  test('duplicates are removed, preferring a running container, then a current one, then the oldest', () => {
    const { steps } = plan(
      reconcileInput([
        child('a', {
          history: { hasStarted: true },
          containers: [
            container('a', { id: 'old', status: 'exited', createdAt: 1 }),
            container('a', { id: 'second', createdAt: 3 }),
            container('a', { id: 'first', createdAt: 2 }),
            container('a', { id: 'wrong', createdAt: 1, specHash: 'other' }),
          ],
        }),
      ]),
    )
    const removed = steps.map((step) => step.type === 'remove' && step.container.id)
    assert.deepEqual(removed, ['old', 'second', 'wrong'])
  })

  test('outdated duplicates are removed by the create step, not by steps of their own', () => {
    const containers = [
      container('a', { specHash: 'old' }),
      container('a', { id: 'b', specHash: 'old' }),
    ]
    const { steps } = plan(reconcileInput([child('a', { containers })]))
    assert.deepEqual(
      steps.map((step) => step.type === 'create' && step.replaces.length),
      [2],
    )
  })

  test('a container without a task is removed, unless it is already being removed', () => {
    const unwanted = [container('x'), container('y', { status: 'removing' })]
    const { steps } = plan(reconcileInput([], { unwanted }))
    assert.deepEqual(
      steps.map((step) => [step.type, step.type === 'remove' && step.container.taskId]),
      [['remove', 'x']],
    )
  })
})

describe('all children are up', () => {
  const up = (tasks: TrackedTask[], rest: Partial<ReconcileInput> = {}) => {
    const input = reconcileInput(tasks, rest)
    return classifyChildren(plan(input).tasks, input.now).up.length === tasks.length
  }
  const good = child('a', { containers: [container('a')], history: { hasStarted: true, run: RUN } })

  test('when all of them are running', () => assert.equal(up([good, good]), true))
  test('not while one is paused, has exited, or has lost its network', () => {
    for (const rest of [
      { status: 'paused' as const },
      { status: 'exited' as const },
      { startedAt: 1 },
    ]) {
      const bad = child('b', { containers: [container('b', rest)], history: { run: RUN } })
      assert.equal(up([good, bad]), false, JSON.stringify(rest))
    }
  })
  test('not until one that crashed has run for as long as its backoff', () => {
    const run = { key: 'x', since: NOW, upAt: NOW + 1 }
    const fresh = child('b', { containers: [container('b')], history: { hasStarted: true, run } })
    assert.equal(up([fresh]), false)
    assert.equal(plan(reconcileInput([fresh])).wakeAt, NOW + 1)
    assert.equal(up([fresh], { now: NOW + 1 }), true)
  })
})
