import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { applyProject, scaleServices } from '../../../src/scheduler/desired-state.ts'
import { type PreviewRequest, previewProject } from '../../../src/scheduler/releases/preview.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { job } from '../job-fixtures.ts'
import { createSimulation, type Simulation } from '../simulation.ts'
import { deploy, version } from './fixtures.ts'

type Specs = Record<string, ServiceSpec>

const preview = (sim: Simulation, services: Specs, request: PreviewRequest = {}) => {
  const { table, view } = sim.host('h1')
  const index = table.index()
  const result = previewProject(table, view!, 'shop', { services }, request)
  assert.equal(table.index(), index)
  return result
}

describe('the preview of an up', () => {
  test('predicts the releases, replicas and starts of random ones', () => {
    for (let seed = 1; seed <= 4; seed++) {
      const sim = createSimulation(2, seed)
      const pick = <Item>(...items: Item[]): Item => items[Math.floor(sim.random() * items.length)]!
      for (let round = 0; round < 8; round++) {
        const services = {
          web: version(pick('a', 'b'), { replicas: pick(1, 2) }),
          agent: placed({ is_global: true }, { version: pick('aaaaaaaa', 'bbbbbbbb') }),
          migrate: job(),
        }
        const options = { recreate: pick(true, true, false) }
        const { services: predicted } = preview(sim, services, options)
        const context = `seed ${seed}, round ${round}: ${JSON.stringify(predicted)}`
        sim.starts.length = 0
        sim.on('h1', (table, view) =>
          assert.deepEqual(
            applyProject(table, view, 'shop', { services }, options).map((each) => [
              each.service,
              each.number,
            ]),
            predicted.flatMap(({ name, release }) => (release ? [[name, release]] : [])),
            context,
          ),
        )
        sim.run(6_000)
        for (const { name, action, replicas, runs } of predicted) {
          const starts = sim.starts.filter((start) => start.startsWith(`shop/${name}/`)).length
          const added = Math.max(0, replicas.to - replicas.from)
          assert.equal(starts, action === 'update' || runs ? replicas.to : added, context)
          if (name !== 'migrate') assert.equal(sim.where(name).length, replicas.to, context)
        }
        if (sim.random() < 0.3)
          sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { web: 3 }))
        sim.run(3_000)
      }
    }
  })

  test('names what changes, also what replaces no container', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', version('a'))
    const changesOf = (web: ServiceSpec) =>
      preview(sim, { web }).services.flatMap(({ action, changes }) => [action, ...changes])
    assert.deepEqual(changesOf(version('a')), ['keep'])
    assert.deepEqual(changesOf(version('a', { restart: { policy: 'no' } })), [
      'configure',
      'restart',
    ])
    const host = { Memory: 1e8, CapAdd: ['NET_ADMIN'] }
    assert.deepEqual(changesOf(version('b', { host })), [
      'update',
      'mem_limit',
      'cap_add',
      '$PASSWORD',
    ])
  })

  test('refuses what up refuses, unless the service in the way is removed first', () => {
    const sim = createSimulation(1)
    const published = spec({ ports: [{ target: 80, published: '8080' }] })
    deploy(sim, 'h1', published)
    assert.throws(() => preview(sim, { renamed: published }), /both publish port 8080/)
    assert.equal(
      preview(sim, { renamed: published }, { without: ['web'] }).services[0]?.action,
      'create',
    )
  })

  test('creates no volume in place of one that is gone, and accepts one that is restored', () => {
    const sim = createSimulation(1)
    const web = placed({ has_data: true, volumes: ['data'] })
    const host = sim.host('h1')
    const previewAfter = (change: () => unknown) => {
      change()
      host.wakeAt = 0
      sim.run(3_000)
      const { volumes, services } = preview(sim, { web })
      return [volumes, services[0]?.problem?.split(';')[0]]
    }
    deploy(sim, 'h1', web)
    const prune = () => [host.containers.clear(), host.data.clear()]
    assert.deepEqual(previewAfter(prune), [[], 'volume data is gone from h1'])
    assert.deepEqual(
      previewAfter(() => host.data.add('data')),
      [[], undefined],
    )
  })

  test('tells a constraint that data keeps from holding', () => {
    const sim = createSimulation(2)
    const data = { has_data: true, volumes: ['data'] }
    deploy(sim, 'h1', placed(data))
    const constraints = [{ key: 'node.hostname', is: true, value: 'h2' }]
    const { services } = preview(sim, { web: placed({ ...data, constraints }) })
    assert.match(`${services[0]?.misplaced}`, /^stays with its data, though h1 does not meet/)
  })

  test('tells new volumes, and that no host fits', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', placed({ has_data: true, volumes: ['old'] }))
    const { volumes, services } = preview(sim, {
      db: placed({ volumes: ['old', 'new'], memory: 1e12 }),
    })
    assert.deepEqual(volumes, ['new'])
    assert.match(services[0]?.problem ?? '', /no host fits/)
  })
})
