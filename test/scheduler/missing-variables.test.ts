import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toSettingsView } from '../../src/host/settings-view.ts'
import { applyProject } from '../../src/scheduler/desired-state.ts'
import {
  readHostSettings,
  settingsHash,
  writeHostSettings,
} from '../../src/scheduler/host-settings.ts'
import { capabilityLabels } from '../../src/spec/versions/capabilities.ts'
import { actionsOf, openRoutedHost } from '../operations/up/routes/routed-host.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const WEB = '  web: { image: app, network_mode: none }\n'

const modes = (sim: Simulation) =>
  sim.hosts.map(({ table, view }) => toSettingsView(table, view!).settings['missing_variables'])

const upgrade = (sim: Simulation, id: string): void => {
  sim.host(id).engineLabels = capabilityLabels()
  sim.host(id).boot()
  sim.run(8_000)
}

const found = (count: number): Simulation => {
  const sim = createSimulation(count)
  for (const host of sim.hosts) {
    host.engineLabels = capabilityLabels()
    host.boot([])
  }
  sim.run(8_000)
  return sim
}

const makeSpec = async (t: Parameters<typeof openRoutedHost>[0]) => {
  const { up, specOf } = await openRoutedHost(t)
  await up(WEB)
  return specOf('web')
}

describe('missing_variables', () => {
  test('is refuse in a new cluster, also after its first up, and after an older host has joined', async (t) => {
    const sim = found(2)
    assert.deepEqual(modes(sim), ['refuse', 'refuse'])
    await actionsOf(sim, 'h2').up('shop', { web: await makeSpec(t) }, {})
    sim.run(3_000)
    sim.host('h2').engineLabels = {}
    sim.host('h2').boot()
    sim.run(8_000)
    upgrade(sim, 'h1')
    upgrade(sim, 'h2')
    assert.deepEqual(modes(sim), ['refuse', 'refuse'])
  })

  test('is refuse in a new cluster whose first container is a one-off', async (t) => {
    const [sim, spec] = [found(1), await makeSpec(t)]
    const { table, view } = sim.host('h1')
    const reserveOneOff = () => applyProject(table, view!, 'shop', { services: { web: spec } })
    await actionsOf(sim, 'h1', { reserveOneOff }).reserve('shop', {
      service: 'web',
      spec,
      name: 'a',
    })
    sim.run(1_000)
    assert.deepEqual(modes(sim), ['refuse'])
  })

  test('stays unset after an upgrade, even if nothing was deployed before', async (t) => {
    const sim = createSimulation(2)
    for (const { id } of sim.hosts) upgrade(sim, id)
    await actionsOf(sim, 'h1').up('shop', { web: await makeSpec(t) }, {})
    sim.run(3_000)
    assert.deepEqual(modes(sim), [undefined, undefined])
  })

  test('stays unset if a new host joins older ones, and deploys', async (t) => {
    const sim = createSimulation(2)
    sim.host('h2').engineLabels = capabilityLabels()
    sim.host('h2').boot([])
    sim.run(8_000)
    await actionsOf(sim, 'h2').up('shop', { web: await makeSpec(t) }, {})
    sim.run(3_000)
    assert.deepEqual(modes(sim), [undefined, undefined])
  })

  test('stays unset if new hosts have replaced all older ones', async (t) => {
    const [sim, web] = [createSimulation(2), await makeSpec(t)]
    sim.up('h1', { web })
    for (const host of sim.hosts) {
      sim.run(8_000)
      host.engineLabels = capabilityLabels()
      host.boot([])
    }
    sim.run(8_000)
    await actionsOf(sim, 'h1').up('blog', { web }, {})
    sim.run(3_000)
    assert.deepEqual(modes(sim), [undefined, undefined])
  })

  test('stays unset if a new host deploys before it has reached the cluster', async (t) => {
    const sim = createSimulation(2)
    upgrade(sim, 'h1')
    sim.partition({ side: ['h2'] })
    sim.host('h2').engineLabels = capabilityLabels()
    sim.host('h2').boot([])
    sim.run(25_000)
    await actionsOf(sim, 'h2').up('shop', { web: await makeSpec(t) }, {})
    assert.deepEqual(modes(sim), [undefined, 'refuse'])
    sim.partition({ side: [] })
    sim.run(8_000)
    assert.deepEqual(modes(sim), [undefined, undefined])
  })

  test('is changed by host set, restarts no node, and outlasts the settings of an older host', async () => {
    const sim = createSimulation(2)
    upgrade(sim, 'h1')
    const set = async (missing_variables: string) => {
      await actionsOf(sim, 'h1').updateSettings({ missing_variables })
      sim.run(3_000)
      sim.on('h2', (table) => writeHostSettings(table, {}))
      assert.equal(settingsHash(readHostSettings(sim.host('h2').table)), undefined)
      return modes(sim)
    }
    assert.deepEqual(await set('refuse'), ['refuse', 'refuse'])
    assert.deepEqual(await set('warn'), ['warn', 'warn'])
    await actionsOf(sim, 'h1').updateSettings({ consul: 'on' })
    assert.equal(modes(sim)[0], 'warn')
    assert.deepEqual(await set(''), ['refuse', 'refuse'])
    await assert.rejects(set('never'), /missing_variables: expected refuse or warn/)
  })
})
