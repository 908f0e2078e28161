import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { planRebalance } from '../../../src/scheduler/rebalance.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { joining } from '../../runtime/replicas/joining.ts'
import { job, replicaOn, serviceOn, startsOf } from '../job-fixtures.ts'
import type { Simulation } from '../simulation.ts'
import { crash, createCluster, deploy, hostOf, hostViewOn } from './fixtures.ts'
import { NO_SPACE } from './simulated-engine.ts'

const SETTLE_MS = 8_000
const EXPIRY_MS = 10 * 60_000 + SETTLE_MS
const NEXT = { version: 'bbbbbbbb' }

const fill = (sim: Simulation, ...ids: string[]): void => {
  for (const id of ids) sim.host(id).engine.isFull = true
}
const refusals = (sim: Simulation): number[] => sim.hosts.map(({ engine }) => engine.refusals)
const unfitHosts = (sim: Simulation): string[] => Object.keys(replicaOn(sim, 'h1', 'web').unfit)

/** `web` has left its first host, which could not start it again. */
const handedOver = () => {
  const sim = deploy({ web: spec() })
  const full = hostOf(sim, 'web')
  fill(sim, full.id)
  crash(full, 'web/1')
  sim.run(SETTLE_MS)
  return { sim, full }
}

describe('a host that cannot create a replica', () => {
  test('hands it to the next one, and explain says why', () => {
    const { sim, full } = handedOver()
    assert.notEqual(hostOf(sim, 'web'), full)
    const { why, unfit } = replicaOn(sim, 'h1', 'web')
    assert.match(why ?? '', new RegExp(`^${full.id} could not start it: its disk is full`))
    assert.deepEqual(unfit, { [full.id]: `could not start it: ${NO_SPACE}` })
  })

  test('keeps serving the old version until the update runs elsewhere, and nothing is rolled back', () => {
    const sim = deploy({ web: spec() })
    const full = hostOf(sim, 'web')
    fill(sim, full.id)
    sim.up('h1', { web: spec(NEXT) })
    sim.run(SETTLE_MS, () => {
      assert.notDeepEqual(sim.where('web'), [])
      assert.notEqual(serviceOn(sim, 'h1', 'web').state, 'failed')
    })
    const { state, version } = serviceOn(sim, 'h1', 'web')
    assert.deepEqual([state, version, full.containers.size], ['ready', NEXT.version, 0])
  })

  test('takes the services that share namespaces with it along', () => {
    for (const failing of ['vpn/1', 'app/1']) {
      const sim = deploy({ vpn: spec({ in_place: true }), app: joining('vpn', spec()) })
      const full = hostOf(sim, 'vpn')
      fill(sim, full.id)
      crash(full, failing)
      sim.run(SETTLE_MS)
      assert.notEqual(hostOf(sim, 'vpn'), full)
      assert.deepEqual(sim.where('app'), sim.where('vpn'))
    }
  })

  test('keeps a replica with data, whose update is rolled back', () => {
    const db = placed({ has_data: true, volumes: ['data'] })
    const sim = deploy({ db })
    fill(sim, 'h1')
    sim.up('h1', { db: { ...db, ...NEXT } })
    sim.run(SETTLE_MS)
    const { version, trouble } = serviceOn(sim, 'h1', 'db')
    assert.deepEqual([version, trouble?.reason, sim.where('db')], [db.version, NO_SPACE, ['h1']])
  })

  test('does not get the next run of a job that it has failed', () => {
    const sim = deploy({ migrate: job() })
    fill(sim, ...startsOf(sim, 'migrate'))
    for (const state of ['failed', 'succeeded']) {
      sim.up('h1', { migrate: job() })
      sim.run(SETTLE_MS)
      assert.equal(replicaOn(sim, 'h1', 'migrate').run?.state, state)
    }
  })
})

describe('a replica that no host can start', () => {
  test('tries each host once and comes to rest with the cause, until the next up', () => {
    const sim = createCluster()
    fill(sim, 'h1', 'h2', 'h3')
    sim.up('h1', { web: spec() })
    sim.run(SETTLE_MS)
    const { state, trouble } = serviceOn(sim, 'h1', 'web')
    assert.deepEqual([state, trouble?.reason], ['failed', NO_SPACE])
    sim.run(EXPIRY_MS)
    assert.deepEqual(refusals(sim), [1, 1, 1])
    const freed = sim.hosts.find(({ id }) => id !== replicaOn(sim, 'h1', 'web').host)!
    freed.engine.isFull = false
    sim.up('h1', { web: spec() })
    sim.run(SETTLE_MS)
    assert.deepEqual(sim.where('web'), [freed.id])
  })

  test('has its update rolled back, while the old version keeps running', () => {
    const sim = deploy({ web: spec() })
    fill(sim, 'h1', 'h2', 'h3')
    sim.up('h1', { web: spec(NEXT) })
    sim.run(SETTLE_MS, () => assert.equal(sim.where('web').length, 1))
    const { version, trouble } = serviceOn(sim, 'h1', 'web')
    assert.deepEqual([version, trouble?.reason], [spec().version, NO_SPACE])
  })

  test('stays on its first host if its program crashes', () => {
    const sim = deploy({ web: spec({ image: 'bad' }) })
    sim.run(60_000)
    assert.equal(startsOf(sim, 'web').length, 1)
  })
})

describe('a rejection', () => {
  test('expires', () => {
    const { sim, full } = handedOver()
    sim.run(EXPIRY_MS / 2)
    assert.deepEqual(unfitHosts(sim), [full.id])
    sim.run(EXPIRY_MS / 2)
    assert.deepEqual(unfitHosts(sim), [])
  })

  test('ends when space is freed', () => {
    const { sim, full } = handedOver()
    full.engine.diskWarnings = ['nearly full']
    sim.run(2_000)
    assert.deepEqual(unfitHosts(sim), [full.id])
    full.engine.diskWarnings = []
    sim.run(2_000)
    assert.deepEqual(unfitHosts(sim), [])
  })

  test('does not keep a replica from the only host that is left', () => {
    const { sim, full } = handedOver()
    full.engine.isFull = false
    for (const host of sim.hosts) if (host !== full) host.kill()
    sim.run(15_000)
    assert.equal(full.containers.size, 1)
  })
})

describe('a host that is low on disk space', () => {
  test('has a warning, and gets a replica only if no other host fits', () => {
    const sim = createCluster(2)
    sim.host('h2').engine.diskWarnings = ['nearly full']
    sim.run(2_000)
    sim.up('h1', { web: spec({ replicas: 2 }) })
    sim.run(SETTLE_MS)
    assert.deepEqual(hostViewOn(sim, 'h1', 'h2').warnings, ['nearly full'])
    assert.deepEqual(sim.where('web'), ['h1', 'h1'])
    assert.equal(replicaOn(sim, 'h1', 'web').why, 'the other hosts are low on disk space')
    assert.equal(planRebalance(sim.host('h1').view!).size, 0)
    sim.host('h1').kill()
    sim.run(15_000)
    assert.deepEqual(sim.where('web'), ['h2', 'h2'])
  })
})
