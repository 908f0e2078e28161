import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import { newMemory } from '../../../src/runtime/reconciler/memory.ts'
import { newHistory } from '../../../src/runtime/reconciler/task-history.ts'
import type { ServiceAssignment } from '../../../src/runtime/replicas/assignments.ts'
import { isReady } from '../../../src/runtime/replicas/readiness.ts'
import { planRollout, type RolloutInput } from '../../../src/runtime/replicas/rollout.ts'
import { stopHostContainers } from '../../../src/runtime/replicas/stop-host.ts'
import { createStockedEngine } from '../stocked-engine.ts'
import { container, placed, spec } from './fixtures.ts'

const OLD = container('shop/web/1/aaaaaaaa')
const NEXT = spec({ version: 'bbbbbbbb' })
const SUCCESSOR = container('shop/web/1/bbbbbbbb', 'bbbbbbbb')

/** What becomes of the first container. */
const fateOf = (
  containers: ObservedContainer[],
  changes: Partial<ServiceAssignment>,
  input: Partial<RolloutInput> = {},
): string => {
  const { replicas } = planRollout(
    { shop: { services: { web: { spec: NEXT, numbers: [1], ...changes } } } },
    {
      containers,
      draining: new Map(),
      awaitedRouters: () => [],
      drainMs: 1_000,
      now: 0,
      hasConnections: () => true,
      isReady: () => true,
      ...input,
    },
  )
  return replicas.find(({ id }) => id === containers[0]?.taskId)?.intent ?? 'remove'
}

describe('a replica that is being replaced', () => {
  const checked = (status: 'starting' | 'healthy' | 'unhealthy') => ({
    health: { status, checkedAt: 1, output: '' },
  })
  const successors: [string, Partial<ObservedContainer>, object, string][] = [
    ['accepts connections', {}, {}, 'drain'],
    ['is healthy', checked('healthy'), { hasPassedProbe: false }, 'drain'],
    ['runs, but accepts no connection', {}, { hasPassedProbe: false }, 'keep'],
    [
      'runs, but has not passed its health check',
      checked('starting'),
      { hasPassedProbe: false },
      'keep',
    ],
    ['accepts connections, but is unhealthy', checked('unhealthy'), {}, 'keep'],
    ['has only just started', {}, { upAt: 1 }, 'keep'],
    [
      'still runs its post_start hook',
      { labels: { [LABEL.hooks]: '{"post_start":[{"command":["warm"],"env":[]}]}' } },
      {},
      'keep',
    ],
    ['has completed', { status: 'exited', finishedAt: 5 }, {}, 'drain'],
    ['is paused', { status: 'paused' }, {}, 'keep'],
    ['has failed for good', { status: 'exited', finishedAt: 5, exitCode: 1 }, {}, 'keep'],
    ['is of the project shop2', { taskId: 'shop2/web/1/bbbbbbbb' }, {}, 'keep'],
  ]
  for (const [state, changes, run, fate] of successors) {
    test(`${fate === 'keep' ? 'goes on serving' : 'drains'} if the new container ${state}`, () => {
      const successor = { ...SUCCESSOR, ...changes }
      const memory = newMemory()
      memory.histories.set(successor.taskId, {
        ...newHistory(),
        run: { key: '', since: 0, upAt: 0, hasPassedProbe: true, ...run },
      })
      memory.finalStates = new Map([
        [successor.id, { state: successor.exitCode === 0 ? 'done' : 'failed', finishedAt: 5 }],
      ])
      assert.equal(
        fateOf([OLD, successor], {}, { isReady: (each) => isReady(each, memory, 0) }),
        fate,
      )
    })
  }

  test('makes way for a successor that is only created, which the next command may start', () => {
    const created = { spec: { ...NEXT, no_start: true as const } }
    assert.equal(fateOf([OLD], created), 'drain')
    assert.equal(fateOf([OLD, SUCCESSOR], created, { isReady: () => false }), 'drain')
  })

  test('is not stopped out of turn for an update in place', () => {
    const inPlace = { spec: { ...NEXT, in_place: true }, updateUpTo: 0 }
    assert.equal(fateOf([container('shop/web/1')], inPlace), 'keep')
    assert.equal(fateOf([container('shop/web/1', NEXT.version)], inPlace), 'run')
  })
})

describe('a replica that is no longer assigned', () => {
  test('loses its connections at once only if it must not linger', () => {
    const fate = (changes: Partial<ServiceAssignment>) => fateOf([OLD], { numbers: [], ...changes })
    assert.equal(fate({}), 'drain')
    assert.equal(fate({ deletion: 'later' }), 'keep')
    assert.equal(fate({ deletion: 'now' }), 'remove')
    assert.equal(fate({ stopsAtOnce: true }), 'remove')
    assert.equal(fate({ spec: placed({ is_once: true }) }), 'remove')
    assert.equal(fate({ spec: spec({ schedule: {} as never }) }), 'remove')
    assert.equal(fateOf([{ ...OLD, status: 'exited' }], { numbers: [] }), 'remove')
  })

  test('drains without those of other services and projects', () => {
    const web = { spec: spec(), numbers: [1] }
    const containers = [OLD, container('shop/web2/1/aaaaaaaa'), container('shop2/web/1/aaaaaaaa')]
    const { draining } = planRollout(
      {
        shop: { services: { web: { ...web, numbers: [] }, web2: web } },
        shop2: { services: { web } },
      },
      {
        containers,
        draining: new Map(),
        awaitedRouters: () => [],
        drainMs: 0,
        now: 0,
        hasConnections: () => false,
        isReady: () => true,
      },
    )
    assert.deepEqual([...draining.keys()], [OLD.id])
  })
})

describe('a host that stops its containers', () => {
  test('keeps its replicas and their data, and leaves other containers running', async () => {
    const engine = createStockedEngine()
    await engine.replica('shop/db/1', { Volumes: { '/data': {} } })
    for (const name of ['router', 'relay']) await engine.run(name, { [LABEL.helper]: name })
    await engine.run('unrelated')
    const stopped = await engine.stoppedBy(async () =>
      assert.deepEqual(await engine.removedBy(() => stopHostContainers(engine.docker)), ['router']),
    )
    assert.deepEqual([stopped, engine.killed], [['router', 'shop-db-1'], ['router']])
  })
})
