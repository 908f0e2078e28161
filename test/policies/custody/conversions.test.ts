import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import { placeOneOff } from '../../../src/scheduler/place-one-off.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import { planAnchors } from '../../../src/scheduler/volumes/plan-anchors.ts'
import { forgetVolumes } from '../../../src/scheduler/volumes/volume-edits.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { toTransferId } from '../../../src/spec/service/volume-copies.ts'
import { printing } from './promoting.ts'
import { type CustodySimulation, simulateCustody, withData } from './simulated-custody.ts'

const SOURCE = '/srv/shop/data'
const OUTDATED = /mounts \.\/data, whose data is now in the volume files/
const UNFINISHED = /the volume files lacks the current data of \.\/data/

const onFolder = (source = SOURCE, placement: Partial<ServiceSpec['placement']> = {}) =>
  withData(
    [],
    {
      host: { Binds: [`${source}:/data`] },
      paths: [{ source, path: './data', hosts: ['h1', 'h2'] }],
    },
    { has_folder: true, of_home: [`path ${source}`], ...placement },
  )

const onVolume = (Source = 'files', Target = '/data') =>
  withData([Source], {
    version: 'bbbbbbbb',
    host: { Mounts: [{ Type: 'volume', Source, Target }] },
  })

const deployed = (services: Record<string, ServiceSpec> = {}) =>
  simulateCustody({ app: onFolder(), ...services }, { hosts: 2 })

const phase = (sim: CustodySimulation) =>
  sim.host('h1').view?.state.custody.conversions.get('files')?.phase

/** As from a laptop. Resolves to the reason if it fails. */
const convert = (sim: CustodySimulation, signal = new AbortController().signal) => {
  const id = toTransferId(sim.host('h1').table.now(), 'abcd')
  const request = {
    id,
    project: 'shop',
    source: '/home/me/data',
    path: './data',
    volume: 'files',
    key: 'files',
  }
  return sim.ask('h1', (custodian, view) =>
    custodian.convert(view, request, signal).then(() => '', String),
  )
}

const converted = async (given?: CustodySimulation) => {
  const sim = given ?? (await deployed())
  void convert(sim)
  await sim.run(15_000)
  assert.equal(phase(sim), 'done')
  return sim
}

const switchOver = async (sim: CustodySimulation) => {
  sim.up('h2', { app: onVolume() })
  await sim.run(15_000)
  assert.deepEqual(sim.where('app'), ['h1'])
  return sim
}

const down = (sim: CustodySimulation) => {
  sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
  return sim.run(5_000)
}

const cancel = (sim: CustodySimulation) => {
  sim.ask('h2', ({ cancelConversion }, view) => cancelConversion(view, 'files'))
  return sim.run(5_000)
}

describe('a converted folder', () => {
  test('is mounted by no replica or one-off, also after a reboot', async () => {
    const sim = await converted()
    sim.inject('power cut', 'h1')()
    await sim.run(40_000)
    assert.deepEqual(sim.where('app'), [])
    const request = { serviceKey: 'shop/app', spec: onFolder(), usesLocalPath: false }
    assert.throws(() => placeOneOff(sim.host('h2').view!, request), /waits for an up with/)
    await switchOver(sim)
  })

  test('is refused to a rollback, and to an up from any checkout, also after down', async () => {
    const sim = await switchOver(await converted())
    assert.throws(
      () => sim.on('h2', (table, view) => rollbackService(table, view, 'shop/app')),
      OUTDATED,
    )
    await down(sim)
    assert.throws(() => sim.up('h2', { app: onFolder('/home/ann/data') }), OUTDATED)
  })

  test('is no target of an automatic rollback', async () => {
    const sim = await converted()
    sim.up('h1', { app: { ...onVolume(), image: 'bad' } })
    await sim.run(60_000)
    const { spec, converged } = sim.host('h1').view!.state.services.get('shop/app')!
    assert.deepEqual([spec.placement.volumes, converged], [['files'], undefined])
  })

  test('is not copied over a volume that has been in use', async () => {
    const sim = await switchOver(await converted())
    await down(sim)
    assert.match(
      await Promise.race([convert(sim), sim.run(1_000).then(String)]),
      /has become the volume files/,
    )
  })

  test('serves again after a cancellation, and then the volume is refused', async () => {
    const sim = await converted()
    await cancel(sim)
    assert.deepEqual(sim.where('app'), ['h1'])
    assert.throws(() => sim.up('h1', { app: onVolume() }), UNFINISHED)
    await switchOver(await converted(sim))
    assert.deepEqual(sim.having('superseded', 'files'), ['h1'])
    assert.throws(() => cancel(sim), printing(/offline: serfnode down app -p shop$/))
  })

  test('may be mounted again after down -v', async () => {
    const sim = await switchOver(await converted())
    await down(sim)
    sim.on('h1', (table, view) => forgetVolumes(table, view, () => true))
    sim.up('h1', { app: onFolder() })
  })
})

describe('the volume of a converted folder', () => {
  test('must be mounted in its place by the first up only', async () => {
    const sim = await converted()
    for (const app of [onVolume('flies'), onVolume('files', '/dat')])
      assert.throws(() => sim.up('h1', { app }), /does not mount there/)
    await switchOver(sim)
    sim.up('h1', { app: onVolume('files', '/other') })
  })

  test('must be mounted with a subpath in place of a part of the folder', async () => {
    const part = { ...onFolder(`${SOURCE}/img`), paths: [] }
    const sim = await converted(await deployed({ part }))
    assert.throws(() => sim.up('h1', { part: onVolume() }), /does not mount there/)
    const mount = {
      Type: 'volume',
      Source: 'files',
      Target: '/data',
      VolumeOptions: { Subpath: 'img' },
    } as const
    sim.up('h1', { part: { ...onVolume(), host: { Mounts: [mount] } } })
  })

  test('is kept from a prune, and found from another host after down', async () => {
    const sim = await converted()
    await down(sim)
    const { volumes } = planAnchors(sim.host('h1').view!, { names: new Set(['files']), mounts: [] })
    assert.ok(volumes.has('files'))
    await switchOver(sim)
  })

  test('is not replaced by an empty one, and can be made again', async () => {
    const sim = await converted()
    sim.disk('h1').remove('files')
    await sim.run(3_000)
    assert.throws(() => sim.up('h1', { app: onVolume() }), /is gone or incomplete/)
    await switchOver(await converted(sim))
  })
})

describe('a conversion', () => {
  for (const fault of ['power cut', 'restart of the agent', 'full disk', 'closed command'] as const)
    for (const step of ['copying', 'stopping', 'committing'])
      test(`ends on either the folder or the whole volume: ${fault} while ${step}`, async () => {
        const [sim, command] = [await deployed(), new AbortController()]
        void convert(sim, command.signal)
        await sim.run(500)
        await sim.until(() => phase(sim) === step)
        assert.throws(() => sim.up('h1', { app: onVolume() }), /is being turned into a volume/)
        const heal = fault === 'closed command' ? command.abort() : sim.inject(fault, 'h1')
        await sim.run(3_000)
        heal?.()
        await sim.run(40_000)
        assert.deepEqual(sim.having('incoming', 'files'), [])
        if (phase(sim) !== 'done') {
          assert.deepEqual(sim.where('app'), ['h1'])
          assert.throws(() => sim.up('h1', { app: onVolume() }), UNFINISHED)
          await converted(sim)
        }
        assert.deepEqual(sim.where('app'), [])
        await switchOver(sim)
      })

  const constraints = [{ key: 'node.hostname', is: true, value: 'h2' }]
  const REFUSALS: Record<string, [(sim: CustodySimulation) => unknown, RegExp]> = {
    'a volume of that name on any host': [
      (sim) => sim.disk('h2').put('files', { rows: 1n }),
      /exists already/,
    ],
    'a folder on each of two hosts': [
      (sim) => sim.up('h1', { other: onFolder(SOURCE, { constraints }) }),
      /h1 and h2 each have their own/,
    ],
    'a global service': [
      (sim) => sim.up('h1', { other: onFolder(SOURCE, { is_global: true }) }),
      /mode: global/,
    ],
    'the folders of two checkouts': [
      (sim) => sim.up('h1', { other: onFolder('/old/data') }),
      /deployed both as/,
    ],
    'a user in another project': [
      (sim) => sim.up('h1', { app: onFolder() }, 'blog'),
      /blog\/app of another project/,
    ],
    'a project that is down': [down, /no deployed service of shop mounts it/],
  }
  for (const [what, [prepare, reason]] of Object.entries(REFUSALS))
    test(`is refused for ${what}`, async () => {
      const sim = await deployed()
      await prepare(sim)
      await sim.run(5_000)
      assert.match(await Promise.race([convert(sim), sim.run(1_000).then(String)]), reason)
    })
})
