import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { findUnsupported } from '../../../src/spec/compose/unsupported.ts'
import { IMAGE, loadProject } from './load-project.ts'

const loadSpec = async (service: string, { image = IMAGE, more = '' } = {}) =>
  toServiceSpec(await loadProject(`services:\n  web: ${service}\n${more}`), 'web', {
    image,
    files: [],
  })

describe('a service of a Compose file', () => {
  test('is converted to a Docker container configuration', async () => {
    const { container, host } = await loadSpec(
      '{image: app, command: [a, b], environment: {A: 1, B: }, mem_limit: 64m, cpus: 0.5, init: true, stop_grace_period: 1m30s, tmpfs: "/t:size=1m", healthcheck: {test: ok, interval: 5s}, ulimits: {nofile: 10}, extra_hosts: ["a:1.2.3.4"]}',
    )
    assert.deepEqual(container, {
      Image: 'app',
      Cmd: ['a', 'b'],
      Env: ['A=1', 'B'],
      StopTimeout: 90,
      Healthcheck: { Test: ['CMD-SHELL', 'ok'], Interval: 5_000_000_000 },
    })
    assert.deepEqual(host, {
      Memory: 67_108_864,
      NanoCpus: 500_000_000,
      Init: true,
      Tmpfs: { '/t': 'size=1m' },
      Ulimits: [{ Name: 'nofile', Soft: 10, Hard: 10 }],
      ExtraHosts: ['a:1.2.3.4'],
      Binds: [],
      Mounts: [],
    })
  })

  test('gets a new version if its image or container changes, but not its replicas', async () => {
    const { version } = await loadSpec('{image: app}')
    const scaled = await loadSpec('{image: app, scale: 3, restart: always}')
    assert.equal(scaled.version, version)
    assert.notEqual((await loadSpec('{image: app, user: me}')).version, version)
    const image = { ...IMAGE, id: 'sha256:2', mark: 'other' }
    assert.notEqual((await loadSpec('{image: app}', { image })).version, version)
  })

  test('is updated stop-first if two containers would write the same data or need the same port', async () => {
    const inPlace = async (service: string, image = IMAGE): Promise<boolean> =>
      (await loadSpec(service, { image, more: 'volumes: {data: }' })).in_place
    assert.equal(await inPlace('{image: app, volumes: ["./a:/a:ro"]}'), false)
    assert.equal(await inPlace('{image: app, volumes: ["data:/a"]}'), true)
    assert.equal(await inPlace('{image: app, volumes: ["./a:/a"]}'), true)
    assert.equal(await inPlace('{image: app, ports: ["53:53/udp"]}'), true)
    assert.equal(await inPlace('{image: app, ports: ["80:80"], network_mode: bridge}'), true)
    assert.equal(await inPlace('{image: app}', { ...IMAGE, volumes: ['/data'] }), true)
  })

  test('records what pins it to a host', async () => {
    const pins = async (keys: string, image = IMAGE) => {
      const { placement } = await loadSpec(`{image: app, ${keys}}`, {
        image,
        more: 'volumes: {data: }',
      })
      return [placement.has_data, ...placement.volumes, ...placement.of_home]
    }
    const cache = { ...IMAGE, volumes: ['/data'] }
    assert.deepEqual(await pins('volumes: ["data:/a"]'), [true, 'shop_data'])
    assert.deepEqual(await pins('volumes: ["./a:/a:ro"]'), [false, 'path /shop/a'])
    assert.deepEqual(await pins('volumes: ["/etc/localtime:/etc/localtime"]'), [false])
    assert.deepEqual([await pins('', cache), await pins('tmpfs: /data', cache)], [[true], [false]])
  })

  test('has Swarm constraints and reservations, and a partition policy', async () => {
    const deploy =
      '{mode: global, placement: {constraints: ["node.labels.a!=b"]}, resources: {reservations: {memory: 1M, cpus: "0.5"}}}'
    const { placement } = await loadSpec(
      `{image: app, deploy: ${deploy}, x-serfnode: {on_cut: majority}}`,
    )
    const { is_global, is_once, memory, cpus, constraints } = placement
    assert.deepEqual([is_global, is_once, memory, cpus], [true, true, 1_048_576, 0.5])
    assert.deepEqual(constraints, [{ key: 'node.labels.a', is: false, value: 'b' }])
  })

  test('names its volumes as Compose does, so that existing data is reused', async () => {
    const { host } = await loadSpec('{image: app, volumes: ["data:/a"]}', {
      more: 'volumes: {data: }',
    })
    assert.equal(host.Mounts?.[0]?.Source, 'shop_data')
  })

  test('is rejected for each key that cannot work', async () => {
    const project = await loadProject(`
services:
  a: {image: x, network_mode: "container:b", uts: "service:b"}
  b: {image: x, scale: 2, container_name: one}
  c: {image: x, network_mode: host, secrets: [s]}
secrets: {s: {external: true}}`)
    assert.deepEqual(
      findUnsupported(project).map(({ path }) => path.join('.')),
      [
        'services.a.network_mode',
        'services.a.uts',
        'services.b.container_name',
        'secrets.s.external',
      ],
    )
  })
})
