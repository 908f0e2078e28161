import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { hostCodec } from '../../../src/scheduler/records/kinds.ts'
import { formatStuck } from '../../../src/views/text/replica-labels.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { joining } from '../../runtime/replicas/joining.ts'
import { afterJob, job, needing, replicaOn, serviceOn, startsOf } from '../job-fixtures.ts'
import type { Simulation } from '../simulation.ts'
import { crash, deploy, hostOf, hostViewOn, otherThan } from './fixtures.ts'
import { DEGRADED_AFTER_MS, LASTING_AFTER_MS, SILENT_AFTER_MS } from './simulated-engine.ts'

const SETTLE_MS = 4_000
const NEXT = { version: 'bbbbbbbb' }
const once = placed({ is_once: true }, { in_place: true })
const db = placed({ has_data: true, volumes: ['data'] }, { in_place: true })

/** Hangs the engine under a replica, which then dies. */
const hangAndCrash = (sim: Simulation, replica: string) => {
  const host = hostOf(sim, replica)
  host.engine.hang()
  crash(host, replica)
  sim.run(SILENT_AFTER_MS + SETTLE_MS)
  return { host, other: otherThan(sim, host) }
}

describe('a host whose engine hangs', () => {
  test('is degraded on every host, keeps what answers, and takes nothing new', () => {
    const sim = deploy({ web: spec({ replicas: 3 }) })
    sim.host('h2').engine.hang()
    sim.run(DEGRADED_AFTER_MS + 2_000)
    for (const { id } of sim.hosts) assert.equal(hostViewOn(sim, id, 'h2').state, 'degraded')
    assert.match(hostViewOn(sim, 'h1', 'h2').warnings.join(), /Docker engine does not answer/)
    sim.starts.length = 0
    sim.up('h1', { web: spec({ replicas: 7 }), agent: placed({ is_global: true }) })
    sim.run(60_000)
    assert.deepEqual(sim.where('web'), ['h1', 'h1', 'h1', 'h2', 'h3', 'h3', 'h3'])
    assert.equal(startsOf(sim, 'web').length, 4)
    assert.deepEqual(
      ['web', 'agent'].map((name) => serviceOn(sim, 'h1', name).state),
      ['ready', 'ready'],
    )
    sim.host('h2').engine.resume()
    sim.run(SETTLE_MS)
    assert.equal(hostViewOn(sim, 'h1', 'h2').state, 'up')
    assert.deepEqual(sim.where('agent'), ['h1', 'h2', 'h3'])
  })

  test('gets nothing from a host of an older release either, to which it seems to be starting', () => {
    const sim = deploy({ web: spec() })
    sim.host('h2').engine.hang()
    sim.run(DEGRADED_AFTER_MS + 2_000)
    const stored = sim.host('h1').table.get(hostCodec.key('h2'))?.value as { isWaking: boolean }
    assert.equal(stored.isWaking, true)
  })

  test('hands over a replica that no longer answers, and removes it when the engine is back', () => {
    for (const in_place of [false, true]) {
      const sim = deploy({ web: spec({ in_place }) })
      const { host, other } = hangAndCrash(sim, 'web/1')
      const [next] = sim.where('web')
      assert.ok(next && next !== host.id, `in_place: ${in_place}`)
      const { why, moving } = replicaOn(sim, other, 'web')
      assert.match(why ?? '', new RegExp(`^the Docker engine of ${host.id} did not answer; `))
      assert.deepEqual([moving, serviceOn(sim, other, 'web').state], [false, 'ready'])
      host.engine.resume()
      sim.run(SETTLE_MS)
      assert.deepEqual([startsOf(sim, 'web'), host.containers.size], [[host.id, next], 0])
    }
  })

  test('hands over services that share namespaces together', () => {
    const sim = deploy({ vpn: spec({ in_place: true }), app: joining('vpn', spec()) })
    const { host } = hangAndCrash(sim, 'vpn/1')
    host.engine.resume()
    sim.run(SETTLE_MS)
    assert.notEqual(hostOf(sim, 'vpn'), host)
    assert.deepEqual(sim.where('app'), sim.where('vpn'))
  })

  test('keeps a replica with data, one that must not run twice, and one that fits nowhere else', () => {
    const pinned = placed({ constraints: [{ key: 'node.hostname', is: true, value: 'h2' }] })
    for (const [service, reason] of [
      [db, /does not answer; its data is there$/],
      [once, /does not answer; it must not run twice/],
      [pinned, /^waits for h2, whose Docker engine does not answer$/],
    ] as const) {
      const sim = deploy({ app: service })
      const { host, other } = hangAndCrash(sim, 'app/1')
      sim.run(60_000)
      assert.match(replicaOn(sim, other, 'app').stuck ?? '', reason)
      assert.equal(serviceOn(sim, other, 'app').state, 'failed')
      host.engine.resume()
      sim.run(SETTLE_MS)
      assert.deepEqual(startsOf(sim, 'app'), [host.id, host.id])
    }
  })

  test('cannot stop a majority service, so neither a drain nor a partition starts it elsewhere', () => {
    for (const isDrained of [true, false]) {
      const sim = deploy({ app: once })
      const host = hostOf(sim, 'app')
      const other = otherThan(sim, host)
      host.engine.hang()
      sim.run(DEGRADED_AFTER_MS + 2_000)
      sim.on(other, (table, view) => updateHostSpec(table, view, host.id, { drained: isDrained }))
      sim.run(SETTLE_MS)
      sim.partition({ side: [host.id] })
      sim.run(90_000)
      assert.deepEqual(startsOf(sim, 'app'), [host.id])
      assert.match(
        formatStuck(replicaOn(sim, other, 'app'), 'serfnode -c shop') ?? '',
        /not run twice.*serfnode -c shop host rm h1$/,
      )
      host.engine.resume()
      sim.partition({ side: [] })
      sim.run(10_000, () => assert.ok(sim.where('app').length <= 1, 'it runs twice'))
      assert.equal(sim.where('app').length, 1)
    }
  })

  test('does not hold up an update or a removal', () => {
    const sim = deploy({ web: spec({ replicas: 3 }) })
    sim.host('h2').engine.hang()
    sim.up('h1', { web: spec({ replicas: 3, ...NEXT }) })
    sim.run(LASTING_AFTER_MS + 2 * SETTLE_MS)
    const { state, version } = serviceOn(sim, 'h1', 'web')
    assert.deepEqual([state, version], ['ready', NEXT.version])
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    sim.run(SETTLE_MS)
    assert.equal(serviceOn(sim, 'h1', 'web'), undefined)
    sim.host('h2').engine.resume()
    sim.run(SETTLE_MS)
    assert.deepEqual(sim.where('web'), [])
  })

  test('fails an update that must stop the old container first, and completes it later', () => {
    const sim = deploy({ app: spec({ in_place: true }) })
    const host = hostOf(sim, 'app')
    const other = otherThan(sim, host)
    host.engine.hang()
    sim.up(other, { app: spec({ in_place: true, ...NEXT }) })
    sim.run(DEGRADED_AFTER_MS + SETTLE_MS)
    assert.equal(serviceOn(sim, other, 'app').state, 'updating')
    sim.run(LASTING_AFTER_MS)
    assert.match(serviceOn(sim, other, 'app').trouble?.reason ?? '', /engine does not answer/)
    host.engine.resume()
    sim.run(SETTLE_MS)
    const { state, version } = serviceOn(sim, other, 'app')
    assert.deepEqual([state, version, sim.where('app')], ['ready', NEXT.version, [host.id]])
  })

  test('does not keep a replica from failing over by holding its dead dependency', () => {
    const sim = deploy({ db, web: needing('db', 'service_healthy') })
    hangAndCrash(sim, 'db/1')
    const lost = hostOf(sim, 'web')
    lost.kill()
    sim.run(15_000)
    assert.equal(sim.where('web').length, 1)
  })

  test('keeps a job that has begun, whatever up asks for meanwhile', () => {
    const sim = deploy({ migrate: job('slow') })
    const host = sim.host(startsOf(sim, 'migrate')[0]!)
    const other = otherThan(sim, host)
    host.engine.hang()
    sim.run(LASTING_AFTER_MS + SETTLE_MS)
    assert.match(replicaOn(sim, other, 'migrate').stuck ?? '', /a job is never started twice/)
    for (let count = 0; count < 3; count++) {
      sim.up(other, { migrate: job('slow', NEXT) })
      sim.run(SETTLE_MS)
      assert.equal(serviceOn(sim, other, 'migrate').state, 'failed')
    }
    assert.deepEqual(startsOf(sim, 'migrate'), [host.id])
  })

  test('does not get the next run of a job that has ended there', () => {
    const services = { migrate: job(), web: afterJob() }
    const sim = deploy(services)
    const host = sim.host(startsOf(sim, 'migrate')[0]!)
    const other = otherThan(sim, host)
    host.engine.hang()
    sim.run(DEGRADED_AFTER_MS + 2_000)
    sim.up(other, services)
    sim.run(2 * SETTLE_MS)
    assert.equal(replicaOn(sim, other, 'migrate').run?.state, 'succeeded')
    host.engine.resume()
    sim.run(SETTLE_MS)
    assert.equal(startsOf(sim, 'migrate').length, 2)
  })
})
