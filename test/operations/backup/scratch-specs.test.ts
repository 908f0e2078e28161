import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  listCopied,
  toFolderVolume,
  toScratchSpec,
} from '../../../src/operations/backup/scratch/scratch-specs.ts'
import { parseProjectSpec } from '../../../src/spec/service/schema.ts'
import { SETTINGS, specsOf } from './fixtures.ts'

const RESOURCES = `
networks: { front: { external: true, name: proxy }, back: }
volumes:
  data:
  plain:
  nfs: { driver_opts: { type: nfs, device: ":/export" } }
  fixed: { name: production }
  foreign: { external: true }`

const copyOf = async (keys: string, changes = {}) => {
  const { db } = await specsOf(
    `services:\n  etcd: { image: app }\n  web: { image: app }\n  db: { image: app, ${keys} }${RESOURCES}`,
  )
  const copy = {
    project: 'copy',
    host: 'h2',
    services: ['db', 'etcd'],
    dump: SETTINGS.commands['db'],
  }
  const spec = toScratchSpec({ ...db, ...changes } as never, copy as never)
  // As the node gets it.
  return parseProjectSpec(JSON.parse(JSON.stringify({ db: spec }))).services['db'] ?? assert.fail()
}

const listMounts = async (keys: string, changes = {}) =>
  (await copyOf(keys, changes)).host.Mounts?.map(
    ({ Type, Source = '-', Target, ReadOnly }) =>
      `${Type} ${Source}:${Target}${ReadOnly ? ':ro' : ''}`,
  )

describe('a service of a scratch copy', () => {
  test('is there with what it depends on, but no job', async () => {
    const specs = await specsOf(`services:
      db: { image: app, depends_on: { etcd: { condition: service_started }, prepare: { condition: service_completed_successfully } } }
      etcd: { image: app, depends_on: [base] }
      base: { image: app }
      prepare: { image: app }
      web: { image: app, depends_on: [db] }`)
    assert.deepEqual(listCopied(['db', 'gone'], specs), ['db', 'etcd', 'base'])
  })

  test('is only on internal networks of the copy, under the names that it had', async () => {
    const spec =
      await copyOf(`container_name: main-db, ports: ["5432:5432"], networks: { front: , back: { aliases: [orders] } },
      depends_on: [etcd, web], links: ["etcd:locks", "web:site"], external_links: [outsider]`)
    const { attachments, ports, links, external_links } = spec.networking ?? assert.fail()
    assert.deepEqual(
      attachments.map(({ network, aliases, is_default }) => [
        network.name,
        network.internal,
        network.external,
        is_default,
        aliases,
      ]),
      [
        ['copy_back', true, false, false, ['orders', 'main-db']],
        ['copy_proxy', true, false, false, ['main-db']],
      ],
    )
    assert.deepEqual(
      [ports, spec.ports, spec.has_udp, external_links, spec.container_name],
      [[], [], false, undefined, undefined],
    )
    assert.deepEqual(
      [links, spec.needs.map(({ service }) => service)],
      [[{ service: 'etcd', alias: 'locks' }], ['etcd']],
    )
  })

  test("has nothing that leads to the host, to production's containers or to its proxies", async () => {
    const spec =
      await copyOf(`network_mode: host, pid: host, ipc: host, uts: host, privileged: true, devices: [/dev/sdb], volumes_from: [web],
      extra_hosts: ["prod:10.0.0.1"], logging: { driver: syslog }, labels: { traefik.enable: "true" }, shm_size: 1g, mem_limit: 2g,
      pre_stop: [{ command: hand-over }], post_start: [{ command: warm }], restart: always, environment: [A=b], x-serfnode: { api: true }`)
    assert.deepEqual(
      spec.networking?.attachments.map(({ network, aliases }) => [
        network.name,
        network.internal,
        aliases,
      ]),
      [['copy_default', true, []]],
    )
    assert.deepEqual(Object.keys(spec.host).sort(), [
      'CpuShares',
      'Memory',
      'Mounts',
      'OomScoreAdj',
      'ShmSize',
    ])
    assert.deepEqual(
      [spec.container.Labels, spec.container.Env, spec.uses_api],
      [undefined, ['A=b'], undefined],
    )
    assert.deepEqual(
      [Object.keys(spec.hooks ?? {}), spec.restart.policy, spec.in_place],
      [['post_start'], 'no', true],
    )
  })

  test('has new plain volumes of the copy, whatever the original ones are', async () => {
    const keys =
      'volumes: ["data:/a", "nfs:/b", "fixed:/c:ro", "foreign:/d", "/e", { type: tmpfs, target: /f }]'
    const names = ['copy_data', 'copy_nfs', 'copy_fixed', 'copy_foreign']
    assert.deepEqual(await listMounts(keys), [
      ...[
        'volume copy_data:/a',
        'volume copy_nfs:/b',
        'volume copy_fixed:/c:ro',
        'volume copy_foreign:/d',
      ],
      ...['volume -:/e', 'tmpfs -:/f'],
    ])
    const spec = await copyOf(keys, { standby: { every: 60_000 } })
    assert.deepEqual(
      [spec.placement.volumes, spec.placement.has_data, spec.standby],
      [names, true, undefined],
    )
    assert.doesNotMatch(JSON.stringify(spec.host.Mounts), /shop|export/)
    // An image is mounted by its name.
    const image = { Type: 'image', Source: 'tools', Target: '/t' }
    assert.deepEqual((await copyOf('init: true', { host: { Mounts: [image] } })).host.Mounts, [
      image,
    ])
  })

  test('can write to no path of a host, and has no socket', async () => {
    const binds = [
      '/srv/data:/data',
      '/srv/conf:/conf:ro',
      '/srv/sock:/sock:ro',
      '/srv/my.cnf:/my.cnf',
      '/srv/app.db:/var/lib/mysql/app.db',
      '/etc/localtime:/etc/localtime',
      '/var/run/docker.sock:/d.sock:ro',
    ]
    const keys = `volumes: [${binds.map((bind) => `"${bind}"`)}, { type: bind, source: /srv/long, target: /long, bind: { create_host_path: false } }]`
    const paths = [
      { source: '/srv/data', path: './data', is_data: true, hosts: [] },
      { source: '/srv/sock', is_data: true, hosts: [] },
      { source: '/srv/my.cnf', is_file: true, is_data: true, home: 'h1', hosts: [] },
      { source: '/srv/app.db', is_file: true, hosts: [] },
    ]
    const volume = (path: string) => toFolderVolume('copy', path).name
    assert.deepEqual(await listMounts(keys, { paths }), [
      `volume ${volume('./data')}:/data`,
      'bind /srv/conf:/conf:ro',
      `volume ${volume('/srv/sock')}:/sock`,
      'bind /srv/my.cnf:/my.cnf:ro',
      'bind /etc/localtime:/etc/localtime:ro',
      `volume ${volume('/srv/long')}:/long`,
    ])
    const spec = await copyOf(keys, { paths })
    assert.deepEqual(
      [spec.host.Binds, spec.paths],
      [undefined, [{ source: '/srv/my.cnf', is_file: true, hosts: [] }]],
    )
    assert.deepEqual(
      spec.files.map(({ path, content }) => [path, content]),
      [['/var/lib/mysql/app.db', '']],
    )
  })

  test('is one member, on the host that was chosen', async () => {
    const spec = await copyOf(
      'scale: 3, volumes: ["plain:/data"], x-serfnode: { members: { needs: 2 } }, deploy: { placement: { constraints: [node.hostname == a] } }',
    )
    assert.deepEqual(
      [spec.replicas, spec.members, spec.placement.volumes],
      [1, { volumes: ['copy_plain'] }, []],
    )
    assert.deepEqual(
      spec.placement.constraints.filter(({ key }) => key.startsWith('node')),
      [{ key: 'node.id', is: true, value: 'h2' }],
    )
  })
})
