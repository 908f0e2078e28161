// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { describeError } from '../../../src/lib/errors.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import {
  app,
  type ComposeFile,
  constrained,
  loadSpecs,
  openCluster,
  standby,
  WITH_FAILOVER,
} from './deployed-file.ts'

const LABELLED = constrained('node.labels.edge == yes')
const SOCKET = '/var/run/docker.sock:/docker.sock'
const LAN = { networks: { lan: { external: true } } }
const SUBNET = { networks: { default: { ipam: { config: [{ subnet: '10.9.0.0/16' }] } } } }
const IMAGE_MOUNT = { volumes: [{ type: 'image', source: 'models', target: '/models' }] }
const DATA = { volumes: ['data:/data'] }
const PROTECTED = { volumes: { data: WITH_FAILOVER } }
const ANONYMOUS = { image: IMAGE_WITH_VOLUME }
const BESIDE_ANONYMOUS = app({ ...ANONYMOUS, volumes: ['data:/unused'] }, PROTECTED)
const mounting = (...volumes: string[]) => app({ volumes })

/** The cause that a file has, and the file after each of the ways that the advice offers. */
const CASES: [cause: string, written: ComposeFile, ...advised: ComposeFile[]][] = [
  [
    'writable-folder ./data',
    mounting('./data:/data'),
    mounting('./data:/data:ro'),
    app(DATA, PROTECTED),
  ],
  ['writable-folder /srv/data', mounting('/srv/data:/data'), app(DATA, PROTECTED)],
  ['writable-file ./app.conf', mounting('./app.conf:/c'), mounting('./app.conf:/c:ro')],
  ['absolute-path /srv/html', mounting('/srv/html:/html:ro'), mounting('./html:/html:ro')],
  [
    'large-path ./videos',
    mounting('./videos:/data:ro'),
    mounting('./videos/new:/data:ro'),
    app({ volumes: ['data:/data:ro'] }, PROTECTED),
  ],
  [
    'socket /var/run/docker.sock',
    mounting(SOCKET),
    app({ volumes: [`${SOCKET}:ro`], ...LABELLED }),
  ],
  [
    'system-path /proc',
    mounting('/proc:/host:ro'),
    app({ volumes: ['/proc:/host:ro'], deploy: { mode: 'global' } }),
    app({ volumes: ['/proc:/host:ro'], ...LABELLED }),
  ],
  ['no-standby shop_data', app(DATA, { volumes: { data: {} } }), app(DATA, PROTECTED)],
  ['no-failover', app(DATA, { volumes: { data: standby('5m') } }), app(DATA, PROTECTED)],
  [
    'volume-driver shop_disk',
    app({ volumes: ['disk:/data'] }, { volumes: { disk: { driver_opts: { type: 'ext4' } } } }),
    app(DATA, PROTECTED),
  ],
  [
    'constraint node.hostname == h1',
    app(constrained('node.hostname == h1')),
    app({}),
    app(LABELLED),
  ],
  ['device', app({ devices: ['/dev/dri'] }), app({ devices: ['/dev/dri'], ...LABELLED })],
  [
    'host-network',
    app({ network_mode: 'host' }),
    app({ ports: ['80:80'] }),
    app({ network_mode: 'host', ...LABELLED }),
  ],
  [
    'local-network lan',
    app({ networks: ['lan'] }, LAN),
    app({}),
    app({ networks: ['lan'], ...LABELLED }, LAN),
  ],
  [
    'fixed-address shop_default',
    app({ networks: { default: { ipv4_address: '10.9.0.9' } } }, SUBNET),
    app({}, SUBNET),
  ],
  ['mounted-image', app(IMAGE_MOUNT), app({ ...IMAGE_MOUNT, ...LABELLED })],
  [
    'volumes-from',
    { services: { app: DATA, web: { volumes_from: ['app'] } }, ...PROTECTED },
    { services: { app: DATA, web: DATA }, ...PROTECTED },
  ],
]

describe("after following the advice, a service survives its host's death", () => {
  for (const [cause, written, ...ways] of CASES)
    test(`for ${cause}`, async () => {
      for (const advised of ways) {
        const sim = await openCluster()
        for (const id of ['h1', 'h2']) sim.setHost(id, { labels: { edge: 'yes' } })
        await sim.deploy(written)
        assert.deepEqual([...new Set(sim.causes())], [cause])
        await sim.deploy(advised)
        await sim.assertSurvives(...Object.keys(advised.services))
      }
    })

  for (const host of ['h1', 'h2'])
    test(`for an anonymous volume on ${host}, and keeps its data`, async () => {
      const sim = await openCluster()
      await sim.deploy(app({ ...ANONYMOUS, ...constrained(`node.hostname == ${host}`) }))
      await sim.deploy(app(ANONYMOUS))
      assert.deepEqual(sim.causes(), ['anonymous-volume /data'])
      if (host === 'h2') {
        await assert.rejects(sim.deploy(BESIDE_ANONYMOUS), (error) =>
          describeError(error).endsWith('first move its other data: serfnode move shop/app h1'),
        )
        sim.move('h2', 'h1', 'app')
        await sim.until(() => `${sim.where('app')}` === 'h1')
      }
      await sim.deploy(BESIDE_ANONYMOUS)
      await sim.assertSurvives('app')
    })

  test('for an anonymous volume that is only a cache', async () => {
    const sim = await openCluster()
    await sim.deploy(app({ volumes: ['/data'] }))
    assert.equal(sim.risks()[0]?.code, 'anonymous-volume')
    await sim.deploy(app({ tmpfs: ['/data'] }))
    await sim.assertSurvives('app')
  })

  test('for the spec of an older release', async () => {
    const [sim, file] = [await openCluster(), mounting('./html:/html:ro')]
    const { paths: _, ...spec } = (await loadSpecs(file))['app']!
    sim.up('h1', {
      app: { ...spec, placement: { ...spec.placement, of_home: ['path /shop/html'] } },
    })
    await sim.run(5_000)
    assert.deepEqual(sim.causes(), ['old-spec'])
    await sim.deploy(file)
    await sim.assertSurvives('app')
  })

  for (const [cause, file, unfit, fit] of [
    ['architecture amd64', app({}), { arch: 'arm64' }, { arch: 'amd64' }],
    [
      'capacity h2',
      app({ deploy: { resources: { reservations: { memory: '500M' } } } }),
      { memory: 1e8 },
      { memory: 1e9 },
    ],
  ] as const)
    test(`for ${cause}`, async () => {
      const sim = await openCluster(2)
      Object.assign(sim.host('h2'), unfit, { wakeAt: 0 })
      await sim.run(2_000)
      await sim.deploy(file)
      assert.deepEqual(sim.causes(), [cause])
      Object.assign(sim.host('h2'), fit, { wakeAt: 0 })
      await sim.run(2_000)
      await sim.assertSurvives('app')
    })

  test('for a drained host', async () => {
    const sim = await openCluster(2)
    sim.setHost('h2', { drained: true })
    await sim.deploy(app({}))
    assert.deepEqual(sim.causes(), ['drained h2'])
    sim.setHost('h2', { drained: false })
    await sim.run(2_000)
    await sim.assertSurvives('app')
  })

  test('for a scheduled job on two hosts', async () => {
    const sim = await openCluster(2)
    await sim.deploy(app({ 'x-serfnode': { schedule: '0 3 * * *' } }))
    assert.deepEqual(sim.causes(), ['quorum'])
  })

  for (const [causes, file] of [
    [['quorum', 'quorum'], app({ 'x-serfnode': { on_cut: 'majority' } })],
    [['two-hosts', 'quorum'], app(DATA, PROTECTED)],
  ] as const)
    test(`for ${causes[0]}, where the death of either of the last two hosts stops it`, async () => {
      const sim = await openCluster()
      const boot = sim.inject('power cut', 'h3')
      await sim.run(40_000)
      await sim.deploy(file)
      assert.deepEqual(sim.causes(), causes)
      boot()
      await sim.run(25_000)
      await sim.assertSurvives('app')
    })
})
