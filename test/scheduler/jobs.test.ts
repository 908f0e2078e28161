import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { scaleServices } from '../../src/scheduler/desired-state.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { rebalance } from '../../src/scheduler/rebalance.ts'
import { rollbackService } from '../../src/scheduler/releases/roll-back.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { afterJob, deployed, job, needing, replicaOn, serviceOn, startsOf } from './job-fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const NEXT = { version: 'bbbbbbbb' }

/** The host of the job's first run, and another one. */
const hostsOf = (sim: Simulation): [string, string] => {
  const [own = ''] = startsOf(sim, 'migrate')
  return [own, own === 'h1' ? 'h2' : 'h1']
}
const scale = (sim: Simulation, replicas: Record<string, number>): void => {
  sim.on('h1', (table, view) => scaleServices(table, view, 'shop', replicas))
  sim.run(5_000)
}
const prune = (sim: Simulation): void => {
  for (const host of sim.hosts) {
    host.containers.delete('shop/migrate/1')
    host.wakeAt = 0
  }
  sim.run(5_000)
}

describe('a job', () => {
  test('runs once for each up, in each replica, and leaves unchanged dependents alone', () => {
    const services = { migrate: job('job', { replicas: 2 }), web: afterJob() }
    const sim = deployed(services)
    sim.up('h2', services)
    assert.equal(serviceOn(sim, 'h2', 'migrate').state, 'starting')
    sim.run(8_000)
    assert.equal(serviceOn(sim, 'h2', 'migrate').state, 'ready')
    assert.deepEqual([startsOf(sim, 'migrate').length, startsOf(sim, 'web').length], [4, 1])
  })

  test('holds back a dependent that the same up changes, until this run has succeeded', () => {
    const sim = deployed({ migrate: job('slow'), web: afterJob() })
    sim.run(60_000)
    sim.up('h2', { migrate: job('slow'), web: afterJob(NEXT) })
    sim.run(55_000)
    assert.equal(startsOf(sim, 'web').length, 1)
    sim.run(15_000)
    assert.equal(startsOf(sim, 'web').length, 2)
  })

  test('that fails rolls its dependents back, is not rolled back itself, and runs at the next up', () => {
    const sim = deployed({ migrate: job(), web: afterJob() })
    const failing = { migrate: job('bad', NEXT), web: afterJob(NEXT) }
    for (const runs of [2, 3]) {
      sim.up('h2', failing)
      sim.run(20_000)
      assert.deepEqual([startsOf(sim, 'migrate').length, startsOf(sim, 'web').length], [runs, 1])
      const { state, trouble } = serviceOn(sim, 'h3', 'migrate')
      assert.deepEqual([state, trouble?.reason], ['failed', 'exited with code 1'])
      assert.equal(serviceOn(sim, 'h3', 'web').version, 'aaaaaaaa')
    }
    assert.throws(
      () => sim.on('h1', (table, view) => rollbackService(table, view, 'shop/migrate')),
      /is a job/,
    )
  })

  test('does not run for scale, a rollback, a drain, a rebalance, a prune or a reboot', () => {
    const sim = deployed({ migrate: job(), web: afterJob() })
    sim.up('h1', { web: afterJob(NEXT) })
    sim.run(5_000)
    const [own, other] = hostsOf(sim)
    for (const migrate of [3, 0, 1]) scale(sim, { web: 3, migrate })
    sim.on(other, (table, view) => rollbackService(table, view, 'shop/web'))
    sim.on(other, (table, view) => updateHostSpec(table, view, own, { drained: true }))
    sim.on(other, rebalance)
    prune(sim)
    sim.host(own).kill()
    sim.run(40_000)
    sim.host(own).boot()
    sim.run(8_000)
    assert.deepEqual([startsOf(sim, 'migrate'), sim.where('web').length], [[own], 3])
    assert.equal(replicaOn(sim, other, 'migrate').status?.state, 'done')
  })

  test('lets its dependents fail over when its host is forgotten, or a later run has failed', () => {
    for (const isForgotten of [true, false]) {
      const sim = deployed({ migrate: job(), web: afterJob({ replicas: 3 }) })
      const [own, other] = hostsOf(sim)
      if (!isForgotten) sim.up(other, { migrate: job('bad') })
      sim.run(5_000)
      sim.host(own).kill()
      sim.run(10_000)
      if (isForgotten)
        sim.on(other, (table, view) => updateHostSpec(table, view, own, { forget: true }))
      sim.run(10_000)
      assert.equal(sim.where('web').length, 3)
      assert.equal(replicaOn(sim, other, 'migrate').status?.state, isForgotten ? 'done' : 'failed')
    }
  })

  test('has an unknown outcome while its host is cut off, and runs nowhere else', () => {
    const sim = deployed({ migrate: job('slow'), web: afterJob() })
    const [own, other] = hostsOf(sim)
    sim.partition({ side: [own] })
    sim.run(90_000)
    const { run, stuck, status } = replicaOn(sim, other, 'migrate')
    assert.deepEqual([run?.state, status], ['unknown', undefined])
    assert.match(`${stuck}`, new RegExp(`^outcome unknown: ${own} is unreachable`))
    assert.match(
      `${serviceOn(sim, other, 'web').trouble?.reason}`,
      /migrate has an unknown outcome/,
    )
    sim.partition({ side: [] })
    sim.run(8_000)
    assert.deepEqual([startsOf(sim, 'migrate'), sim.where('web').length], [[own], 1])
  })

  test('goes to another host only with another up, once its own is removed', () => {
    const sim = deployed({ migrate: job('slow') })
    const [own, other] = hostsOf(sim)
    sim.host(own).kill()
    sim.run(15_000)
    sim.up(other, { migrate: job('slow') })
    sim.run(5_000)
    sim.on(other, (table, view) => updateHostSpec(table, view, own, { forget: true }))
    sim.run(5_000)
    assert.deepEqual(startsOf(sim, 'migrate'), [own])
    sim.up(other, { migrate: job('slow') })
    sim.run(5_000)
    sim.host(own).boot()
    sim.run(70_000)
    assert.deepEqual(
      startsOf(sim, 'migrate').map((host) => host === own),
      [true, false],
    )
    assert.equal(sim.host(own).containers.size, 0)
  })

  test('is not started again after a power cut or the removal of its container', () => {
    const interruptions = {
      'its host or node went down': (sim: Simulation) => {
        sim.host('h1').kill()
        sim.host('h1').boot()
        sim.run(5_000)
      },
      'its container was removed': prune,
    }
    for (const [reason, interrupt] of Object.entries(interruptions)) {
      const sim = deployed({ migrate: job('slow') }, 1)
      interrupt(sim)
      assert.deepEqual(
        [sim.starts.length, serviceOn(sim, 'h1', 'migrate').trouble?.reason],
        [1, `interrupted: ${reason}`],
      )
    }
  })

  test('is on disk before it starts', () => {
    const sim = createSimulation(1)
    sim.up('h1', { migrate: job() })
    while (sim.starts.length === 0) sim.run(100)
    sim.host('h1').kill()
    sim.host('h1').containers.clear()
    sim.host('h1').boot()
    sim.run(8_000)
    assert.equal(sim.starts.length, 1)
  })

  test('that is still running is awaited by an unchanged up, and replaced by a changed one', () => {
    const sim = deployed({ migrate: job('slow') })
    sim.up('h2', { migrate: job('slow') })
    sim.run(5_000)
    assert.equal(sim.starts.length, 1)
    sim.up('h3', { migrate: job('job', NEXT) })
    sim.run(5_000)
    assert.deepEqual([sim.starts.length, serviceOn(sim, 'h1', 'migrate').state], [2, 'ready'])
  })

  test('is not interrupted by a concurrent up that has not heard of its run', () => {
    const sim = deployed({ migrate: job('slow') })
    const [own, other] = hostsOf(sim)
    sim.run(60_000)
    sim.partition({ side: [own] })
    sim.up(own, { migrate: job('slow') })
    sim.run(2_000)
    sim.up(other, { migrate: job('slow') })
    sim.partition({ side: [] })
    sim.run(50_000)
    assert.equal(sim.starts.length, 2)
    sim.run(15_000)
    assert.equal(sim.starts.length, 3)
  })

  test('does not repeat an earlier run that a concurrent scale brings back', () => {
    const sim = deployed({ migrate: job() })
    const [own, other] = hostsOf(sim)
    sim.partition({ side: [own] })
    sim.up(own, { migrate: job() })
    sim.run(5_000)
    sim.on(other, (table, view) => scaleServices(table, view, 'shop', { migrate: 1 }))
    sim.partition({ side: [] })
    sim.run(10_000)
    assert.equal(sim.starts.length, 2)
  })

  test('that no host could take does not run when one can', () => {
    const { placement } = placed({ constraints: [{ key: 'node.labels.a', is: true, value: 'b' }] })
    const sim = deployed({ migrate: job('job', { placement }) })
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h2', { labels: { a: 'b' } }))
    sim.run(5_000)
    assert.match(
      `${serviceOn(sim, 'h1', 'migrate').trouble?.reason}`,
      /^was not run, and needs another up: no host fits/,
    )
    assert.deepEqual(sim.starts, [])
  })

  test('waits for a database whose host is away', () => {
    const db = placed({ has_data: true, volumes: ['data'] })
    const migrate = job('job', { needs: needing('db', 'service_started').needs })
    const sim = deployed({ db, migrate })
    sim.host('h1').kill()
    sim.run(15_000)
    sim.up('h2', { db, migrate })
    sim.run(10_000)
    assert.deepEqual(
      [startsOf(sim, 'migrate').length, serviceOn(sim, 'h2', 'migrate').state],
      [1, 'failed'],
    )
  })

  test('in global mode runs on the hosts that were there at up', () => {
    const sim = createSimulation(3)
    sim.host('h3').kill()
    sim.run(15_000)
    sim.up('h1', { migrate: job('job', { placement: placed({ is_global: true }).placement }) })
    sim.host('h3').boot()
    sim.run(10_000)
    assert.deepEqual(startsOf(sim, 'migrate').sort(), ['h1', 'h2'])
    assert.equal(serviceOn(sim, 'h3', 'migrate').state, 'ready')
  })

  test('that finished under an earlier release runs at the next up, and not before', () => {
    const sim = deployed({ migrate: spec({ image: 'job' }), web: afterJob() }, 1)
    sim.host('h1').boot()
    sim.run(5_000)
    assert.equal(startsOf(sim, 'migrate').length, 1)
    sim.up('h1', { migrate: job(), web: afterJob() })
    assert.equal(serviceOn(sim, 'h1', 'migrate').state, 'starting')
    sim.run(5_000)
    assert.equal(startsOf(sim, 'migrate').length, 2)
  })
})
