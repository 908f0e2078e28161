import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../src/scheduler/desired-state.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { planRebalance, rebalance } from '../../src/scheduler/rebalance.ts'
import { simulate } from '../../src/scheduler/simulate.ts'
import { forgetVolumes } from '../../src/scheduler/volumes/volume-edits.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const running = (services: Record<string, ServiceSpec>, hosts = 3): Simulation => {
  const sim = createSimulation(hosts)
  sim.up('h2', services)
  sim.run(5_000)
  return sim
}
const updateHost = (
  sim: Simulation,
  host: string,
  update: object,
  atEachTick?: () => void,
): void => {
  sim.on('h1', (table, view) => updateHostSpec(table, view, host, update))
  sim.run(5_000, atEachTick)
}
const blockedReasons = (sim: Simulation) =>
  toPlacementView(sim.host('h1').view!, 0).replicas.flatMap((replica) => replica.stuck ?? [])

const db = placed({ has_data: true, volumes: ['data'] })
const SSD = [{ key: 'node.labels.disk', is: true, value: 'ssd' }]

describe('replicas', () => {
  test('are spread over the hosts, and a global service runs on each', () => {
    const sim = running({ web: spec({ replicas: 6 }), agent: placed({ is_global: true }) })
    assert.deepEqual(sim.where('web'), ['h1', 'h1', 'h2', 'h2', 'h3', 'h3'])
    assert.deepEqual(sim.where('agent'), ['h1', 'h2', 'h3'])
  })

  test('wait for a host with the required label, and report why', () => {
    const sim = running({ web: placed({ constraints: SSD }, { replicas: 2 }) })
    assert.match(
      blockedReasons(sim)[0] ?? '',
      /^no host fits: .*h1 does not meet node.labels.disk == ssd/,
    )
    updateHost(sim, 'h3', { labels: { disk: 'ssd' } })
    assert.deepEqual(sim.where('web'), ['h3', 'h3'])
  })

  test('reserve no more than a host has', () => {
    for (const limit of [{ memory: 6e8 }, { cpus: 1.5 }, { most_per_host: 1 }]) {
      const sim = running({ web: placed(limit, { replicas: 4 }) })
      assert.deepEqual([sim.where('web'), blockedReasons(sim).length], [['h1', 'h2', 'h3'], 1])
    }
  })

  test('stay on the host that has their paths, or can run their image', () => {
    for (const bound of [{ of_home: ['path /conf'] }, { arch: 'arm64' }]) {
      assert.deepEqual(running({ web: placed(bound, { replicas: 2 }) }).where('web'), ['h2', 'h2'])
    }
  })

  test('report why they are pinned to a host', () => {
    const sim = running({ dns: placed({ of_home: ['UDP port'] }) })
    assert.equal(
      toPlacementView(sim.host('h1').view!, 0).replicas[0]?.unfit['h1'],
      'is ruled out: the service is pinned to h2 because it publishes a UDP port',
    )
  })

  test('leave a drained host and return on rebalance, without downtime', () => {
    const sim = running({ web: spec({ replicas: 3 }), db })
    const assertNoDowntime = () => assert.equal(sim.where('web').length >= 3, true)
    updateHost(sim, 'h2', { drained: true }, assertNoDowntime)
    assert.deepEqual(blockedReasons(sim), ['stays with its data, though h2 is drained'])
    const { replicas } = toPlacementView(sim.host('h1').view!, 0)
    assert.deepEqual(
      replicas.flatMap(({ stuck_code }) => stuck_code ?? []),
      ['held-by-data'],
    )
    updateHost(sim, 'h2', { drained: false })
    assert.equal(sim.where('web').includes('h2'), false)
    sim.starts.length = 0
    sim.on('h3', rebalance)
    sim.run(5_000, assertNoDowntime)
    assert.deepEqual([sim.where('web'), sim.starts.length], [['h1', 'h2', 'h3'], 1])
  })

  test('are taken from the fullest host by rebalance, so that one move is enough', () => {
    const sim = createSimulation(3)
    sim.run(5_000)
    updateHost(sim, 'h3', { drained: true })
    sim.up('h2', { web: spec({ replicas: 4 }) })
    sim.run(5_000)
    const [full = ''] = ['h1', 'h2'].filter((host) => !sim.where('web/4').includes(host))
    sim.up(full, { db, cache: db })
    sim.run(5_000)
    updateHost(sim, 'h3', { drained: false })
    assert.equal(planRebalance(sim.host('h1').view!).size, 1)
  })

  test('go where what-if predicted', () => {
    const sim = running({ web: spec({ replicas: 4 }) }, 4)
    const { replicas } = toPlacementView(simulate(sim.host('h1').view!, { dead: ['h3'] }), 0)
    sim.host('h3').kill()
    sim.run(15_000)
    for (const { number, host } of replicas) assert.deepEqual(sim.where(`web/${number}`), [host])
  })

  test('of a finished job do not run again when their host dies', () => {
    const sim = running({ migrate: spec({ image: 'job' }) })
    sim.host(sim.where('migrate')[0] ?? '').kill()
    sim.run(40_000)
    assert.equal(sim.starts.length, 1)
  })

  test('of a job run once per version, through a partition and a drain', () => {
    const job = (version: string) => ({ job: placed({ is_once: true }, { image: 'job', version }) })
    const sim = running(job('aaaaaaaa'))
    const side = sim.where('job')
    sim.partition({ side })
    sim.run(15_000)
    sim.partition({ side: [] })
    sim.run(5_000)
    updateHost(sim, `${side}`, { drained: true })
    sim.up('h1', job('bbbbbbbb'))
    sim.run(5_000)
    assert.equal(sim.starts.length, 2)
  })

  test('with on_cut: majority move to the larger side, and never run twice', () => {
    const sim = running({ cron: placed({ is_once: true }) })
    const side = sim.where('cron')
    const assertAtMostOne = () => assert.equal(sim.where('cron').length <= 1, true)
    sim.partition({ side })
    sim.run(45_000, assertAtMostOne)
    const after = sim.where('cron')
    assert.deepEqual([after.length, after[0] === side[0]], [1, false])
    sim.partition({ side: [] })
    sim.run(10_000, assertAtMostOne)
    assert.deepEqual(sim.where('cron'), after)
  })

  test('with on_cut: majority keep running when a partition leaves two equal halves', () => {
    const sim = running({ cron: placed({ is_once: true }) }, 2)
    sim.partition({ side: ['h1'] })
    sim.run(60_000)
    assert.deepEqual([sim.where('cron').length, sim.starts.length], [1, 1])
  })
})

describe('a volume', () => {
  test('is created where up is run, and found again after down and up on other hosts', () => {
    const sim = running({ db })
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    sim.run(3_000)
    assert.deepEqual(sim.where('db'), [])
    sim.up('h3', { db })
    sim.run(5_000)
    assert.deepEqual(sim.starts, ['shop/db/1 h2', 'shop/db/1 h2'])
  })

  test('keeps all services that use it on one host', () => {
    const onH3 = [{ key: 'node.hostname', is: true, value: 'h3' }]
    const sim = running({ backup: db, db: placed({ ...db.placement, constraints: onH3 }) })
    assert.deepEqual([sim.where('backup'), sim.where('db')], [['h3'], ['h3']])
  })

  test('is not confused with an older one of the same name, nor a path with that of another host', () => {
    const folder = placed({ has_data: true, has_folder: true, of_home: ['path /files'] })
    const sim = running({ db, folder })
    sim.host('h3').data.add('data')
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    sim.run(3_000)
    sim.up('h3', { db, folder })
    sim.run(5_000)
    assert.deepEqual([sim.where('db'), sim.where('folder')], [['h2'], []])
    assert.match(`${blockedReasons(sim)}`, /^its data is on h2, but/)
  })

  test('cannot be added to replicas on other hosts', () => {
    const sim = running({ db, web: spec({ replicas: 3 }) })
    assert.throws(
      () => sim.up('h2', { web: { ...db, replicas: 3 } }),
      /does not have the volume data; undo that change; or to place it from scratch/,
    )
  })

  test('that was forgotten with its host is not used again when the host returns', () => {
    const sim = running({ db })
    sim.partition({ side: ['h2'] })
    sim.run(15_000)
    updateHost(sim, 'h2', { forget: true })
    sim.on('h1', (table, view) => forgetVolumes(table, view, ({ host }) => host === 'h2'))
    sim.run(5_000)
    sim.partition({ side: [] })
    sim.run(5_000)
    assert.match(`${sim.where('db')}`, /^h[13]$/)
  })

  test('of a global service is forgotten with its host', () => {
    const sim = running({ db: placed({ ...db.placement, is_global: true }) })
    sim.host('h2').kill()
    sim.run(60_000)
    updateHost(sim, 'h2', { forget: true })
    const { volumes } = sim.host('h1').view!.state
    assert.deepEqual([...volumes.values()].map(({ host }) => host).sort(), ['h1', 'h3'])
  })

  test('is waited for until it is forgotten, and not only its host', () => {
    const sim = running({ db })
    assert.throws(() => updateHost(sim, 'h2', { forget: true }), /h2 is up/)
    sim.host('h2').kill()
    sim.run(60_000)
    assert.deepEqual(
      [sim.where('db'), blockedReasons(sim)],
      [[], ['waits for h2, which has its data']],
    )
    updateHost(sim, 'h2', { forget: true })
    sim.run(10_000)
    assert.deepEqual(sim.where('db'), [])
    sim.on('h1', (table, view) => forgetVolumes(table, view, () => true))
    sim.run(5_000)
    assert.equal(sim.where('db').length, 1)
  })
})

test('a service whose volume was removed may start with a bind mount on another host', () => {
  const sim = createSimulation(2)
  sim.up('h2', { db: placed({ has_data: true, volumes: ['data'] }) })
  sim.run(5_000)
  sim.on('h2', (table, view) => deleteServices(table, view, 'shop'))
  sim.host('h2').data.clear()
  sim.run(5_000)
  sim.up('h1', { db: placed({ has_data: true, has_folder: true, of_home: ['path /srv/data'] }) })
  sim.run(5_000)
  assert.deepEqual(sim.where('db'), ['h1'])
})
