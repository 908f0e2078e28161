import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  listUndecided,
  listUninstalled,
  listUnprotected,
  listUnready,
  type PendingStep,
} from '../../../src/operations/hosts/lost/await-recovery.ts'
import {
  describeEffect,
  describeRemoval,
  toRemovalJson,
} from '../../../src/operations/hosts/lost/describe-removal.ts'
import { findLostHost } from '../../../src/operations/hosts/lost/forget-host.ts'
import { findWorsening, planRemoval } from '../../../src/operations/hosts/lost/plan-removal.ts'
import { UPGRADE_LABEL } from '../../../src/spec/versions/upgrade-grace.ts'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import {
  GONE,
  hinting,
  hostsWith,
  LEFT,
  placementWith,
  replica,
  transfer,
  volume,
} from './placements.ts'

const afterLoss = (parts: object = {}, custody: object = {}) =>
  placementWith({ self: 'h2', hosts: hostsWith(GONE, {}, GONE), ...parts }, custody)

const planOf = (placement: PlacementView, promotes = true) => {
  const lost = placement.hosts[0]!
  const effects = planRemoval({ placement, services: [] }, lost, promotes)
  return { placement, lost, effects, promotions: [] }
}

const effectsOf = (...args: Parameters<typeof afterLoss>): string[] =>
  planOf(afterLoss(...args)).effects.map(({ type, services, data }) =>
    `${type} ${services} ${data}`.trim(),
  )

describe('the host that host rm means', () => {
  const find = (name: string, ...hosts: object[]) =>
    findLostHost(placementWith({ hosts: hostsWith(...hosts) }), name, 'serfnode').id
  const name = 'db'

  test('is the absent one of that name or id, and among several the one that has left', () => {
    assert.equal(find('db', { name }, { name, ...GONE }, GONE), 'h2')
    assert.equal(find('db', { name, ...GONE }, { name, ...LEFT }), 'h2')
    assert.equal(find('h2', { name, ...GONE }, { name, ...GONE }), 'h2')
    assert.throws(() => find('db', { name, ...GONE }, { name, ...GONE }), /use an id: h1, h2/)
    assert.throws(() => find('h9', GONE), /there is no host h9; there are: h1/)
  })

  test('may have left during an upgrade', () => {
    const labels = { [UPGRADE_LABEL]: new Date(Date.now() + 200_000).toISOString() }
    assert.equal(find('h1', { ...LEFT, labels }), 'h1')
  })

  test('may be removed already, and then the complete copies of removed hosts are named', () => {
    const hintFor = (copies: object[], hint: RegExp) =>
      assert.throws(() => findLostHost(afterLoss({}, { copies }), 'h9', 'serfnode'), hinting(hint))
    const others = [transfer(), transfer({ from: 'h9', lacks: 'logs' })]
    hintFor(others, /see what runs: serfnode ps$/)
    hintFor([...others, transfer({ from: 'h9', services: ['shop/web'] })], /promote shop\/web$/)
  })
})

describe('the plan of host rm', () => {
  const volumes = [volume('data')]

  test('promotes only a complete copy of that host, on another host', () => {
    assert.deepEqual(effectsOf({ volumes }, { copies: [transfer()] }), ['promote shop/db data'])
    for (const changes of [{ from: 'h3' }, { to: 'h1' }, { lacks: 'logs' }])
      assert.deepEqual(effectsOf({ volumes }, { copies: [transfer(changes)] }), [
        'wait shop/db data',
      ])
  })

  test('names the owner of a copy whose project is down', () => {
    const other = volume('logs', { service: 'web', host: 'h2' })
    const copies = [transfer({ services: [] })]
    assert.deepEqual(effectsOf({ volumes: [other, ...volumes] }, { copies }), ['wait shop/db data'])
  })

  test('returns data only to a live host from which it had not arrived yet', () => {
    const arrival = { from: 'h2', to: 'h1' }
    const effectsWith = (changes: object) =>
      effectsOf({ volumes }, { handovers: [transfer({ ...arrival, ...changes })] })
    assert.deepEqual(effectsWith({}), ['return shop/db data'])
    for (const changes of [{ installed: true }, { to: 'h3' }, { from: 'h3' }])
      assert.deepEqual(effectsWith(changes), ['wait shop/db data'])
  })

  test('names each volume that goes, also one that was lost before and has no successor', () => {
    const all = [
      volume('lost', { state: 'lost' }),
      volume('restored', { state: 'lost' }),
      volume('restored', { host: 'h2' }),
      volume('cache', { service: 'agent' }),
    ]
    assert.deepEqual(effectsOf({ volumes: all, replicas: [replica('agent', { only: 'h1' })] }), [
      'lose-volume shop/agent cache',
      'wait shop/db lost',
    ])
  })

  test('assumes data in each replica of a host that is too old to report volumes', () => {
    const hosts = hostsWith({ ...GONE, capabilities: [] }, {})
    const replicas = [
      replica('db'),
      replica('agent', { only: 'h1' }),
      replica('web', { host: 'h2' }),
    ]
    const elsewhere = [volume('logs', { host: 'h2' })]
    assert.deepEqual(effectsOf({ hosts, replicas, volumes: elsewhere }), ['empty shop/db'])
    assert.deepEqual(effectsOf({ hosts, replicas, volumes }), ['wait shop/db data'])
    assert.deepEqual(effectsOf({ replicas }), [])
  })

  test('names the services that fit only that host', () => {
    const unfit = { h2: 'lacks a label' }
    const replicas = [
      replica('held', { unfit }),
      replica('waiting', { unfit, host: undefined }),
      replica('hopeless', { unfit: { ...unfit, h1: 'too' }, host: undefined }),
      replica('elsewhere', { unfit, host: 'h3' }),
      replica('agent', { unfit, only: 'h1' }),
    ]
    assert.deepEqual(effectsOf({ replicas }), ['pinned shop/held', 'pinned shop/waiting'])
  })

  test('says whether a lost standby copy can come back on another host', () => {
    const standbys = [transfer({ from: 'h2', to: 'h1' }), transfer({ from: 'h2', to: 'h3' })]
    const textsWith = (...protections: object[]) => {
      const plan = planOf(afterLoss({}, { standbys, protections }))
      return plan.effects
        .map((each) => describeEffect(each, plan, { serfnode: '', clock: 0 }))
        .join('\n')
    }
    assert.match(textsWith({ volume: 'data', host: 'h1' }), /^.* only on a host called h1.*$/)
    assert.match(
      textsWith({ volume: 'data' }, { volume: 'logs', host: 'h1' }),
      /another host fits$/,
    )
  })

  test('needs a new consent for a new loss, but not for a returned volume or a lost standby', () => {
    const effects = ['return', 'standby', 'empty'].map((type) => ({ type, services: [], data: [] }))
    assert.equal(findWorsening([], effects as never), effects[2])
  })
})

describe('the text of host rm', () => {
  const say = (placement: PlacementView, replacement?: string, promotes = true) =>
    describeRemoval(planOf(placement, promotes), { serfnode: 's', clock: 0, replacement }).join(
      '\n',
    )
  const [volumes, copies] = [[volume('data')], [transfer()]]

  test('for a host without data advises only to wait, unless it has left', () => {
    assert.equal(
      say(afterLoss()),
      'removing h1 means:\n  no service waits for its data\n  if h1 is only rebooting or cut off, wait for it instead: that loses nothing',
    )
    const hosts = hostsWith({ ...LEFT, labels: { disk: 'ssd' } })
    assert.match(
      say(afterLoss({ hosts }), 'new'),
      /new takes its place, with the labels disk=ssd\n.*data$/,
    )
    assert.match(say(afterLoss(), 'new'), /new takes its place\n/)
    const standbys = [transfer({ failover: true, copy: {} })]
    assert.match(say(afterLoss({}, { standbys })), /if it is back before the failover$/)
  })

  test('advises a backup only for data without a copy', () => {
    const lost = say(afterLoss({ volumes }))
    assert.match(
      lost,
      /no copy of data, and will wait.*s volume forget data\n.*gives up.*\n.*backup restore.*volume import/,
    )
    const unused = say(afterLoss({ volumes: [volume('data', { state: 'unused' })] }))
    assert.match(unused, /volume import.*\n {2}if h1/)
    const promoted = say(afterLoss({ volumes }, { copies }))
    assert.doesNotMatch(promoted, /volume import|majority|no service waits/)
    assert.match(say(afterLoss({}, { copies }), undefined, false), /will wait \(.*\n {2}if h1/)
    const held = afterLoss({}, { copies: [transfer({ from: 'h2', to: 'h1' })] })
    assert.match(say(held), /gives up these volumes on h1: data.standby.*\n {2}if h1/)
  })

  test('words each effect for its case', () => {
    const effects = [
      { type: 'pinned', services: ['shop/db'] },
      { type: 'start', services: ['shop/web'] },
    ]
    const word = (effect: object, replacement?: string) =>
      describeEffect(
        { services: ['shop/db'], data: [], ...effect } as never,
        { ...planOf(afterLoss()), effects } as never,
        { serfnode: 's', clock: 0, replacement },
      )
    const copy = transfer()
    assert.match(word({ type: 'empty' }), /empty volumes, once a host fits$/)
    assert.match(word({ type: 'empty', services: ['shop/web'] }), /empty volumes$/)
    assert.match(word({ type: 'pinned' }, 'new'), /unless the new host fits it/)
    assert.match(word({ type: 'promote', copy, afterRemoval: true }), /h1 is removed first/)
    assert.match(word({ type: 'promote', copy, afterRemoval: true }, 'new'), /h1 is replaced first/)
    const json = toRemovalJson(planOf(afterLoss({ volumes })), { serfnode: 's', clock: 0 })
    assert.doesNotMatch(JSON.stringify(json), /"copy"/)
  })
})

describe('the waits of host rm', () => {
  const summarize = (steps: PendingStep[]) =>
    steps.map(({ subject, patienceMs }) => `${subject} ${patienceMs / 1000}`)

  test('begin with one for a host that has only just gone silent', () => {
    const view = placementWith({ hosts: hostsWith({ state: 'missing' }, GONE) })
    assert.deepEqual(summarize(listUndecided(view, 'h1')), ['an answer from h1 60'])
    assert.deepEqual(listUndecided(view, 'h2'), [])
  })

  test('cover each promotion until it is installed, unless it has failed or its host is away', () => {
    const list = (changes: object, ids = [transfer().id]) =>
      summarize(listUninstalled(afterLoss({}, { handovers: [transfer(changes)] }), 'h1', ids))
    assert.deepEqual(list({}), ['data on h2 600'])
    assert.deepEqual(list({ error: 'no space' }), ['data on h2 0'])
    assert.deepEqual(list({ to: 'h3' }), ['data on h3 0'])
    assert.deepEqual(list({ installed: true }, ['other']), ['the promotion 60'])
    for (const changes of [{ installed: true }, { from: 'h3' }, { to: 'h1' }, { to: 'removed' }])
      assert.deepEqual(list(changes), [])
  })

  const unready = (before: object[], after: object, effects: object[] = []) =>
    summarize(
      listUnready(afterLoss({ replicas: [replica('db', { ready: false, ...after })] }), {
        ...planOf(afterLoss({ replicas: before })),
        effects: effects as never,
      }),
    )

  test('cover the projects that had data or a replica on that host, or none yet', () => {
    const isAwaited = (before: object[], effects?: object[]) =>
      unready(before, {}, effects).length > 0
    const elsewhere = { host: 'h2' }
    for (const changes of [{}, { host: undefined }, { ...elsewhere, moving: true }])
      assert.ok(isAwaited([replica('web', changes)]))
    assert.ok(isAwaited([], [{ services: ['shop/web'] }]))
    const others = [replica('web', elsewhere), replica('web', { project: 'blog' })]
    assert.ok(!isAwaited(others, [{ services: ['blog/web'] }]))
  })

  test('leave out what is not meant to run, and are short for what will not start', () => {
    const list = (changes: object) =>
      `${unready([replica('db')], changes)}`.replace('shop/db.1 ', '')
    const inState = (state: string, more = {}) => list({ status: { state, warnings: [], ...more } })
    assert.deepEqual([{ ready: true }, { run: {} }, { only: 'h3' }].map(list), ['', '', ''])
    assert.deepEqual([{}, { stuck: 'no host' }].map(list), ['600', '5'])
    assert.deepEqual(
      ['stopped', 'done', 'failed', 'paused', 'waiting', 'backoff'].map((state) => inState(state)),
      ['', '', '5', '5', '60', '60'],
    )
    assert.equal(inState('running', { crash_loop: true }), '60')
    assert.equal(inState('running', { health: { status: 'unhealthy' } }), '60')
  })

  test('cover a new standby copy of each volume that serves and asks for one', () => {
    const list = (standbys: object[], parts = {}, name = 'data', asks = 'data') => {
      const base = { volumes: [volume('data', { host: 'h2' })], replicas: [replica('db')] }
      const hosts = hostsWith({}, {}, GONE)
      const view = placementWith(
        { ...base, hosts, ...parts },
        { standbys, protections: [{ volume: asks }] },
      )
      return listUnprotected(view, [name]).map(({ patienceMs }) => patienceMs / 1000)
    }
    const series = (changes: object = {}) =>
      transfer({ from: 'h2', to: 'h1', copy: {}, ...changes })
    assert.deepEqual(list([series()]), [])
    assert.deepEqual(list([series({ copy: undefined })]), [600])
    for (const changes of [{ to: 'h3' }, { from: 'h1' }, { volumes: ['logs'] }])
      assert.deepEqual(list([series(changes)]), [60])
    assert.deepEqual(list([series({ copy: undefined, error: 'no space' })]), [60])
    assert.deepEqual(list([], { replicas: [replica('db', { ready: false })] }), [])
    assert.deepEqual([list([], {}, 'logs'), list([], {}, 'data', 'logs')], [[], []])
  })
})
