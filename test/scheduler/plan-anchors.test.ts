import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices, scaleServices } from '../../src/scheduler/desired-state.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { planAnchors } from '../../src/scheduler/volumes/plan-anchors.ts'
import { copyName } from '../../src/spec/service/volume-copies.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { deployed } from './job-fixtures.ts'
import { IMAGE_WITH_VOLUME } from './simulated-mounts.ts'
import type { Simulation } from './simulation.ts'

const ID = '20270115-020011-ab12'
const db = placed({ has_data: true, volumes: ['data'] })

const planOn = (sim: Simulation, id: string) => {
  const { view, local } = sim.host(id)
  return planAnchors(view!, local!.volumes)
}
const anchoredOn = (sim: Simulation, id = 'h1'): string[] => [...planOn(sim, id).volumes.keys()]
const scale = (sim: Simulation, count: number): void => {
  sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { db: count }))
  sim.run(5_000)
}
const down = (sim: Simulation, only?: string[]): void => {
  sim.on('h1', (table, view) => deleteServices(table, view, 'shop', only))
  sim.run(5_000)
}

describe('the plan of anchors', () => {
  test('has a named volume, also at scale 0, until the last of its services is down', () => {
    const sim = deployed({ db, backup: db }, 1)
    scale(sim, 0)
    down(sim, ['backup'])
    assert.deepEqual([...planOn(sim, 'h1').volumes], [['data', ['shop/db']]])
    down(sim)
    assert.deepEqual(anchoredOn(sim), [])
  })

  test('has neither a foreign volume nor a namesake on another host', () => {
    const sim = deployed({ db }, 2)
    sim.host('h2').data.add('data').add('foreign')
    assert.deepEqual([anchoredOn(sim), anchoredOn(sim, 'h2')], [['data'], []])
  })

  test('has the anonymous volumes of all replicas at scale 0, and none above another scale', () => {
    const sim = deployed({ db: placed({ has_data: true }, { image: IMAGE_WITH_VOLUME }) }, 1)
    const counts = [2, 0, 1].map((count) => {
      scale(sim, count)
      return anchoredOn(sim).length
    })
    down(sim)
    assert.deepEqual([...counts, anchoredOn(sim).length], [2, 2, 1, 0])
  })

  test('has a standby copy until down, superseded data for good, and no stage', () => {
    const sim = deployed({ db }, 2)
    const [standby, superseded] = [
      copyName('data', 'standby', ID),
      copyName('data', 'superseded', ID),
    ]
    sim
      .host('h2')
      .data.add(standby)
      .add(superseded)
      .add(copyName('data', 'stage', ID))
    assert.deepEqual(anchoredOn(sim, 'h2'), [standby, superseded])
    down(sim)
    assert.deepEqual(anchoredOn(sim, 'h2'), [superseded])
  })

  test('has the volume on a drained host, and not on one that leaves', () => {
    const sim = deployed({ db }, 2)
    scale(sim, 0)
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h1', { drained: true }))
    assert.deepEqual(anchoredOn(sim), ['data'])
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h1', { leaving: true }))
    assert.deepEqual(anchoredOn(sim), [])
  })

  test('has a volume as soon as its own service is claimed, before the volume has a record', () => {
    const sim = deployed({ db, web: placed({}) }, 1)
    const { view, local } = sim.host('h1')
    const withClaimOf = (service: string) => {
      const host = view!.state.hosts.get('h1')!
      const claims = Object.fromEntries(
        Object.entries(host.claims).filter(([key]) => key.startsWith(`shop/${service}/`)),
      )
      const state = {
        ...view!.state,
        volumes: new Map(),
        hosts: new Map([['h1', { ...host, claims }]]),
      }
      return [...planAnchors({ ...view!, state }, local!.volumes).volumes]
    }
    assert.deepEqual([withClaimOf('db'), withClaimOf('web')], [[['data', ['shop/db']]], []])
  })

  test('has the copy that a move is sending, for the service whose volume it is', () => {
    const sim = deployed({ db, cache: placed({ has_data: true }, { image: IMAGE_WITH_VOLUME }) }, 2)
    const originals = [...planOn(sim, 'h1').volumes]
    const copies = originals.map(
      ([name, users]) => [copyName(name, 'incoming', ID), users] as const,
    )
    for (const [name] of copies) sim.host('h2').data.add(name)
    assert.equal(copies.length, 2)
    assert.deepEqual([...planOn(sim, 'h2').volumes], copies)
  })

  test('has nothing of a service that is being deleted, or down would wait for good', () => {
    const sim = deployed({ db, cache: placed({ has_data: true }, { image: IMAGE_WITH_VOLUME }) }, 1)
    sim.host('h1').data.add(copyName('data', 'standby', ID))
    assert.equal(anchoredOn(sim).length, 3)
    const { view, local } = sim.host('h1')
    const services = new Map(
      [...view!.state.services].map(([key, service]) => [key, { ...service, deleting: true }]),
    )
    const deleting = { ...view, state: { ...view!.state, services } }
    assert.equal(planAnchors(deleting as never, local!.volumes).volumes.size, 0)
  })

  test('has nothing on a removed host, and the volume on one that has left and come back', () => {
    const { view, local } = deployed({ db }, 1).host('h1')
    const countWith = (spec: object): number => {
      const state = { ...view!.state, hostSpecs: new Map([['h1', spec]]) }
      return planAnchors({ ...view, state } as never, local!.volumes).volumes.size
    }
    assert.deepEqual([{ removed: {} }, { leavingMember: 'h1.earlier' }].map(countWith), [0, 1])
  })

  test('lets no anchor be removed while the host waits for the records of the others', () => {
    const sim = deployed({ db }, 2)
    assert.deepEqual(planOn(sim, 'h1').projects, ['shop'])
    for (const host of sim.hosts) host.kill()
    sim.host('h1').boot()
    sim.run(500)
    assert.deepEqual([anchoredOn(sim), planOn(sim, 'h1').projects], [['data'], []])
  })
})

test('down lasts while a host has an anchor for the service, unless that host is lost', () => {
  const sim = deployed({ db }, 3)
  const h2 = sim.host('h2')
  const { schedule } = h2
  h2.schedule = (input) => schedule({ ...input, facts: { ...input.facts, anchored: ['shop/db'] } })
  h2.wakeAt = 0
  sim.run(3_000)
  down(sim)
  assert.equal(sim.host('h1').view!.state.services.size, 1)
  h2.kill()
  sim.run(60_000)
  assert.equal(sim.host('h1').view!.state.services.size, 0)
})
