import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatReason } from '../../src/lib/steps.ts'
import { localAssignments } from '../../src/scheduler/assignments.ts'
import { deleteServices, scaleServices } from '../../src/scheduler/desired-state.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { currentNotices } from '../../src/views/placement-view.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const web = (letter: string, overrides: Partial<ServiceSpec> = {}) =>
  spec({ version: letter.repeat(8), replicas: 3, ...overrides })
const running = (services: Record<string, ServiceSpec> = { web: web('a') }): Simulation => {
  const sim = createSimulation(3)
  sim.up('h1', services)
  sim.run(8_000)
  return sim
}
const serviceView = (sim: Simulation, name = 'web') =>
  toServiceViews(sim.host('h2').view!, new Map()).find((service) => service.name === name)
const versions = (sim: Simulation): string =>
  sim.hosts
    .flatMap(({ isOn, containers }) =>
      isOn ? [...containers.values()].map((container) => container.spec.version[0]) : [],
    )
    .join('')
const AFTER_JOB = {
  needs: [{ service: 'migrate', condition: 'service_completed_successfully' as const }],
}

describe('an update', () => {
  test('replaces one replica at a time, across all hosts', () => {
    const sim = running()
    sim.up('h3', { web: web('b') })
    sim.run(8_000, () => assert.equal(sim.where('web').length >= 2, true))
    assert.deepEqual([versions(sim), serviceView(sim)?.state], ['bbb', 'ready'])
  })

  test('continues when the host that received it dies', () => {
    const sim = running()
    sim.up('h3', { web: web('b') })
    sim.run(500)
    sim.host('h3').kill()
    sim.run(20_000)
    assert.deepEqual([versions(sim), serviceView(sim)?.state], ['bbb', 'ready'])
  })

  test('that fails rolls back to the last stable version, with the current replica count', () => {
    const sim = running()
    sim.up('h3', { web: web('b') })
    sim.up('h3', { web: web('c', { image: 'bad', replicas: 2 }) })
    sim.run(8_000)
    assert.deepEqual([versions(sim), serviceView(sim)?.trouble?.version], ['aa', 'cccccccc'])
  })

  test('does not roll back to a version that never ran', () => {
    const sim = running({ web: web('a', { image: 'bad' }) })
    sim.up('h3', { web: web('b', { image: 'bad' }) })
    sim.run(5_000)
    assert.deepEqual([versions(sim), serviceView(sim)?.state], ['bbb', 'failed'])
  })

  test('does not start if its migration fails', () => {
    const sim = running({ migrate: spec({ image: 'job' }), web: web('a', AFTER_JOB) })
    sim.starts.length = 0
    sim.up('h3', { migrate: web('b', { image: 'bad', replicas: 1 }), web: web('b', AFTER_JOB) })
    sim.run(8_000)
    assert.deepEqual(
      [`${sim.starts}`.includes('web'), serviceView(sim)?.trouble?.reason],
      [false, 'dependency migrate failed'],
    )
  })

  test('on both sides of a partition keeps the later one, and all hosts report that', () => {
    const sim = running()
    sim.partition({ side: ['h1'] })
    sim.run(15_000)
    sim.up('h2', { web: web('b') })
    sim.run(100)
    sim.up('h1', { web: web('c') })
    sim.run(10_000)
    sim.partition({ side: [] })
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

  test('is refused if it would give a stateful service the paths of another host', () => {
    const withPath = (path: string) => ({
      db: placed({ has_data: true, of_home: [`path ${path}`] }),
    })
    assert.throws(() => running(withPath('/a')).up('h2', withPath('/b')), /run up on h1/)
  })
})

describe('a service', () => {
  test('fails if a dependency has failed', () => {
    const sim = running({ migrate: spec({ image: 'bad' }), web: web('a', AFTER_JOB) })
    assert.deepEqual([serviceView(sim)?.state, sim.where('web')], ['failed', []])
    assert.match(
      formatReason(serviceView(sim)!.trouble!),
      /^cannot start: dependency migrate failed; .*: serfnode logs migrate$/,
    )
  })

  test('fails if no host fits, even if it is running or global', () => {
    const constraints = [{ key: 'node.hostname', is: true, value: 'none' }]
    const sim = running()
    sim.up('h2', { web: placed({ constraints }), all: placed({ constraints, is_global: true }) })
    assert.deepEqual(
      [serviceView(sim)?.state, serviceView(sim, 'all')?.state],
      ['failed', 'failed'],
    )
  })

  test('cannot publish a port that another service publishes', () => {
    const published = spec({ ports: [{ target: 80, published: '8080' }] })
    assert.throws(
      () => running({ web: published }).up('h2', { blog: published }),
      /shop\/blog and shop\/web both publish port 8080.*--remove-orphans removes/,
    )
  })

  test('under a new project name is led back to the old one, which has its port and its data', () => {
    const web = spec({ ports: [{ target: 80, published: '8080' }] })
    const sim = running({ web })
    assert.throws(() => sim.up('h2', { web }, 'store'), /another port; if .* -p shop, [^;]*$/)
  })

  test('stays scaled until the count in its file changes', () => {
    const sim = running()
    sim.on('h2', (table, view) => scaleServices(table, view, 'shop', { web: 5 }))
    sim.up('h2', { web: web('b') })
    assert.equal(serviceView(sim)?.wanted, 5)
    sim.up('h2', { web: web('b', { replicas: 2 }) })
    assert.equal(serviceView(sim)?.wanted, 2)
  })

  test('is removed after its dependents, and leaves no spec in the table', () => {
    const sim = running({
      db: spec(),
      web: web('a', { needs: [{ service: 'db', condition: 'service_started' }] }),
    })
    sim.on('h2', (table, view) => deleteServices(table, view, 'shop'))
    const { services } = localAssignments(sim.host('h2').view!, {
      containers: new Map(),
      isSaved: () => true,
    })['shop']!
    assert.deepEqual([services['web']?.deletion, services['db']?.deletion], ['now', 'later'])
    sim.run(5_000)
    assert.equal(versions(sim), '')
    assert.doesNotMatch(JSON.stringify(sim.host('h3').table.all()), /"spec"/)
  })

  test('keeps running when the table has invalid records', () => {
    const sim = running()
    sim.on('h2', (table) => {
      for (const key of ['host/x', 'service/shop/x', 'order/h1', 'move/shop/web/1', 'notice/x'])
        table.put(key, { labels: 7 })
      table.put('service/shop/a b\n', table.get('service/shop/web')?.value)
    })
    sim.run(3_000)
    assert.deepEqual([versions(sim), serviceView(sim)?.state], ['aaa', 'ready'])
  })
})
