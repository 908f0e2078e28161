import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import type { TrackedTask } from '../../../src/runtime/reconciler/tracked-task.ts'
import { container } from '../fixtures.ts'
import { child, RUN, reconcileInput } from '../reconcile-input.ts'

type Changes = Parameters<typeof child>[1] & Pick<TrackedTask, 'namespaceLoss'>

const stepsFor = (observed: Parameters<typeof container>[1], changes: Changes = {}): string =>
  plan(reconcileInput([child('app', { containers: [container('app', observed)], ...changes })]))
    .steps.map(({ type }) => type)
    .join()

describe('the reconciler', () => {
  const BEFORE_NODE = { startedAt: 1 }
  const ownNetwork = { sharesNodeNetwork: false }

  test("restarts a container that is older than its node only for the node's network, once", () => {
    assert.equal(stepsFor(BEFORE_NODE), 'reattach')
    assert.equal(stepsFor(BEFORE_NODE, { task: ownNetwork }), '')
    assert.equal(stepsFor(BEFORE_NODE, { history: { reattachedId: 'app-id' } }), '')
    assert.equal(stepsFor({ ...BEFORE_NODE, status: 'removing' }), '')
  })

  test('replaces a container for its image only if it knows both, and they differ', () => {
    const steps = (actual?: string, imageId?: string) =>
      stepsFor({ ...BEFORE_NODE, imageId: actual }, { task: { ...ownNetwork, imageId } })
    assert.deepEqual(
      [steps('a', 'b'), steps('a', 'a'), steps('a'), steps(undefined, 'b')],
      ['create', '', '', ''],
    )
  })

  test('stops a container that has lost its namespace only while it runs', () => {
    assert.equal(stepsFor({}, { namespaceLoss: 'gone' }), 'stop')
    assert.equal(stepsFor({ status: 'exited' }, { namespaceLoss: 'gone' }), '')
  })

  test('keeps an outdated container until its replacement is known', () => {
    assert.equal(stepsFor({ isStale: true }), 'create')
    assert.equal(stepsFor({ isStale: true }, { task: { desired: undefined } }), '')
  })

  test('restarts only an unhealthy container that runs, and no more often than allowed', () => {
    const unhealthy = (restarts: number, history: object = { run: RUN }): Changes => ({
      task: { restartUnhealthy: { after: 1, times: 2 } },
      history: { ...history, health: { status: 'unhealthy', since: 0, restarts } },
    })
    assert.equal(stepsFor({}, unhealthy(1)), 'restart-unhealthy')
    assert.equal(stepsFor({}, unhealthy(2)), '')
    assert.equal(stepsFor({}, unhealthy(1, {})), '')
    assert.equal(stepsFor({ status: 'removing' }, unhealthy(1)), '')
  })

  test('removes no second container of a task while a step may be replacing the first', () => {
    const containers = [container('app'), container('app', { id: 'next' })]
    assert.equal(stepsFor({}, { containers }), 'remove')
    assert.equal(stepsFor({}, { containers, activeStep: { state: 'starting', since: 0 } }), '')
  })
})
