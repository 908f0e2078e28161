import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatAdvice } from '../../src/lib/steps.ts'
import { createDependencyChecker } from '../../src/scheduler/dependencies.ts'
import { deleteServices } from '../../src/scheduler/desired-state.ts'
import { placeOneOff } from '../../src/scheduler/place-one-off.ts'
import type { VolumeRecord } from '../../src/scheduler/state.ts'
import { acceptRestoredVolumes, forgetVolumes } from '../../src/scheduler/volumes/volume-edits.ts'
import { createVolumeTracker } from '../../src/scheduler/volumes/volume-records.ts'
import { formatStuck } from '../../src/views/text/replica-labels.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { deployed, job, needing, replicaOn, serviceOn } from './job-fixtures.ts'
import type { SimulatedHost } from './simulated-host.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const db = placed({ has_data: true, volumes: ['data'] })
const IS_GONE = /^volume data is gone from h2; restore .* serfnode volume forget data$/

/** The volume is on h2, although the service's home is h1. */
const withData = (hosts = 3, seed = 1): Simulation => {
  const sim = createSimulation(hosts, seed)
  changeData(sim.host('h2'), (data) => data.add('data'))
  sim.run(2_000)
  sim.up('h1', { db })
  sim.run(5_000)
  return sim
}
const changeData = (host: SimulatedHost, change: (data: Set<string>) => unknown): void => {
  change(host.data)
  host.wakeAt = 0
}
const prune = (host: SimulatedHost): void => {
  host.containers.clear()
  changeData(host, (data) => data.clear())
}
const wipe = (host: SimulatedHost): void => {
  prune(host)
  host.boot([])
}
const down = (sim: Simulation, host = 'h1'): void => {
  sim.on(host, (table, view) => deleteServices(table, view, 'shop'))
  sim.run(3_000)
}
const up = (sim: Simulation, host = 'h1'): void => {
  sim.on(host, (table, view) => acceptRestoredVolumes(table, view, 'shop'))
  sim.up(host, { db })
  sim.run(5_000)
}
const hostsWithData = (sim: Simulation): string[] =>
  sim.hosts.flatMap(({ id, data }) => (data.has('data') ? id : []))

describe('a volume that is gone', () => {
  for (const [how, lose] of Object.entries({ pruned: prune, 'on a wiped host': wipe })) {
    test(`is replaced only with consent: ${how}`, () => {
      const sim = withData()
      lose(sim.host('h2'))
      sim.run(30_000)
      up(sim)
      assert.deepEqual(hostsWithData(sim), [])
      assert.match(`${formatStuck(replicaOn(sim, 'h3', 'db'))}`, IS_GONE)
      const { reason = '', steps } = serviceOn(sim, 'h1', 'db').trouble ?? {}
      assert.match(formatAdvice({ text: reason, steps }), IS_GONE)
      sim.on('h3', (table, view) => forgetVolumes(table, view, () => true))
      sim.run(5_000)
      assert.deepEqual(sim.where('db'), ['h2'])
    })
  }

  test('keeps a job from running, although the database has started before', () => {
    const { needs } = needing('db', 'service_started')
    const view = deployed({ db, migrate: job('job', { needs }) }, 1).host('h1').view!
    const [database, migration] = view.slots
    const slots = [{ ...database!, lacksVolume: true }, migration!]
    const unmet = createDependencyChecker({ ...view, slots }).unmet(migration!)
    assert.deepEqual(
      unmet.map(({ obstacle }) => obstacle),
      ['lacks-volume'],
    )
  })

  test('is noticed on a single host, also if it went while the host was off', () => {
    const sim = deployed({ db }, 1)
    sim.host('h1').kill()
    prune(sim.host('h1'))
    sim.host('h1').boot()
    sim.run(5_000)
    assert.deepEqual(hostsWithData(sim), [])
  })

  test('is used again once it is restored and up is run, and not before', () => {
    const sim = withData()
    prune(sim.host('h2'))
    sim.run(1_000)
    changeData(sim.host('h2'), (data) => data.add('data'))
    sim.run(5_000)
    assert.deepEqual(sim.where('db'), [])
    assert.match(`${formatStuck(replicaOn(sim, 'h1', 'db'))}`, /is back; .* serfnode up$/)
    up(sim)
    assert.deepEqual(sim.where('db'), ['h2'])
  })

  test('is not created by another service, a job or a one-off container', () => {
    const sim = withData()
    prune(sim.host('h2'))
    sim.run(1_000)
    const web = needing('db', 'service_healthy')
    sim.up('h1', { backup: db, seed: job('job', { placement: db.placement }), web })
    sim.run(5_000)
    assert.deepEqual(hostsWithData(sim), [])
    assert.match(`${serviceOn(sim, 'h1', 'web').trouble?.reason}`, /db waits for a volume/)
    const request = { serviceKey: 'shop/db', spec: db, usesLocalPath: false }
    assert.throws(() => placeOneOff(sim.host('h1').view!, request), /volume data is gone from h2/)
  })

  test('names the earlier host, if its machine has joined again with a new id', () => {
    const sim = withData()
    sim.host('h2').kill()
    Object.assign(sim.host('h3'), { name: 'h2', wakeAt: 0 })
    sim.run(15_000)
    assert.match(
      `${formatStuck(replicaOn(sim, 'h1', 'db'))}`,
      /^volume data was on h2, which has joined again/,
    )
  })
})

describe('after down', () => {
  test('a volume that is removed is replaced by an empty one', () => {
    const sim = withData()
    down(sim)
    prune(sim.host('h2'))
    up(sim)
    assert.equal(sim.where('db').length, 1)
  })

  test('a volume that went with a wiped host, or was gone before, is still missed', () => {
    for (const isWiped of [true, false]) {
      const sim = withData()
      if (!isWiped) prune(sim.host('h2'))
      sim.run(1_000)
      down(sim)
      if (isWiped) wipe(sim.host('h2'))
      sim.run(10_000)
      changeData(sim.host('h3'), (data) => data.add('data'))
      up(sim)
      assert.deepEqual(sim.where('db'), [])
      assert.match(`${formatStuck(replicaOn(sim, 'h1', 'db'))}`, IS_GONE)
    }
  })

  test('a volume can be moved to another host', () => {
    const sim = withData()
    down(sim)
    changeData(sim.host('h3'), (data) => data.add('data'))
    prune(sim.host('h2'))
    sim.run(1_000)
    up(sim, 'h3')
    assert.deepEqual(sim.where('db'), ['h3'])
  })
})

describe('the record of an anonymous volume', () => {
  const anonymous = { number: 1, target: '/data', byImage: true }
  const record: VolumeRecord = {
    host: 'h1',
    name: 'old',
    service: 'shop/db',
    state: 'used',
    anonymous,
  }
  const view = deployed({ db: placed({ has_data: true }), seed: job() }, 1).host('h1').view!
  const track = (
    records: VolumeRecord[],
    names: string[],
    mounted: Record<string, string> = {},
  ) => {
    const volumes = new Map(records.map((each) => [`h1/${each.name}`, each]))
    const mounts = Object.entries(mounted).map(([replicaKey, name]) => ({
      name,
      replicaKey,
      anonymous,
    }))
    const state = { ...view.state, volumes }
    const changes = createVolumeTracker(state, 'h1')(
      { ...view, state },
      { names: new Set(names), mounts },
      new Map(Object.keys(mounted).map((key) => [key, { isRunning: true }])),
    )
    return [...changes].map(([key, each]) => `${key} ${each?.state}`)
  }

  test('is lost with the volume, and not with the container', () => {
    assert.deepEqual([track([record], ['old']), track([record], [])], [[], ['h1/old lost']])
  })

  test('ends when the replica has another volume', () => {
    const changes = track([record], ['old', 'new'], { 'shop/db/1': 'new' })
    assert.deepEqual(changes, ['h1/old undefined', 'h1/new used'])
  })

  test('is not kept for a job', () => {
    assert.deepEqual(track([], ['new'], { 'shop/seed/1': 'new' }), [])
  })
})

test('no host creates the volume again, whatever else happens after it went with its host', () => {
  for (let seed = 1; seed <= 25; seed++) {
    const sim = withData(2 + (seed % 3), seed)
    const pick = () => sim.hosts[Math.floor(sim.random() * sim.hosts.length)]!
    const command = (run: (sim: Simulation, host: string) => void) => (): void => {
      const { id, isOn, view } = pick()
      if (isOn && view?.state.hosts.get(id)?.isSyncing === false && view.state.projects.size > 0)
        run(sim, id)
    }
    const faults = [
      () => wipe(sim.host('h2')),
      () => pick().kill(),
      () => sim.hosts.find(({ isOn }) => !isOn)?.boot(),
      () => sim.partition({ side: [pick().id] }),
      () => sim.partition({ side: [] }),
      command(down),
      command(up),
    ]
    wipe(sim.host('h2'))
    for (let count = 0; count < 12; count++) {
      sim.run(8_000 * sim.random())
      faults[Math.floor(sim.random() * faults.length)]?.()
      assert.deepEqual(hostsWithData(sim), [], `seed ${seed}`)
    }
  }
})
