import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toReplicaRow } from '../../../src/cli/output/replica-rows.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { isUp } from '../../scheduler/simulated-host.ts'
import { createSimulation, type Simulation } from '../../scheduler/simulation.ts'

/** What `ps` lists on a simulated host. */
const ps = (sim: Simulation, host = 'h1') => {
  const { hosts, replicas } = toPlacementView(sim.host(host).view!, 0)
  return replicas.map((replica) => toReplicaRow(replica, { hosts, members: [] }, 0))
}

const db = placed({ has_data: true, volumes: ['data'] }, { image: 'db', in_place: true })

describe('the diagnosis of a replica', () => {
  test('is running, in the old release, while its update waits for a dependency', () => {
    const sim = createSimulation(2)
    sim.up('h2', { web: spec({ image: 'web:1' }) })
    sim.run(5_000)
    const needs = [{ service: 'db', condition: 'service_started' } as const]
    const pinned = placed({ constraints: [{ key: 'node.hostname', is: true, value: 'h2' }] })
    sim.up('h2', { web: spec({ image: 'web:2', version: 'bbbbbbbb', needs }), db: pinned })
    const seen = new Set<string>()
    sim.run(5_000, () => {
      const { state, image, release, note } = ps(sim).find(({ service }) => service === 'web')!
      seen.add(`${state} ${image} ${release} ${note}`)
    })
    const pending = /^running web:1 1 pending update to release 2 \(web:2\): waits for db/
    assert.ok(
      [...seen].some((row) => pending.test(row)),
      [...seen].join('\n'),
    )
    assert.equal([...seen].at(-1), 'running web:2 2 undefined')
  })

  test('is running on its old host until the new one has taken over', () => {
    const sim = createSimulation(2)
    sim.up('h1', { web: spec() })
    sim.run(5_000)
    const [from = ''] = sim.where('web')
    const to = from === 'h1' ? 'h2' : 'h1'
    sim.on('h1', (table, view) => updateHostSpec(table, view, from, { drained: true }))
    const seen = new Set<string>()
    sim.run(5_000, () => {
      for (const { state, host, note = '' } of ps(sim)) {
        seen.add(`${state} ${host} ${note.replace(/:.*/, '')}`.trim())
      }
    })
    assert.deepEqual([...seen], [`running ${from} pending move to ${to}`, `running ${to}`])
  })

  test('is unknown on an unreachable host, whatever that host said last', () => {
    const sim = createSimulation(2)
    sim.up('h2', { db, broken: { ...db, image: 'bad' } })
    sim.run(5_000)
    sim.host('h2').kill()
    sim.run(15_000)
    for (const { state, host, restarts, since, note } of ps(sim)) {
      assert.deepEqual(
        [state, host, restarts, since, note],
        ['unknown', 'h2', undefined, undefined, 'waits for h2, which has its data'],
      )
    }
  })

  test('names a constraint that its data keeps from holding, to ps and to up', () => {
    const sim = createSimulation(2)
    const misplaced = () => toServiceViews(sim.host('h1').view!, new Map())[0]?.misplaced
    sim.up('h1', { db })
    sim.run(5_000)
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h1', { drained: true }))
    assert.equal(misplaced(), undefined)
    const constraints = [{ key: 'node.hostname', is: true, value: 'h2' }]
    sim.up('h1', { db: { ...db, placement: { ...db.placement, constraints } } })
    const reason = 'stays with its data, though h1 does not meet node.hostname == h2'
    assert.deepEqual(misplaced(), [reason])
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h1', { drained: false }))
    sim.run(5_000)
    assert.deepEqual(
      ps(sim, 'h2').map(({ state, host, note }) => [state, host, note]),
      [['running', 'h1', reason]],
    )
  })

  test('agrees with the containers some time after each of a series of random faults', () => {
    for (let seed = 1; seed <= 4; seed++) {
      const sim = createSimulation(3, seed)
      const others = ['h2', 'h3']
      const services = (round: number) => ({
        db,
        web: spec({ replicas: 3, image: `web:${round}`, version: `${round}`.repeat(8) }),
      })
      sim.up('h2', services(0))
      sim.run(5_000)
      for (let round = 1; round <= 5; round++) {
        const host = sim.host(others[Math.floor(sim.random() * 2)]!)
        const choice = sim.random()
        if (!host.isOn) host.boot()
        else if (choice < 0.4) host.kill()
        else if (choice < 0.6) sim.partition({ side: round % 2 ? [host.id] : [] })
        else sim.up('h1', services(round))
        sim.run(15_000)
        const { hosts } = toPlacementView(sim.host('h1').view!, 0)
        for (const row of ps(sim)) {
          const container = sim.host(row.host!).containers.get(`shop/${row.service}/${row.number}`)
          const isSeen = hosts.some(({ id, state }) => id === row.host && state === 'up')
          const truth = isSeen && container && isUp(container, sim.time.now)
          assert.deepEqual(
            [row.state, truth && row.image],
            truth ? ['running', container.spec.image] : ['unknown', false],
            `seed ${seed}, round ${round}: ${JSON.stringify(row)}`,
          )
        }
      }
    }
  })
})
