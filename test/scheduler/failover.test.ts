import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatReason } from '../../src/lib/steps.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { afterJob, deployed, job, needing, replicaOn, serviceOn, startsOf } from './job-fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const [OLD, NEW] = ['aaaaaaaa', 'bbbbbbbb']
const FAILOVER_MS = 15_000

const onlyOn = (host: string, is = true) =>
  placed({ constraints: [{ key: 'node.hostname', is, value: host }] }).placement
const db = placed({ has_data: true, volumes: ['data'] })
const afterDb = needing('db', 'service_started').needs

/** The version of each container of `web`, on the hosts that are on. */
const webVersions = (sim: Simulation): string[] =>
  sim.hosts.flatMap(({ isOn, containers }) =>
    [...containers].flatMap(([key, { spec }]) =>
      isOn && key.startsWith('shop/web/') ? spec.version : [],
    ),
  )
const killWeb = (sim: Simulation): void => {
  sim.host(sim.where('web/1')[0] ?? '').kill()
  sim.run(FAILOVER_MS)
}

describe('a replica whose host dies during a release', () => {
  // The database is on h1, the migration on h2, and web on the others.
  const project = (image: string, web: Partial<ServiceSpec> = {}) => ({
    db,
    migrate: job(image, { needs: afterDb, placement: onlyOn('h2') }),
    web: afterJob({
      placement: {
        ...placed({}).placement,
        constraints: ['h1', 'h2'].flatMap((host) => onlyOn(host, false).constraints),
      },
      ...web,
    }),
  })
  const release = (sim: Simulation, image: string, web: Partial<ServiceSpec> = {}): void => {
    sim.up('h2', project(image, { version: NEW, ...web }))
    sim.run(5_000)
  }
  const withoutDatabase = (): Simulation => {
    const sim = deployed(project('job'), 4)
    sim.host('h1').kill()
    sim.run(FAILOVER_MS)
    return sim
  }

  test('runs its old version while the migration waits for the database, and then the new', () => {
    const sim = withoutDatabase()
    release(sim, 'job')
    killWeb(sim)
    assert.deepEqual([webVersions(sim), startsOf(sim, 'migrate').length], [[OLD], 1])
    assert.equal(replicaOn(sim, 'h2', 'web').ready, true)
    assert.deepEqual(serviceOn(sim, 'h2', 'web').replicas[0]?.waiting_for, ['migrate to succeed'])
    sim.host('h1').boot()
    sim.run(30_000)
    assert.deepEqual([webVersions(sim), serviceOn(sim, 'h2', 'web').state], [[NEW], 'ready'])
  })

  test('runs its old version while the migration runs, has failed or is unknown', () => {
    for (const outcome of ['running', 'failed', 'unknown']) {
      const sim = deployed(project('job'), 4)
      release(sim, outcome === 'failed' ? 'bad' : 'slow')
      if (outcome === 'unknown') sim.host('h2').kill()
      killWeb(sim)
      assert.deepEqual(
        [replicaOn(sim, 'h1', 'migrate').run?.state, webVersions(sim), sim.where('web').length],
        [outcome, [OLD], 1],
      )
    }
  })

  test('is restarted in its old version after a reboot or the removal of its container', () => {
    const sim = withoutDatabase()
    release(sim, 'job')
    const host = sim.host(sim.where('web')[0] ?? '')
    Object.assign(host, { wakeAt: 0 }).containers.clear()
    sim.run(3_000)
    assert.deepEqual([webVersions(sim), sim.where('web')], [[OLD], [host.id]])
    host.kill()
    host.boot()
    sim.run(25_000)
    assert.deepEqual([webVersions(sim), sim.where('web')], [[OLD], [host.id]])
  })

  test('is not joined by old versions of the replicas that the release adds', () => {
    const sim = withoutDatabase()
    release(sim, 'job', { replicas: 3 })
    killWeb(sim)
    assert.deepEqual(webVersions(sim), [OLD])
  })

  test('does not run its old version on a host that lacks its paths', () => {
    const sim = deployed({ migrate: job(), web: afterJob({ placement: onlyOn('h3') }) })
    sim.host('h3').kill()
    sim.run(FAILOVER_MS)
    sim.up('h1', { migrate: job('slow'), web: afterJob({ version: NEW }) })
    sim.run(FAILOVER_MS)
    assert.deepEqual(webVersions(sim), [])
  })
})

describe('a service that has served fails over', () => {
  test('although some of its replicas never had a host, and the next up waits for its job', () => {
    for (const version of [OLD, NEW]) {
      const web = afterJob({ replicas: 3, placement: placed({ memory: 6e8 }).placement })
      const sim = createSimulation(3)
      sim.host('h3').memory = 0
      sim.up('h1', { migrate: job('job', { placement: onlyOn('h3') }), web })
      sim.run(8_000)
      sim.up('h1', { migrate: job('slow', { placement: onlyOn('h3') }), web: { ...web, version } })
      sim.run(3_000)
      sim.host(sim.where('web/1')[0] ?? '').kill()
      sim.run(FAILOVER_MS)
      Object.assign(sim.host('h3'), { memory: 1e9, wakeAt: 0 })
      sim.run(5_000)
      assert.deepEqual([webVersions(sim), sim.where('web').length], [[OLD, OLD], 2])
    }
  })

  test('although a dependency has failed since', () => {
    const cache = (changes = {}) => spec({ placement: onlyOn('h1'), ...changes })
    const web = needing('cache', 'service_healthy', { placement: onlyOn('h1', false) })
    const sim = deployed({ cache: cache(), web })
    Object.assign(sim.host('h1').containers.get('shop/cache/1')!, { spec: cache({ image: 'bad' }) })
    sim.host('h1').wakeAt = 0
    killWeb(sim)
    assert.equal(sim.where('web').length, 1)
  })
})

describe('up during a partition', () => {
  const otherThan = (host: string): string => (host === 'h1' ? 'h2' : 'h1')
  const cutOff = (sim: Simulation): [own: string, other: string] => {
    const [own = ''] = startsOf(sim, 'migrate')
    sim.partition({ side: [own] })
    sim.run(FAILOVER_MS)
    return [own, otherThan(own)]
  }
  const heal = (sim: Simulation): void => {
    sim.partition({ side: [] })
    sim.run(70_000)
  }

  test('does not start a job again that has begun, on either side', () => {
    const services = { migrate: job('slow'), web: afterJob() }
    const sim = deployed(services)
    const [own, other] = cutOff(sim)
    for (const host of [own, other]) sim.up(host, services)
    sim.run(5_000)
    assert.match(
      formatReason(serviceOn(sim, other, 'migrate').trouble!),
      new RegExp(`may still run it; .* serfnode host rm ${own}$`),
    )
    heal(sim)
    assert.deepEqual([startsOf(sim, 'migrate'), sim.where('web').length], [[own], 1])
  })

  test('runs a changed job after the run that it cannot see, on the same host', () => {
    const sim = deployed({ migrate: job('slow') })
    const [own, other] = cutOff(sim)
    sim.up(other, { migrate: job('job', { version: NEW }) })
    sim.run(10_000)
    assert.deepEqual(startsOf(sim, 'migrate'), [own])
    heal(sim)
    assert.deepEqual(startsOf(sim, 'migrate'), [own, own])
    assert.equal(serviceOn(sim, other, 'migrate').state, 'ready')
  })

  test('on both sides runs a job on one, if it needs the database or the majority', () => {
    const projects: Record<string, ServiceSpec>[] = [
      { db, migrate: job('job', { needs: afterDb }) },
      { migrate: job('job', { placement: placed({ is_once: true }).placement }) },
    ]
    for (const services of projects) {
      const sim = deployed(services)
      const sides = cutOff(sim)
      sim.run(30_000)
      for (const host of sides) sim.up(host, services)
      sim.run(10_000)
      assert.equal(startsOf(sim, 'migrate').length, 2)
    }
  })
})

test('no web replica runs a version ahead of its migration, or stays down, under random faults', () => {
  for (let seed = 1; seed <= 15; seed++) {
    const sim = createSimulation(4, seed)
    const project = (version: string) => ({
      db,
      migrate: job('job', { needs: afterDb }),
      web: afterJob({ version, replicas: 2 }),
    })
    sim.up('h1', project(OLD))
    sim.run(10_000)
    sim.host('h1').kill()
    sim.run(FAILOVER_MS)
    sim.up('h2', project(NEW))
    sim.run(2_000)
    for (let count = 0; count < 4; count++) {
      const host = sim.host(`h${2 + Math.floor(sim.random() * 3)}`)
      host.kill()
      sim.run(sim.random() * 2 * FAILOVER_MS)
      host.boot()
      sim.run(25_000)
      assert.deepEqual([webVersions(sim), sim.where('web').length], [[OLD, OLD], 2], `seed ${seed}`)
    }
  }
})
