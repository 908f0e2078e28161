import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import type { ServiceAssignment } from '../../../src/runtime/replicas/assignments.ts'
import {
  dependsOnConnections,
  planRollout,
  type RolloutInput,
  withReplaceTimeout,
} from '../../../src/runtime/replicas/rollout.ts'
import { container, spec } from './fixtures.ts'

const DRAIN_MS = 1_000

/**
 * Plans a rollout in which exactly the containers in `ready` are ready. `summary` lists `id
 * intent`.
 */
const decide = (
  web: Omit<ServiceAssignment, 'numbers'>,
  containers: readonly ObservedContainer[],
  {
    ready = [],
    ...input
  }: Partial<Omit<RolloutInput, 'isReady'>> & { ready?: readonly ObservedContainer[] } = {},
) => {
  const plan = planRollout(
    { shop: { services: { web: { ...web, numbers: [1, 2].slice(0, web.spec.replicas) } } } },
    {
      containers,
      draining: new Map(),
      drainMs: DRAIN_MS,
      now: 0,
      hasConnections: () => false,
      ...input,
      isReady: (candidate) => ready.includes(candidate),
    },
  )
  const summary = plan.replicas.map(({ id, intent }) => `${id} ${intent}`)
  return { ...plan, summary }
}

const [one, two] = [container('shop/web/1/aaaaaaaa'), container('shop/web/2/aaaaaaaa')]
const [newOne, newTwo] = ['1', '2'].map((number) =>
  container(`shop/web/${number}/bbbbbbbb`, 'bbbbbbbb'),
)
const next = spec({ version: 'bbbbbbbb', replicas: 2 })

describe('the replicas of a service', () => {
  test('all start at once', () => {
    const { summary } = decide({ spec: spec({ replicas: 2 }) }, [])
    assert.deepEqual(summary, ['shop/web/1/aaaaaaaa run', 'shop/web/2/aaaaaaaa run'])
  })

  test('all stop before their successors start in an attached up, if they have changed', () => {
    const plan = (version: string) =>
      decide({ spec: { ...next, version, replaces_at_once: true }, updateUpTo: 1 }, [one, two])
        .summary
    assert.deepEqual(plan('bbbbbbbb'), ['shop/web/1/aaaaaaaa drain', 'shop/web/2/aaaaaaaa drain'])
    assert.deepEqual(plan('aaaaaaaa'), ['shop/web/1/aaaaaaaa run', 'shop/web/2/aaaaaaaa run'])
  })

  test('get the timeout of the up that scales them away', () => {
    const web = { spec: spec({ replicas: 1, replace_timeout: 77 }), numbers: [1] }
    const timeouts = [one, two].map(
      (each) => withReplaceTimeout(each, { shop: { services: { web } } }).stopTimeoutS,
    )
    assert.deepEqual(timeouts, [one.stopTimeoutS, 77])
  })

  test('do not wait for their turn if they are not running', () => {
    const { summary } = decide({ spec: next, updateUpTo: 0 }, [one, { ...two, status: 'exited' }])
    assert.deepEqual(summary, [
      'shop/web/1/aaaaaaaa keep',
      'shop/web/2/bbbbbbbb run',
      'shop/web/2/aaaaaaaa keep',
    ])
  })

  test('are updated one after the other, each beside the old one until it is ready', () => {
    const first = decide({ spec: next, updateUpTo: 1 }, [one, two], { ready: [one, two] })
    assert.deepEqual(first.summary, [
      'shop/web/1/bbbbbbbb run',
      'shop/web/1/aaaaaaaa keep',
      'shop/web/2/aaaaaaaa keep',
    ])
    assert.ok(newOne && newTwo)
    const second = decide({ spec: next, updateUpTo: 2 }, [one, two, newOne], {
      ready: [one, two, newOne],
    })
    assert.deepEqual(second.summary, [
      'shop/web/1/bbbbbbbb run',
      'shop/web/1/aaaaaaaa drain',
      'shop/web/2/bbbbbbbb run',
      'shop/web/2/aaaaaaaa keep',
    ])
    const all = [newOne, newTwo]
    assert.deepEqual(decide({ spec: next }, all, { ready: all }).summary, [
      'shop/web/1/bbbbbbbb run',
      'shop/web/2/bbbbbbbb run',
    ])
  })

  test('are removed once the drain time has passed', () => {
    assert.ok(newOne)
    const input = { ready: [one, newOne], draining: new Map([[one.id, 0]]) }
    const service = { spec: { ...next, replicas: 1 } }
    const before = decide(service, [one, newOne], { ...input, now: DRAIN_MS - 1 })
    assert.deepEqual([before.summary.length, before.wakeAt], [2, DRAIN_MS])
    const after = decide(service, [one, newOne], { ...input, now: DRAIN_MS })
    assert.deepEqual(after.summary, ['shop/web/1/bbbbbbbb run'])
  })

  test('wait for their last connections, but not indefinitely', () => {
    const input = { draining: new Map([[two.id, 0]]), hasConnections: () => true }
    const count = (now: number) =>
      decide({ spec: spec() }, [one, two], { ...input, now }).summary.length
    assert.deepEqual([count(9_999), count(10_000)], [2, 1])
  })

  test('have their connections queried only after the drain time, and not once deleted', () => {
    const isQueried = (service: Parameters<typeof decide>[0], now: number) =>
      dependsOnConnections(decide(service, [one, two]), { drainMs: DRAIN_MS, now })
    assert.equal(isQueried({ spec: spec() }, DRAIN_MS - 1), false)
    assert.equal(isQueried({ spec: spec() }, DRAIN_MS), true)
    assert.equal(isQueried({ spec: spec(), deletion: 'now' }, DRAIN_MS), false)
  })

  test('do not return to service once they drain, even if the next version fails', () => {
    assert.ok(newOne)
    const draining = new Map([[one.id, 0]])
    const third = { spec: spec({ version: 'cccccccc' }) }
    const { summary } = decide(third, [one, newOne], { ready: [one, newOne], draining })
    assert.deepEqual(summary, [
      'shop/web/1/cccccccc run',
      'shop/web/1/aaaaaaaa drain',
      'shop/web/1/bbbbbbbb keep',
    ])
  })

  test('are updated in place if they have data, and the others wait for their turn', () => {
    const old = [container('shop/web/1'), container('shop/web/2')]
    const service = { spec: { ...next, in_place: true }, updateUpTo: 1 }
    assert.deepEqual(decide(service, old, { ready: old }).summary, [
      'shop/web/1 run',
      'shop/web/2 keep',
    ])
  })

  test('stop first when they get their first volume, once nothing else keeps the new one waiting', () => {
    const web = { spec: spec({ version: 'bbbbbbbb', in_place: true }) }
    const waiting = decide({ ...web, waitingFor: { 1: ['db'] } }, [one])
    assert.deepEqual(waiting.summary, ['shop/web/1 run', 'shop/web/1/aaaaaaaa keep'])
    const { summary, draining } = decide(web, [one])
    assert.deepEqual(summary, ['shop/web/1/aaaaaaaa drain'])
    assert.deepEqual(decide(web, [one], { draining, now: DRAIN_MS }).summary, [])
    assert.deepEqual(decide(web, []).summary, ['shop/web/1 run'])
  })

  test('drain from the highest number down when the service is scaled down', () => {
    const { summary } = decide({ spec: spec() }, [one, two], { ready: [one, two] })
    assert.deepEqual(summary, ['shop/web/1/aaaaaaaa run', 'shop/web/2/aaaaaaaa drain'])
  })
})

describe('a service that is deleted', () => {
  test('is removed at once, unless other services still need it', () => {
    const remaining = (deletion: 'now' | 'later') =>
      decide({ spec: spec({ replicas: 0 }), deletion }, [one]).summary
    assert.deepEqual([remaining('later'), remaining('now')], [['shop/web/1/aaaaaaaa keep'], []])
  })
})
