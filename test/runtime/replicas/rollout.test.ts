import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import type { ServiceAssignment } from '../../../src/runtime/replicas/assignments.ts'
import {
  dependsOnConnections,
  describeUnconfirmedDrains,
} from '../../../src/runtime/replicas/drain.ts'
import {
  planRollout,
  type RolloutInput,
  withReplaceTimeout,
} from '../../../src/runtime/replicas/rollout.ts'
import { MOUNT_LABEL } from '../../../src/spec/service/replicated-volumes.ts'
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
      awaitedRouters: () => [],
      hasConnections: () => false,
      ...input,
      isReady: (candidate) => ready.includes(candidate),
    },
  )
  const summary = plan.replicas.map(({ id, intent }) => `${id} ${intent}`)
  return { ...plan, summary }
}

const dropped = ({ id, taskId }: ObservedContainer) =>
  new Map([[id, { id, taskId, since: 0, droppedAt: 0 }]])

const [one, two] = [container('shop/web/1/aaaaaaaa'), container('shop/web/2/aaaaaaaa')]
const [newOne, newTwo] = ['1', '2'].map((number) =>
  container(`shop/web/${number}/bbbbbbbb`, 'bbbbbbbb'),
)
const next = spec({ version: 'bbbbbbbb', replicas: 2 })

describe('the replicas of a service', () => {
  test('drain when they are no longer assigned, unless their stop is urgent', () => {
    const { summary } = decide({ spec: spec({ replicas: 0 }) }, [{ ...one, isUrgent: true }, two])
    assert.deepEqual(summary, ['shop/web/2/aaaaaaaa drain'])
  })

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
    const input = { ready: [one, newOne], draining: dropped(one) }
    const service = { spec: { ...next, replicas: 1 } }
    const before = decide(service, [one, newOne], { ...input, now: DRAIN_MS - 1 })
    assert.deepEqual([before.summary.length, before.wakeAt], [2, DRAIN_MS])
    const after = decide(service, [one, newOne], { ...input, now: DRAIN_MS })
    assert.deepEqual(after.summary, ['shop/web/1/bbbbbbbb run'])
  })

  test('wait for their last connections, but not indefinitely', () => {
    const input = { draining: dropped(two), hasConnections: () => true }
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
    const draining = dropped(one)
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

describe('a replica that a router has not dropped', () => {
  const late = { awaitedRouters: () => ['h2'] }
  const first = decide({ spec: spec() }, [one, two], late)
  const after = (
    { draining }: typeof first,
    now: number,
    input: Parameters<typeof decide>[2] = {},
  ) => decide({ spec: spec() }, [one, two], { draining, now, ...input })
  const runs = ({ summary }: typeof first) => summary.includes('shop/web/2/aaaaaaaa drain')

  test('runs on, and gets its drain time and the wait for connections after the confirmation', () => {
    const waiting = after(first, 20_000, late)
    assert.equal(dependsOnConnections(waiting, { drainMs: DRAIN_MS, now: 21_000 }), false)
    const confirmed = after(waiting, 25_000)
    assert.deepEqual(
      [25_999, 26_000].map((now) => runs(after(confirmed, now))),
      [true, false],
    )
    const busy = { hasConnections: () => true }
    assert.deepEqual(
      [34_999, 35_000].map((now) => runs(after(confirmed, now, busy))),
      [true, false],
    )
    assert.deepEqual(describeUnconfirmedDrains(waiting, confirmed), [])
  })

  test('is reported after 3 s and given up after 30 s, with the host in the log once', () => {
    const slow = after(first, first.wakeAt, late)
    assert.deepEqual(
      [first, slow].map(({ replicas, wakeAt }) => [replicas[1]?.drain?.isSlow, wakeAt]),
      [
        [undefined, 3_000],
        [true, 30_000],
      ],
    )
    const expired = after(slow, 30_000, late)
    assert.match(describeUnconfirmedDrains(slow, expired).join(), /^h2 did not confirm within 30 s/)
    const ended = after(expired, 31_000, late)
    assert.deepEqual([runs(ended), describeUnconfirmedDrains(expired, ended)], [false, []])
  })

  test('stops at once for a deletion, a volume move or a lost quorum, even while it drains', () => {
    const once = spec({ placement: { ...spec().placement, is_once: true } })
    for (const change of [{ deletion: 'now' }, { stopsAtOnce: true }, { spec: once }] as const) {
      const input = { ...late, draining: first.draining }
      assert.equal(runs(decide({ spec: spec(), ...change }, [one, two], input)), false)
    }
  })

  test('needs new confirmations if it has served again in between', () => {
    const back = decide({ spec: spec({ replicas: 2 }) }, [one, two], { draining: first.draining })
    assert.notEqual(after(back, 5, late).replicas[1]?.drain?.id, first.replicas[1]?.drain?.id)
  })
})

describe('a version that is deployed again right after its update', () => {
  const both = [one, newOne!]
  const redeploy = (now: number) => {
    const input = { ready: both, draining: dropped(one), now }
    const { draining } = decide({ spec: { ...next, replicas: 1 } }, both, input)
    return decide({ spec: spec() }, both, { ...input, draining })
  }

  test('takes its container back while that drains', () => {
    assert.deepEqual(redeploy(1).summary, ['shop/web/1/aaaaaaaa run', 'shop/web/1/bbbbbbbb drain'])
  })

  test('starts afresh once its stopping container is gone, while the other version serves', () => {
    const stopping = redeploy(DRAIN_MS)
    assert.deepEqual(stopping.summary, ['shop/web/1/bbbbbbbb keep'])
    const gone = decide({ spec: spec() }, [newOne!], { draining: stopping.draining, now: 2_000 })
    assert.deepEqual([gone.summary, gone.wakeAt], [stopping.summary, 2_000])
    assert.deepEqual(decide({ spec: spec() }, [newOne!], { draining: gone.draining }).summary, [
      'shop/web/1/aaaaaaaa run',
      'shop/web/1/bbbbbbbb keep',
    ])
  })
})

describe('a service that is deleted', () => {
  test('is removed at once, unless other services still need it', () => {
    const remaining = (deletion: 'now' | 'later') =>
      decide({ spec: spec({ replicas: 0 }), deletion }, [one]).summary
    assert.deepEqual([remaining('later'), remaining('now')], [['shop/web/1/aaaaaaaa keep'], []])
  })
})

test('the mount of a replicated volume stays on a drained host until its users have ended', () => {
  const base = spec({
    container: { Labels: { [MOUNT_LABEL]: 'shop_files' } } as never,
    in_place: true,
  })
  const mount = { ...base, replicas: 0, placement: { ...base.placement, is_global: true } }
  const own = container('shop/web/1', mount.version, { id: 'mount' })
  const user = container('shop/app/1', mount.version, {
    id: 'user',
    labels: { [LABEL.joins]: 'mount' },
  })
  const isKept = (assignment: Parameters<typeof decide>[0], other: ObservedContainer) =>
    decide(assignment, [own, other]).summary.includes('shop/web/1 keep')
  assert.equal(isKept({ spec: mount }, user), true)
  assert.equal(isKept({ spec: mount }, { ...user, status: 'exited' }), false)
  assert.equal(isKept({ spec: mount }, { ...user, labels: {} }), false)
  assert.equal(isKept({ spec: mount, deletion: 'now' }, user), false)
})
