import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { planRebalance } from '../../src/scheduler/rebalance.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { joining } from '../runtime/replicas/joining.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const running = (services: Record<string, ServiceSpec>, seed = 1): Simulation => {
  const sim = createSimulation(3, seed)
  sim.up('h2', services)
  sim.run(8_000)
  return sim
}
const onHost = (name: string) => ({
  constraints: [{ key: 'node.hostname', is: true, value: name }],
})
const hostsOf = (sim: Simulation, ...names: string[]): string[] => names.flatMap(sim.where)
const otherThan = (id: string): string => (id === 'h1' ? 'h3' : 'h1')
const blockedReasons = (sim: Simulation, id = 'h1'): string[] =>
  toPlacementView(sim.host(id).view!, 0).replicas.flatMap(({ stuck }) => stuck ?? [])
const drain = (sim: Simulation, host: string): void => {
  sim.on('h1', (table, view) => updateHostSpec(table, view, host, { drained: true }))
  sim.run(8_000)
}

const vpn = spec({ in_place: true })
const app = joining('vpn')

describe('services that share namespaces', () => {
  test('run on one host, also through a chain and with several replicas of a joiner', () => {
    const sim = running({ vpn, app: joining('vpn', spec({ replicas: 2 })), probe: joining('app') })
    const [host] = sim.where('vpn')
    assert.deepEqual(hostsOf(sim, 'vpn', 'app', 'probe'), Array(4).fill(host))
    assert.deepEqual([...planRebalance(sim.host('h1').view!)], [])
  })

  test('leave the further replicas of an owner free to spread', () => {
    const sim = running({ vpn: spec({ replicas: 3 }), app })
    assert.deepEqual(sim.where('vpn'), ['h1', 'h2', 'h3'])
    assert.deepEqual(sim.where('app'), sim.where('vpn/1'))
  })

  test('all follow the constraint, the path or the new volume of one member', () => {
    for (const [placement, host] of [
      [onHost('h1'), 'h1'],
      [onHost('h3'), 'h3'],
      [{ of_home: ['device'] }, 'h2'],
      [{ has_data: true, volumes: ['data'] }, 'h2'],
    ] as const) {
      const sim = running({ vpn, app: joining('vpn', placed(placement)) })
      assert.deepEqual(hostsOf(sim, 'vpn', 'app'), [host, host])
    }
  })

  test('do not run if their constraints or reservations fit no host together, and say why', () => {
    const apart = running({ vpn: placed(onHost('h1')), app: joining('vpn', placed(onHost('h3'))) })
    assert.match(blockedReasons(apart)[0] ?? '', /h1 does not meet node.hostname == h3 \(for app,/)
    const large = placed({ memory: 6e8 })
    const full = running({ vpn: large, app: joining('vpn', large) })
    assert.match(blockedReasons(full)[0] ?? '', /h1 has too little unreserved memory/)
    assert.deepEqual([hostsOf(apart, 'vpn', 'app'), hostsOf(full, 'vpn', 'app')], [[], []])
  })

  test('move together when a new member does not fit their host', () => {
    const sim = running({ vpn, app, hog: placed({ memory: 6e8, ...onHost('h1') }) })
    sim.up('h2', { vpn: placed(onHost('h1'), { in_place: true }) })
    sim.run(8_000)
    sim.up('h2', { vpn })
    sim.up('h2', { big: joining('vpn', placed({ memory: 6e8 })) })
    sim.run(8_000)
    const [host] = sim.where('big')
    assert.deepEqual(hostsOf(sim, 'vpn', 'app', 'big'), Array(3).fill(host ?? 'none'))
    assert.notEqual(host, 'h1')
  })

  test('meet at the data of a running service that joins them', () => {
    const db = placed({ has_data: true, volumes: ['data'] }, { in_place: true })
    const sim = running({ db, vpn })
    assert.notDeepEqual(sim.where('vpn'), ['h2'])
    sim.up('h2', { db: joining('vpn', { ...db, version: 'bbbbbbbb' }) })
    sim.run(8_000)
    assert.deepEqual(hostsOf(sim, 'vpn', 'db'), ['h2', 'h2'])
  })

  test('drain and fail over together', () => {
    for (const seed of [1, 2, 3]) {
      const sim = running({ vpn, app, other: joining('vpn') }, seed)
      const [first = ''] = sim.where('vpn')
      drain(sim, first)
      const [second = ''] = sim.where('vpn')
      assert.deepEqual(hostsOf(sim, 'vpn', 'app', 'other'), Array(3).fill(second))
      sim.host(second).kill()
      sim.run(20_000)
      const third = ['h1', 'h2', 'h3'].find((id) => id !== first && id !== second)
      assert.deepEqual(hostsOf(sim, 'vpn', 'app', 'other'), Array(3).fill(third))
    }
  })

  test('stay with the data of one member when its host is drained or off', () => {
    const sim = running({ vpn, app: joining('vpn', placed({ has_data: true, volumes: ['data'] })) })
    drain(sim, 'h2')
    assert.deepEqual(hostsOf(sim, 'vpn', 'app'), ['h2', 'h2'])
    sim.host('h2').kill()
    sim.run(20_000)
    assert.deepEqual(hostsOf(sim, 'vpn', 'app'), [])
  })

  test('all leave the smaller side of a partition if one needs a quorum', () => {
    const sim = running({ vpn, app: joining('vpn', placed({ is_once: true })) })
    const [first = ''] = sim.where('vpn')
    sim.partition({ side: [first] })
    sim.run(60_000, () => assert.ok(sim.where('vpn').length <= 1))
    const [second] = sim.where('vpn')
    assert.deepEqual(hostsOf(sim, 'vpn', 'app'), [second, second])
    assert.notEqual(second, first)
  })

  test('end up on one host after a partition in which both sides ran them', () => {
    const sim = running({ vpn })
    const [first = ''] = sim.where('vpn')
    sim.partition({ side: [first] })
    sim.run(20_000)
    sim.up(otherThan(first), { app })
    sim.run(5_000)
    sim.partition({ side: [] })
    sim.run(20_000)
    assert.deepEqual(hostsOf(sim, 'vpn', 'app'), [first, first])
  })

  test('run on the hosts that fit all if they are global', () => {
    const sim = running({
      vpn: placed({ is_global: true }),
      app: joining(
        'vpn',
        placed({
          is_global: true,
          constraints: [{ key: 'node.hostname', is: false, value: 'h2' }],
        }),
      ),
    })
    assert.deepEqual(hostsOf(sim, 'vpn', 'app'), ['h1', 'h3', 'h1', 'h3'])
  })
})
