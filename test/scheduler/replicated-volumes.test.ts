import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import { listReplicators } from '../../src/operations/backup/restore/restore-guards.ts'
import { toDownTarget } from '../../src/operations/down/down-target.ts'
import { listMountSources } from '../../src/operations/mounts/mount-sources.ts'
import { describeServiceState } from '../../src/operations/progress/service-state.ts'
import { selectVolumes, toVolumeScope } from '../../src/operations/volumes/project-volumes.ts'
import {
  type Access,
  withKeepers,
} from '../../src/operations/volumes/replicated/keeper-services.ts'
import {
  requireCopies,
  requireIdleCopies,
} from '../../src/operations/volumes/replicated/retire-copies.ts'
import { listVolumeSets } from '../../src/policies/custody/archives/volume-sets.ts'
import { findImpacts } from '../../src/policies/risks/find-impacts.ts'
import { withReplicatedMounts } from '../../src/runtime/mounts/replicated-mounts.ts'
import { scaleServices } from '../../src/scheduler/desired-state.ts'
import { checkVolumeForms } from '../../src/scheduler/volumes/replicated-volumes.ts'
import { diagnoseCluster } from '../../src/views/diagnosis/cluster-diagnosis.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import { describeImpact } from '../../src/views/text/describe-impact.ts'
import { guessScan, toSpecs } from '../policies/risks/compose-specs.ts'
import { loadSpecs, openCluster } from '../policies/risks/deployed-file.ts'
import { loadProject } from '../spec/compose/load-project.ts'

const KEY = { 'x-serfnode': { replicated: true } }
const USER = { image: 'app', volumes: ['files:/files'] }

const load = (services: object, files: object = KEY) =>
  loadProject(JSON.stringify({ services, volumes: { files } }))

const convert = async (services: object, access?: Access) =>
  toSpecs(withKeepers(await load(services), new Map(access ? [['files', access]] : [])), guessScan)

const deploy = async (services: object, access: Access) => {
  const sim = await openCluster()
  sim.up('h1', await convert(services, access))
  await sim.run(15_000)
  return sim
}

type Cluster = Awaited<ReturnType<typeof openCluster>>
const viewOf = (sim: Cluster) => sim.hosts.find(({ isOn }) => isOn)!.view!
const impactsOf = (sim: Cluster) => findImpacts(viewOf(sim), sim.risks()).map(describeImpact)

describe('x-serfnode.replicated', () => {
  const CONFLICTS: [RegExp, object, object?][] = [
    [/remove standby/, { web: USER }, { 'x-serfnode': { replicated: true, standby: '5m' } }],
    [/remove external/, { web: USER }, { ...KEY, external: true }],
    [/driver_opts/, { web: USER }, { ...KEY, driver_opts: { type: 'tmpfs' } }],
    [/write it below x-serfnode/, { web: USER }, { replicated: true }],
    [/write it at the volume/, { web: { ...USER, ...KEY } }, {}],
    [/members/, { web: { ...USER, 'x-serfnode': { members: true } } }],
    [
      /subpath/,
      {
        web: {
          image: 'a',
          volumes: [{ type: 'volume', source: 'files', target: '/f', volume: { subpath: 'a' } }],
        },
      },
    ],
    [/files-mount; rename yours/, { web: USER, 'files-mount': { image: 'a', profiles: ['off'] } }],
  ]
  for (const [message, services, files] of CONFLICTS)
    test(`is refused with ${message.source}`, () => assert.rejects(load(services, files), message))

  test('changes nothing in a service while the volume is plain', async () => {
    assert.deepEqual(
      await convert({ web: USER }),
      toSpecs(await load({ web: USER }, {}), guessScan),
    )
  })

  test('updates start-first only for all hosts', async () => {
    const orders = ([undefined, 'one-host', 'all-hosts'] as const).map(
      async (access) => (await convert({ web: USER }, access)).web!.in_place,
    )
    assert.deepEqual(await Promise.all(orders), [true, true, false])
  })

  test('binds a folder that the engine does not create, and that still counts as the volume', async () => {
    const { web } = await convert(
      { web: { image: 'a', volumes: ['files:/files:ro'] } },
      'all-hosts',
    )
    const host = withReplicatedMounts(web!.host, web!)
    assert.deepEqual(
      [host.Binds, host.Mounts],
      [
        [],
        [
          {
            Type: 'bind',
            Source: '/run/serfnode/volumes/shop_files/live/data',
            Target: '/files',
            ReadOnly: true,
          },
        ],
      ],
    )
    assert.deepEqual(listMountSources(host, []), listMountSources(web!.host, []))
  })

  test('has its users and its two services removed for a restore', async () => {
    const project = await load({ web: USER, db: { image: 'a' } })
    assert.deepEqual(listReplicators(project, [{ name: 'shop_files.copy.2' }]), [
      'web',
      'files-copy',
      'files-mount',
    ])
    assert.deepEqual(listReplicators(project, [{ name: 'shop_other.copy.2' }]), [])
  })

  test('has its two services taken down with its last user', async () => {
    const project = await load({ web: USER, worker: USER })
    const existing = ['web', 'worker', 'files-copy', 'files-mount']
    const select = async (...services: string[]) =>
      (
        await toDownTarget({ name: 'shop', project }, { services }, 'enabled', {
          engine: {},
        } as never)
      ).select?.(existing)
    assert.deepEqual(
      [await select('web'), await select('web', 'worker'), await select()],
      [['web'], existing, existing],
    )
  })

  test('has its copies deleted by down -v of the file', async () => {
    const Labels = { 'com.docker.compose.project': 'shop' }
    const volumes = ['shop_files.copy.2', 'shop_other.copy.2'].map((Name) => ({ Name, Labels }))
    assert.deepEqual(selectVolumes(volumes as never, toVolumeScope(await load({ web: USER }))), [
      { name: 'shop_files.copy.2' },
    ])
  })
})

describe('a replicated volume on three hosts', () => {
  test('lets replicas spread, and is in the backup once', async () => {
    const sim = await deploy({ web: { ...USER, scale: 3 } }, 'all-hosts')
    assert.deepEqual(sim.where('web').toSorted(), ['h1', 'h2', 'h3'])
    assert.deepEqual(impactsOf(sim), ['shop/web: disturbed for about 10s; loses nothing'])
    const { sets, omitted } = listVolumeSets(viewOf(sim))
    assert.deepEqual(
      [sets.map(({ volumes, replicated }) => [volumes, replicated]), omitted],
      [[[[{ name: 'shop_files', service: 'shop/web' }], 'files']], []],
    )
  })

  test('counts its whole copies in problems, ps and the dashboard, and cannot be replaced while deployed or a host is away', async () => {
    const sim = await deploy({ web: { ...USER, scale: 2 } }, 'all-hosts')
    const look = () => ({
      placement: toPlacementView(viewOf(sim), 0),
      services: toServiceViews(viewOf(sim), new Map()),
      members: [],
      clock: 0,
    })
    assert.throws(() => requireIdleCopies(look().placement, ['shop_files']), /while it is deployed/)
    assert.equal(requireCopies(look().placement, ['shop_files']).length, 3)
    sim.host('h3').kill()
    await sim.run(60_000)
    assert.match(
      JSON.stringify(diagnoseCluster(look())),
      /shop\/files-copy has 2 of 3 copies whole/,
    )
    const { placement: hosts, services } = look()
    const copies = services.find(({ copies_of }) => copies_of)!
    assert.match(describeServiceState(copies), /^2 of 3 copies whole/)
    const { items } = buildModel({ ...emptyClusterData(), hosts, services } as never, 0)
    const { volume, state } = items.get('service/shop/files-copy') ?? {}
    assert.deepEqual([volume, state], ['shop_files', 'has 2 of 3 copies whole'])
    assert.match(impactsOf(sim)[0]!, /^shop\/web: down until you act/)
    assert.throws(() => requireCopies(look().placement, ['shop_files']), /h3 is away with a copy/)
    assert.deepEqual(requireIdleCopies(look().placement, ['shop_other']), [])
  })

  test('keeps single users together, and moves them only after their host is fenced', async () => {
    const sim = await deploy({ web: USER, worker: USER }, 'one-host')
    const [first] = sim.where('files-mount')
    assert.deepEqual([sim.where('web'), sim.where('worker'), sim.causes()], [[first], [first], []])
    assert.match(impactsOf(sim)[0]!, /about 45s; loses nothing/)
    sim.host(first!).kill()
    await sim.run(25_000)
    assert.deepEqual([...sim.where('web'), ...sim.where('files-mount')], [])
    await sim.until(() =>
      ['web', 'worker', 'files-mount'].every((name) => sim.where(name).length > 0),
    )
    assert.deepEqual(
      [sim.where('web'), sim.where('worker')],
      Array(2).fill(sim.where('files-mount')),
    )
  })

  test('refuses a release that would mount it in another way, and another number of copies', async () => {
    const sim = await deploy({ web: { ...USER, scale: 2 } }, 'all-hosts')
    const check = async (name: string, access?: Access) =>
      checkVolumeForms(
        `shop/${name}`,
        (await convert({ web: USER }, access))[name]!,
        viewOf(sim).state,
      ) !== undefined
    assert.deepEqual(
      await Promise.all([
        check('web'),
        check('web', 'one-host'),
        check('files-mount', 'one-host'),
        check('web', 'all-hosts'),
        check('files-mount', 'all-hosts'),
      ]),
      [true, true, true, false, false],
    )
    assert.throws(
      () => sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { 'files-copy': 4 })),
      /cannot be scaled/,
    )
  })
})

describe('a network share', () => {
  const share = (type: string, o = 'addr=10.0.0.9') => ({
    driver_opts: { type, o, device: ':/files' },
  })
  const placementOf = async (files: object, keys = {}) => {
    const { volumes, has_data, is_once } = (
      await loadSpecs({ services: { web: { ...USER, ...keys } }, volumes: { files } })
    ).web!.placement
    return [volumes.length, has_data, is_once]
  }

  test('ties no service to a host, and has one writer in a partition unless the file has more', async () => {
    for (const type of ['nfs', 'nfs4', 'cifs'])
      assert.deepEqual(await placementOf(share(type)), [0, false, true])
    for (const keys of [
      { scale: 2 },
      { volumes: ['files:/files:ro'] },
      { 'x-serfnode': { on_cut: 'both' } },
    ])
      assert.deepEqual(await placementOf(share('nfs'), keys), [0, false, false])
  })

  test('is none if it is on the own host', async () => {
    for (const files of [
      share('nfs', 'addr=127.0.0.1'),
      share('nfs', 'addr=localhost,rw'),
      share('ext4'),
    ])
      assert.deepEqual(await placementOf(files), [1, true, false])
  })

  test('lets its service fail over', async () => {
    const sim = await openCluster()
    await sim.deploy({ services: { web: USER }, volumes: { files: share('nfs') } })
    await sim.assertSurvives('web')
  })
})
