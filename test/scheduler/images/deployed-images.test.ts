import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { applyProject, deleteServices } from '../../../src/scheduler/desired-state.ts'
import {
  findDeployedImages,
  readServiceImages,
  recordDeployedImages,
} from '../../../src/scheduler/images/deployed-images.ts'
import { findRetainedImages } from '../../../src/scheduler/images/retained-images.ts'
import type { UpdateOptions } from '../../../src/scheduler/recreate.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from '../simulation.ts'

const release = (number: number, image = 'app'): ServiceSpec =>
  spec({
    version: String(number).padStart(8, '0'),
    image,
    image_id: `id${number}`,
    image_mark: `${number}`,
  })

const up = (sim: Simulation, id: string, web: ServiceSpec, options: UpdateOptions = {}): void => {
  sim.on(id, (table, view) => {
    applyProject(table, view, 'shop', { services: { web } }, options)
    recordDeployedImages(table, view, 'shop', { services: { web } })
  })
  sim.run(6_000)
}

const recordsOn = (sim: Simulation, id: string) => readServiceImages(sim.host(id).table.records())

/** Each as `NAME MARK HOST`. */
const meaningsOn = (sim: Simulation, id: string): string[] =>
  [...findDeployedImages(recordsOn(sim, id), sim.host(id).view!.state.services).values()].map(
    ({ image, image_mark, host }) => `${image} ${image_mark} ${host}`,
  )

describe("an image's name", () => {
  test('stands for the image of the last up, also after a rollback and after down', () => {
    const sim = createSimulation(2)
    for (const number of [1, 2, 1, 3]) up(sim, 'h1', release(number))
    sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web'))
    sim.run(6_000)
    assert.deepEqual(meaningsOn(sim, 'h2'), ['app 3 h1'])
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    sim.run(6_000)
    assert.deepEqual(meaningsOn(sim, 'h2'), ['app 3 h1'])
  })

  test('is not deployed anew by an up that keeps its image', () => {
    const sim = createSimulation(2)
    up(sim, 'h1', release(1))
    const before = recordsOn(sim, 'h2')
    up(sim, 'h2', { ...release(1), version: 'bbbbbbbb' })
    up(sim, 'h2', release(2), { recreate: false })
    assert.deepEqual(recordsOn(sim, 'h2'), before)
  })

  test('is remembered for the last ten other names of a service', () => {
    const sim = createSimulation(1)
    for (let number = 1; number <= 12; number++) up(sim, 'h1', release(number, `app:${number}`))
    assert.deepEqual([meaningsOn(sim, 'h1').length, meaningsOn(sim, 'h1')[0]], [11, 'app:2 2 h1'])
  })

  test('is forgotten once its service has neither a record nor a history', () => {
    const sim = createSimulation(1)
    up(sim, 'h1', release(1))
    const record = recordsOn(sim, 'h1').get('shop/web')
    sim.on('h1', (table) => table.put('image/old/web', record))
    up(sim, 'h1', release(2))
    assert.deepEqual([...recordsOn(sim, 'h1').keys()], ['shop/web'])
  })

  test('has no meaning once a host of an older release has deployed it', () => {
    const sim = createSimulation(2)
    up(sim, 'h1', release(1))
    sim.up('h2', { web: release(2) })
    sim.run(6_000)
    assert.deepEqual(meaningsOn(sim, 'h1'), [])
  })

  test('means the image that the service runs on all hosts, whatever partitions came before', () => {
    for (let seed = 1; seed <= 8; seed++) {
      const sim = createSimulation(3, seed)
      const anyHost = (): string => `h${1 + Math.floor(3 * sim.random())}`
      for (let number = 1; number <= 5; number++) {
        sim.partition({ side: sim.random() < 0.6 ? [anyHost()] : [] })
        up(sim, anyHost(), release(number))
      }
      sim.partition({ side: [] })
      sim.run(20_000)
      for (const { id, view } of sim.hosts) {
        const running = view!.state.services.get('shop/web')?.spec.image_mark
        assert.equal(meaningsOn(sim, id)[0]?.split(' ')[1], running, `seed ${seed}, ${id}`)
      }
    }
  })
})

test('hosts retain the images of recent releases, and one copy of those of the last ten', () => {
  const sim = createSimulation(1)
  const retained = () => {
    const lists = findRetainedImages(sim.host('h1').view!.state, recordsOn(sim, 'h1'))
    return Object.values(lists.retained).map((images) =>
      [...new Set(images.map(({ image_mark }) => Number(image_mark)))].sort((a, b) => a - b),
    )
  }
  for (let number = 1; number <= 12; number++) up(sim, 'h1', release(number))
  assert.deepEqual(retained(), [
    [10, 11, 12],
    [3, 4, 5, 6, 7, 8, 9, 10, 11, 12],
  ])
  sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
  sim.run(6_000)
  assert.deepEqual(retained(), [[12], []])
})

describe('an image for another processor', () => {
  const hostsOf = (changes: Partial<ServiceSpec>): string[] => {
    const sim = createSimulation(2)
    up(sim, 'h1', placed({ arch: 'arm64' }, changes))
    return sim.where('web')
  }

  test('runs nowhere, unless platform lets its home emulate it', () => {
    assert.deepEqual(hostsOf({ image_arch: 'arm64' }), [])
    assert.deepEqual(hostsOf({ image_arch: 'arm64', image_platform: 'linux/arm64' }), ['h1'])
  })

  test('keeps running on its home if an older release has deployed it', () => {
    assert.deepEqual(hostsOf({}), ['h1'])
  })
})
