import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import type { ServiceAssignment } from '../../../src/runtime/replicas/assignments.ts'
import { planRollout, type RolloutInput } from '../../../src/runtime/replicas/rollout.ts'
import { container, spec } from './fixtures.ts'

const DRAIN_MS = 1_000

/** What is to be there, as `id as`, when all of `ready` may get connections. */
const decide = (
  web: Omit<ServiceAssignment, 'numbers'>,
  containers: readonly ObservedContainer[],
  {
    ready = [],
    ...facts
  }: Partial<Omit<RolloutInput, 'isReady'>> & { ready?: readonly ObservedContainer[] } = {},
) => {
  const found = planRollout(
    { shop: { services: { web: { ...web, numbers: [1, 2].slice(0, web.spec.replicas) } } } },
    {
      containers,
      draining: new Map(),
      drainMs: DRAIN_MS,
      now: 0,
      isUsed: () => false,
      ...facts,
      isReady: (one) => ready.includes(one),
    },
  )
  const shown = found.replicas.map(({ id, as }) => `${id} ${as}`)
  return { ...found, shown }
}

const [one, two] = [container('shop/web/1/aaaaaaaa'), container('shop/web/2/aaaaaaaa')]
const [newOne, newTwo] = ['1', '2'].map((number) =>
  container(`shop/web/${number}/bbbbbbbb`, 'bbbbbbbb'),
)
const next = spec({ version: 'bbbbbbbb', replicas: 2 })

describe('the replicas of a service', () => {
  test('begin all at once', () => {
    const { shown } = decide({ spec: spec({ replicas: 2 }) }, [])
    assert.deepEqual(shown, ['shop/web/1/aaaaaaaa wanted', 'shop/web/2/aaaaaaaa wanted'])
  })

  test('do not wait for their turn if they do not run anyway', () => {
    const { shown } = decide({ spec: next, turn: 0 }, [one, { ...two, status: 'exited' }])
    assert.deepEqual(shown, [
      'shop/web/1/aaaaaaaa leave',
      'shop/web/2/bbbbbbbb wanted',
      'shop/web/2/aaaaaaaa leave',
    ])
  })

  test('are updated one after the other, each beside the old one until it is ready', () => {
    const first = decide({ spec: next, turn: 1 }, [one, two], { ready: [one, two] })
    assert.deepEqual(first.shown, [
      'shop/web/1/bbbbbbbb wanted',
      'shop/web/1/aaaaaaaa leave',
      'shop/web/2/aaaaaaaa leave',
    ])
    assert.ok(newOne && newTwo)
    const second = decide({ spec: next, turn: 2 }, [one, two, newOne], {
      ready: [one, two, newOne],
    })
    assert.deepEqual(second.shown, [
      'shop/web/1/bbbbbbbb wanted',
      'shop/web/1/aaaaaaaa drain',
      'shop/web/2/bbbbbbbb wanted',
      'shop/web/2/aaaaaaaa leave',
    ])
    const all = [newOne, newTwo]
    assert.deepEqual(decide({ spec: next }, all, { ready: all }).shown, [
      'shop/web/1/bbbbbbbb wanted',
      'shop/web/2/bbbbbbbb wanted',
    ])
  })

  test('go when others have had time to notice', () => {
    assert.ok(newOne)
    const facts = { ready: [one, newOne], draining: new Map([[one.id, 0]]) }
    const service = { spec: { ...next, replicas: 1 } }
    const before = decide(service, [one, newOne], { ...facts, now: DRAIN_MS - 1 })
    assert.deepEqual([before.shown.length, before.wakeAt], [2, DRAIN_MS])
    const after = decide(service, [one, newOne], { ...facts, now: DRAIN_MS })
    assert.deepEqual(after.shown, ['shop/web/1/bbbbbbbb wanted'])
  })

  test('wait for their last connections, but not for ever', () => {
    const facts = { draining: new Map([[two.id, 0]]), isUsed: () => true }
    const count = (now: number) =>
      decide({ spec: spec() }, [one, two], { ...facts, now }).shown.length
    assert.deepEqual([count(9_999), count(10_000)], [2, 1])
  })

  test('do not come back when they were replaced once, though the next version fails', () => {
    assert.ok(newOne)
    const draining = new Map([[one.id, 0]])
    const third = { spec: spec({ version: 'cccccccc' }) }
    const { shown } = decide(third, [one, newOne], { ready: [one, newOne], draining })
    assert.deepEqual(shown, [
      'shop/web/1/cccccccc wanted',
      'shop/web/1/aaaaaaaa drain',
      'shop/web/1/bbbbbbbb leave',
    ])
  })

  test('with data are updated in their place, and others wait for their turn', () => {
    const old = [container('shop/web/1'), container('shop/web/2')]
    const service = { spec: { ...next, in_place: true }, turn: 1 }
    assert.deepEqual(decide(service, old, { ready: old }).shown, [
      'shop/web/1 wanted',
      'shop/web/2 leave',
    ])
  })

  test('that are too many go, the last first', () => {
    const { shown } = decide({ spec: spec() }, [one, two], { ready: [one, two] })
    assert.deepEqual(shown, ['shop/web/1/aaaaaaaa wanted', 'shop/web/2/aaaaaaaa drain'])
  })
})

describe('a service that ends', () => {
  test('goes at once, unless others still need it', () => {
    const left = (ends: 'now' | 'later') =>
      decide({ spec: spec({ replicas: 0 }), ends }, [one]).shown
    assert.deepEqual([left('later'), left('now')], [['shop/web/1/aaaaaaaa leave'], []])
  })
})
