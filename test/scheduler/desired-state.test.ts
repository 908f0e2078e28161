import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { localAssignments } from '../../src/scheduler/assignments.ts'
import { deleteServices, scaleServices } from '../../src/scheduler/desired-state.ts'
import { currentNotices } from '../../src/scheduler/placement-view.ts'
import { toServiceViews } from '../../src/scheduler/service-view.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const web = (letter: string, more: Partial<ServiceSpec> = {}) =>
  spec({ version: letter.repeat(8), replicas: 3, ...more })
const running = (services: Record<string, ServiceSpec> = { web: web('a') }): Simulation => {
  const sim = createSimulation(3)
  sim.up('h1', services)
  sim.run(8_000)
  return sim
}
const shown = (sim: Simulation, name = 'web') =>
  toServiceViews(sim.host('h2').view!, new Map()).find((one) => one.name === name)
const versions = (sim: Simulation): string =>
  sim.hosts
    .flatMap(({ isOn, containers }) =>
      isOn ? [...containers.values()].map((one) => one.spec.version[0]) : [],
    )
    .join('')
const AFTER_JOB = {
  needs: [{ service: 'migrate', condition: 'service_completed_successfully' as const }],
}

describe('an update', () => {
  test('replaces one replica after the other, over all hosts', () => {
    const sim = running()
    sim.up('h3', { web: web('b') })
    sim.run(8_000, () => assert.equal(sim.where('web').length >= 2, true))
    assert.deepEqual([versions(sim), shown(sim)?.state], ['bbb', 'ready'])
  })

  test('goes on when the host dies on which it was asked for', () => {
    const sim = running()
    sim.up('h3', { web: web('b') })
    sim.run(500)
    sim.host('h3').kill()
    sim.run(20_000)
    assert.deepEqual([versions(sim), shown(sim)?.state], ['bbb', 'ready'])
  })

  test('that fails goes back to what ran well, with the number of replicas that is wanted now', () => {
    const sim = running()
    sim.up('h3', { web: web('b') })
    sim.up('h3', { web: web('c', { image: 'bad', replicas: 2 }) })
    sim.run(8_000)
    assert.deepEqual([versions(sim), shown(sim)?.trouble?.version], ['aa', 'cccccccc'])
  })

  test('does not go back to what never ran', () => {
    const sim = running({ web: web('a', { image: 'bad' }) })
    sim.up('h3', { web: web('b', { image: 'bad' }) })
    sim.run(5_000)
    assert.deepEqual([versions(sim), shown(sim)?.state], ['bbb', 'failed'])
  })

  test('does not begin if its migration fails', () => {
    const sim = running({ migrate: spec({ image: 'job' }), web: web('a', AFTER_JOB) })
    sim.starts.length = 0
    sim.up('h3', { migrate: web('b', { image: 'bad', replicas: 1 }), web: web('b', AFTER_JOB) })
    sim.run(8_000)
    assert.deepEqual(
      [`${sim.starts}`.includes('web'), shown(sim)?.trouble?.reason],
      [false, 'dependency migrate failed'],
    )
  })

  test('on both sides of a cut leaves the later one, and all hosts say so', () => {
    const sim = running()
    sim.cut({ side: ['h1'] })
    sim.run(15_000)
    sim.up('h2', { web: web('b') })
    sim.run(100)
    sim.up('h1', { web: web('c') })
    sim.run(10_000)
    sim.cut({ side: [] })
    sim.run(10_000)
    assert.equal(versions(sim), 'ccc')
    for (const { view } of sim.hosts) {
      const texts = currentNotices(view!, 0).map(({ text }) => text)
      assert.match(
        `${texts}`,
        /shop\/web was changed on h2 and on h1 at once; the later change, on h1, is kept/,
      )
      assert.match(`${texts}`, /shop\/web ran twice/)
    }
  })

  test('is refused if it would give data the folders of another host', () => {
    const at = (path: string) => ({ db: placed({ has_data: true, of_home: [`path ${path}`] }) })
    assert.throws(() => running(at('/a')).up('h2', at('/b')), /run serfnode up on h1/)
  })
})

describe('a service', () => {
  test('has failed if what it waits for has', () => {
    const sim = running({ migrate: spec({ image: 'bad' }), web: web('a', AFTER_JOB) })
    assert.deepEqual([shown(sim)?.state, sim.where('web')], ['failed', []])
  })

  test('has failed if no host fits, though it runs or is global', () => {
    const constraints = [{ key: 'node.hostname', is: true, value: 'none' }]
    const sim = running()
    sim.up('h2', { web: placed({ constraints }), all: placed({ constraints, is_global: true }) })
    assert.deepEqual([shown(sim)?.state, shown(sim, 'all')?.state], ['failed', 'failed'])
  })

  test('is refused a port that another one has', () => {
    const open = spec({ ports: [{ target: 80, published: '8080' }] })
    assert.throws(
      () => running({ web: open }).up('h2', { blog: open }),
      /shop\/blog and shop\/web both publish port 8080/,
    )
  })

  test('stays scaled until its file has another number', () => {
    const sim = running()
    sim.on('h2', (table, view) => scaleServices(table, view, 'shop', { web: 5 }))
    sim.up('h2', { web: web('b') })
    assert.equal(shown(sim)?.wanted, 5)
    sim.up('h2', { web: web('b', { replicas: 2 }) })
    assert.equal(shown(sim)?.wanted, 2)
  })

  test('ends after those that need it, and leaves none of its settings behind', () => {
    const sim = running({
      db: spec(),
      web: web('a', { needs: [{ service: 'db', condition: 'service_started' }] }),
    })
    sim.on('h2', (table, view) => deleteServices(table, view, 'shop'))
    const { services } = localAssignments(sim.host('h2').view!)['shop']!
    assert.deepEqual([services['web']?.ends, services['db']?.ends], ['now', 'later'])
    sim.run(5_000)
    assert.equal(versions(sim), '')
    assert.doesNotMatch(JSON.stringify(sim.host('h3').table.all()), /"spec"/)
  })

  test('goes on beside records that are not as they should be', () => {
    const sim = running()
    sim.on('h2', (table) => {
      for (const key of ['host/x', 'service/shop/x', 'order/h1', 'move/shop/web/1', 'notice/x'])
        table.put(key, { labels: 7 })
      table.put('service/shop/a b\n', table.get('service/shop/web')?.value)
    })
    sim.run(3_000)
    assert.deepEqual([versions(sim), shown(sim)?.state], ['aaa', 'ready'])
  })
})
