import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toServiceSpec } from '../../../../src/spec/compose/service-spec.ts'
import { diffSpecs } from '../../../../src/spec/service/diff-specs.ts'
import { parseServiceSpec } from '../../../../src/spec/service/schema.ts'
import { findScalingObstacle } from '../../../../src/spec/service/service-spec.ts'
import { IMAGE, loadProject } from '../load-project.ts'

const INPUTS = { image: IMAGE, files: [] }

const NETWORKS = `
networks:
  front: {ipam: {config: [{subnet: 172.28.0.1/24}]}, labels: [tier=web]}
  back: {internal: true}
  lan: {driver: macvlan}
  outside: {external: true}`

const projectOf = (keys: string, more = NETWORKS) =>
  loadProject(
    `volumes: {data: }\nservices:\n  web: {image: app, ${keys}}\n  db: {image: db}\n${more}`,
  )

/** As a host accepts it. */
const specOf = async (keys: string, more?: string) => {
  const project = await projectOf(keys, more)
  const { inactiveServices } = project.source
  const spec = parseServiceSpec(
    'web',
    toServiceSpec(project, 'web', { ...INPUTS, inactiveServices }),
  )
  assert.ok(spec.networking)
  return { ...spec, networking: spec.networking }
}

const FIXED = 'networks: {front: {ipv4_address: 172.28.0.5}}'

describe("a service's networks", () => {
  test("have Compose's names and labels", async () => {
    assert.deepEqual((await specOf('networks: [front]')).networking.attachments[0]?.network, {
      name: 'shop_front',
      scope: 'cluster',
      external: false,
      driver: 'bridge',
      internal: false,
      labels: {
        tier: 'web',
        'com.docker.compose.project': 'shop',
        'com.docker.compose.network': 'front',
      },
      options: {},
      ipam: { config: [{ subnet: '172.28.0.0/24' }] },
    })
  })

  test('are ordered by priority, and then by key', async () => {
    const { networking } = await specOf('networks: {default: , lan: {priority: 1}, back: }')
    assert.deepEqual(
      networking.attachments.map(({ network, is_default }) => [network.name, is_default]),
      [
        ['shop_lan', false],
        ['shop_back', false],
        ['shop_default', true],
      ],
    )
  })

  const scopes = {
    'driver: overlay': 'cluster',
    'ipam: {driver: default}': 'cluster',
    'driver_opts: {com.docker.network.bridge.enable_icc: "true"}': 'cluster',
    'driver_opts: {com.docker.network.bridge.enable_icc: "false"}': 'host',
    'driver: macvlan': 'host',
    'ipam: {driver: dhcp}': 'host',
    'enable_ipv4: false, enable_ipv6: true': 'host',
    'external: true': 'host',
  }
  for (const [keys, scope] of Object.entries(scopes)) {
    test(`have the scope ${scope} with ${keys}`, async () => {
      const { networking, placement } = await specOf('', `networks: {default: {name: n, ${keys}}}`)
      assert.equal(networking.attachments[0]?.network.scope, scope)
      assert.notEqual(networking.attachments[0]?.network.driver, 'overlay')
      assert.deepEqual(placement.of_home, scope === 'host' ? ['network n'] : [])
    })
  }

  test("take their own subnet_pool before the project's", async () => {
    const { networking } = await specOf(
      'networks: [a, b]',
      'x-serfnode: {subnet_pool: 10.1.0.0/16}\nnetworks: {a: , b: {x-serfnode: {subnet_pool: 10.2.0.0/16}}}',
    )
    const pools = networking.attachments.map(({ network }) => network.subnet_pool)
    assert.deepEqual(pools, ['10.1.0.0/16', '10.2.0.0/16'])
  })

  test('keep every alias, and old hosts get those that they accept', async () => {
    const { networking, aliases } = await specOf('networks: {front: {aliases: [www, _a.b]}}')
    assert.deepEqual([networking.attachments[0]?.aliases, aliases], [['www', '_a.b'], ['www']])
  })
})

describe('the addressing and update order of a service', () => {
  const cases = {
    '': ['virtual', false],
    'volumes: ["data:/a"]': ['direct', true],
    'volumes: ["data:/a:ro"]': ['virtual', false],
    'volumes: ["data:/a"], scale: 2': ['virtual', true],
    'volumes: ["data:/a"], deploy: {mode: global}': ['virtual', true],
    'deploy: {update_config: {order: stop-first}}': ['virtual', true],
    'deploy: {endpoint_mode: dnsrr}': ['dnsrr', false],
    [FIXED]: ['direct', true],
    [`${FIXED}, deploy: {endpoint_mode: dnsrr}`]: ['direct', true],
    'mac_address: "02:00:00:00:00:01"': ['virtual', true],
    'ports: ["53:53/udp"]': ['direct', true],
    'ports: ["53:53/udp"], scale: 2': ['virtual', false],
    'ports: ["443:443", "443:443/udp"]': ['virtual', false],
    'container_name: other': ['virtual', false],
    'container_name: web': ['direct', true],
    'container_name: web, deploy: {update_config: {order: start-first}}': ['virtual', false],
  }
  for (const [keys, expected] of Object.entries(cases)) {
    test(`are ${expected[0]} and ${expected[1] ? 'stop' : 'start'}-first with {${keys}}`, async () => {
      const { networking, in_place } = await specOf(keys)
      assert.deepEqual([networking.addressing, in_place], expected)
    })
  }

  test('a fixed address pins it, and prevents scaling', async () => {
    const spec = await specOf(FIXED)
    assert.deepEqual(spec.placement.of_home, ['fixed address on shop_front'])
    assert.equal(findScalingObstacle(spec), 'a fixed address')
  })
})

describe('published ports', () => {
  const PORTS = 'ports: ["127.0.0.1:80:8080", "53:53/udp"]'

  test("are the cluster's for any protocol, and neither pin a service nor prevent scaling", async () => {
    const spec = await specOf(PORTS)
    assert.deepEqual(spec.networking.ports, [
      { target: 8080, protocol: 'tcp', published: '80', address: '127.0.0.1' },
      { target: 53, protocol: 'udp', published: '53' },
    ])
    assert.deepEqual(spec.ports, [{ target: 8080, published: '80', address: '127.0.0.1' }])
    assert.deepEqual([spec.host.PortBindings, spec.placement.of_home], [undefined, []])
    assert.equal(findScalingObstacle(spec), undefined)
  })

  for (const keys of ['networks: [outside]', 'networks: [outside, back]', 'network_mode: bridge']) {
    test(`are Docker's with ${keys}`, async () => {
      const spec = await specOf(`${PORTS}, ${keys}`)
      assert.deepEqual(Object.keys(spec.host.PortBindings ?? {}), ['8080/tcp', '53/udp'])
      assert.deepEqual([spec.networking.ports, spec.ports], [[], []])
      assert.match(findScalingObstacle(spec) ?? '', /a published port/)
    })
  }

  test('stay closed for a service that is only on internal networks', async () => {
    const { networking, ports, host } = await specOf(`${PORTS}, networks: [back]`)
    assert.deepEqual([networking.ports, ports, host.PortBindings], [[], [], undefined])
  })

  test("default to the network's host_binding_ipv4", async () => {
    const { networking } = await specOf(
      'ports: ["80:80"]',
      'networks: {default: {driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}}}',
    )
    assert.equal(networking.ports[0]?.address, '127.0.0.1')
  })
})

describe('service:NAME', () => {
  test('is left to the hosts, and implies a dependency', async () => {
    const spec = await specOf('network_mode: "service:db", pid: "service:db", ipc: "service:db"')
    const { NetworkMode, PidMode, IpcMode } = spec.host
    assert.deepEqual(spec.networking.namespaces, { network: 'db', pid: 'db', ipc: 'db' })
    assert.deepEqual([NetworkMode, PidMode, IpcMode], [undefined, undefined, undefined])
    assert.deepEqual([spec.needs[0]?.service, spec.in_place], ['db', true])
    assert.deepEqual(spec.placement.of_home, [])
  })

  test('makes the owner stop-first, and ready without the ports of those that join it', async () => {
    const owner = (keys: string) => specOf('ports: ["80:80"]', `  app: {image: app, ${keys}}`)
    const [alone, joined] = [await owner(''), await owner('network_mode: "service:web"')]
    assert.deepEqual([alone.listens, alone.in_place], [[80], false])
    assert.deepEqual([joined.listens, joined.in_place, joined.version], [[], true, alone.version])
    assert.deepEqual((await owner('network_mode: "service:web", profiles: [a]')).listens, [])
  })
})

describe('a change to the networking of a service', () => {
  const changes = [
    ['ports: ["53:53/udp"]', '', 'ports'],
    ['networks: {default: {aliases: [www]}}', '', 'networks'],
    ['', 'networks: {default: {internal: true}}', 'networks'],
    ['network_mode: bridge', '', 'networks'],
    ['dns: [9.9.9.9]', '', 'dns'],
    ['links: ["db:data"]', '', 'links'],
  ] as const
  for (const [keys, more, name] of changes) {
    test(`recreates its containers, and is named ${name}: ${keys}${more}`, async () => {
      const [before, after] = [await specOf(''), await specOf(keys, more)]
      assert.notEqual(after.version, before.version)
      assert.deepEqual(diffSpecs(before, after), [name])
    })
  }

  test('recreates nothing if it is to the subnet_pool', async () => {
    const pooled = await specOf('', 'x-serfnode: {subnet_pool: 10.1.0.0/16}')
    assert.equal(pooled.version, (await specOf('')).version)
  })
})
