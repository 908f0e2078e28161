// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  testCluster,
  untilMembers,
  untilResolved,
} from '../../support/cluster.ts'
import { docker, inspect, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { hasPath, readLog, untilChild, untilLogged } from '../../support/node.ts'

const CLIENT = `$s = IO::Socket::INET->new(PeerAddr => "$ARGV[0]:$ARGV[1]", Timeout => 5) or die $@;
  print <$s>`

/** In the style of 2015: children as a list, and strings where a list has one item. */
const YML = `
serfnode:
  role: beaten by ROLE
  service_port: 1
  environment: { WHO: node }
children:
  - store:
      image: ${BASE}
      command: sleep 1d
      init: true
      volumes: [/store]
  - broker:
      image: ${BASE}
      entrypoint: perl -MIO::Socket::INET -e
      command: >-
        '$s = IO::Socket::INET->new(LocalPort => 5672, Listen => 9, ReuseAddr => 1) or die;
        while ($c = $s->accept) { print $c "rabbit says hello"; close $c }'
      working_dir: /srv
      user: '1000'
      environment: { WHO: child, OWN: 'yes' }
`

describe('software built on the Serfnode of 2015', () => {
  const cluster = testCluster('2015')
  const shared = `${cluster.cluster}-shared`
  /** A container that only holds volumes. */
  const records = cluster.container('records')
  const broker = cluster.child('a', 'broker')
  const app = cluster.child('b', 'app_docker_run')
  let serviceIp: string
  let a: string
  let b: string
  let c: string

  const readJson = async (container: string, path: string) =>
    JSON.parse(await inside(container, 'cat', path))
  const hostPort = async (port: string): Promise<string> =>
    (await inspect(a)).NetworkSettings.Ports[port][0].HostPort
  /** How an application of 2015 finds a service. */
  const oldest = async (role: string) => {
    const byRole = await readJson(app, '/serfnode/serfnodes_by_role.json')
    const nodes = [...(byRole[role] ?? [])]
    nodes.sort((x, y) => Number.parseFloat(x.timestamp) - Number.parseFloat(y.timestamp))
    assert.ok(nodes[0], `nobody is ${role} in ${JSON.stringify(byRole)}`)
    return nodes[0]
  }

  before(async () => {
    c = await cluster.start('c', {
      yml: JSON.stringify({
        children: { web: { image: BASE, command: 'sleep 1d', init: true, ports: ['18080:80'] } },
      }),
    })
    // An address of the host that containers can reach.
    serviceIp = (await inspect(c)).NetworkSettings.Networks.bridge.Gateway
    const label = `${TEST_LABEL}=${cluster.cluster}`
    await docker('create', '--name', records, '--label', label, '-v', '/records', BASE, 'true')
    a = await cluster.start('a', {
      role: 'rabbit',
      yml: YML,
      socket: false,
      env: {
        HOST_PREFIX: '/elsewhere',
        DOCKER_SOCKET: '/run/docker.sock',
        NODE_NAME: 'hare',
        SERF_PORT: '7950',
        RPC_PORT: '7375',
        SERVICE_IP: serviceIp,
        SERVICE_PORT: '15672',
        APP_PORTS: '["5672", "53/udp"]',
        APP_VOLUMES: `["${shared}:/shared"]`,
        APP_VOLUMES_FROM: `[store, ${records}]`,
      },
      args: ['-v', '/:/elsewhere', '-p', '5672', '-p', '53/udp'],
    })
    b = await cluster.start('b', {
      role: 'app',
      peer: await inside(a, '/me'),
      socket: false,
      env: {
        DOCKER_RUN: `-it -e GREETING="hello there" -w /tmp -v ${shared}:/data --entrypoint sh ${BASE} -c "trap exit TERM; sleep 1d & wait"`,
      },
      args: ['-v', '/:/host'],
    })
    await untilMembers(b, 3)
    await untilChild(b, 'app_docker_run', { state: 'running' })
    await eventually(() => oldest('rabbit'), { every: 100 })
  })
  after(() => cluster[Symbol.dispose]())

  test('finds a service by role, with its ports as strings, and connects to it', async () => {
    const service = await oldest('rabbit')
    const { ports, ...texts } = service
    assert.deepEqual(Object.keys(ports).sort(), ['53/udp', '5672/tcp'])
    assert.equal(ports['5672/tcp'][0], await hostPort('5672/tcp'))
    assert.equal(ports['53/udp'][0], await hostPort('53/udp'))
    for (const text of Object.values(texts)) assert.equal(typeof text, 'string')
    assert.match(service.timestamp, /^\d{10}\.\d+$/)
    assert.match(service.id, /^hare\.[0-9a-f]{6}$/)
    assert.equal(service.serf_ip, await containerAddress(a))
    assert.equal(service.serf_port, '7950')
    assert.equal(service.service_ip, serviceIp)
    assert.equal(service.service_port, '15672')
    const code = ['perl', '-MIO::Socket::INET', '-e', CLIENT]
    const target = [service.service_ip, service.ports['5672/tcp'][0]]
    await untilEqual(() => inside(app, ...code, ...target), 'rabbit says hello')
  })

  test('sees the same entry in the files by id and by role, in nodes and children', async () => {
    const service = await oldest('rabbit')
    for (const container of [a, b, app, broker]) {
      const folder = container === a || container === b ? '' : '/serfnode'
      await untilEqual(async () => {
        const byId = await readJson(container, `${folder}/serfnodes_by_id.json`)
        const { rabbit } = await readJson(container, `${folder}/serfnodes_by_role.json`)
        return [byId[service.id], rabbit]
      }, [service, [service]])
    }
    for (const container of [a, b, app, broker]) await untilResolved(container, 'rabbit', serviceIp)
  })

  test('finds /me.json, /serfnode/parent.json and /children_by_name.json', async () => {
    const [node, child] = [await inspect(a), await inspect(broker)]
    const { id } = await oldest('rabbit')
    const me = await readJson(broker, '/me.json')
    assert.deepEqual([me.id, me.inspect.Id, me.inspect.Image], [id, child.Id, child.Image])
    const parent = await readJson(broker, '/serfnode/parent.json')
    assert.deepEqual([parent.id, parent.inspect.Id], [id, node.Id])
    await untilEqual(() => readJson(a, '/me.json'), parent)
    const children = await eventually(async () => {
      const byName = await readJson(a, '/children_by_name.json')
      assert.deepEqual(Object.keys(byName), [broker, cluster.child('a', 'store')])
      return byName
    })
    // Children share the node's network, so all entries list its published ports.
    for (const { inspect } of [me, parent, children[broker]]) {
      assert.equal(inspect.NetworkSettings.IPAddress, await containerAddress(a))
      const [{ HostPort }] = inspect.NetworkSettings.Ports['5672/tcp']
      assert.equal(HostPort, await hostPort('5672/tcp'))
    }
  })

  test('finds the Serf tags of 2015, with the ports in their old encoding', async () => {
    const { members } = JSON.parse(await inside(b, 'serf', 'members', '-format=json'))
    const { tags } = members.find(({ name }: { name: string }) => name.startsWith('hare.'))
    const { timestamp, ports, details, ...rest } = tags
    assert.match(details, /^[0-9a-f]{8}$/)
    assert.deepEqual(rest, {
      name: 'hare',
      role: 'rabbit',
      ip: await containerAddress(a),
      serf_port: '7950',
      service: serviceIp,
      service_port: '15672',
    })
    assert.ok(Math.abs(Number.parseFloat(timestamp) - Date.now() / 1000) < 300)
    const [dns, amqp] = [await hostPort('53/udp'), await hostPort('5672/tcp')]
    assert.equal(ports, `53u${dns}|5672t${amqp}`)
    assert.equal(await inside(a, '/me'), `${await containerAddress(a)}:7950`)
  })

  test('configures children by the YAML, `serfnode:` and APP_ variables, without the Docker socket', async () => {
    const { Config, Mounts } = await inspect(broker)
    assert.deepEqual(Config.Env.filter((variable: string) => /^(WHO|OWN)=/.test(variable)).sort(), [
      'OWN=yes',
      'WHO=node',
    ])
    assert.deepEqual([Config.User, Config.WorkingDir], ['1000', '/srv'])
    assert.deepEqual(Config.Entrypoint, ['perl', '-MIO::Socket::INET', '-e'])
    const targets = Mounts.map(({ Destination }: { Destination: string }) => Destination).sort()
    assert.deepEqual(targets, ['/records', '/serfnode', '/shared', '/store'])
    assert.equal(await hasPath(broker, '/elsewhere/run/docker.sock'), false)
  })

  test('runs the child of DOCKER_RUN like any other, and logs the ignored flags', async () => {
    const { Config, HostConfig, Mounts } = await inspect(app)
    assert.equal(HostConfig.NetworkMode, `container:${(await inspect(b)).Id}`)
    assert.ok(Config.Env.includes('GREETING=hello there'))
    assert.deepEqual(
      [Config.Entrypoint, Config.Cmd],
      [['sh'], ['-c', 'trap exit TERM; sleep 1d & wait']],
    )
    assert.equal(Config.WorkingDir, '/tmp')
    const data = Mounts.find(({ Destination }: { Destination: string }) => Destination === '/data')
    assert.equal(data.Name, shared)
    assert.match(await readLog(b), /DOCKER_RUN, character 1: -t: ignored: a child has no terminal/)
    await docker('kill', app)
    await untilChild(b, 'app_docker_run', { state: 'running', restarts: 1 })
  })

  test('is warned of a port in the YAML that the node does not publish', async () => {
    const warning = '18080:80 is not published on the node: docker run -p 18080:80'
    await untilChild(c, 'web', { state: 'running', warnings: [warning] })
    await untilLogged(c, /18080:80 is not published/)
    assert.doesNotMatch(await readLog(a), /not published/)
  })

  test('runs a single node at the address in IP, and is warned that /handler is ignored', async () => {
    const args = ['-v', `${cluster.folder}:/handler:ro`]
    const alone = await cluster.start('d', { socket: false, env: { IP: '203.0.113.7' }, args })
    assert.equal(await inside(alone, '/me'), '203.0.113.7:7946')
    await untilEqual(async () => {
      const { no_role } = await readJson(alone, '/serfnodes_by_role.json')
      return [no_role[0].serf_ip, no_role[0].service_ip]
    }, ['203.0.113.7', '203.0.113.7'])
    await untilLogged(alone, /\/handler is ignored/)
  })

  test('gets an image with the ports and the volume of 2015, but without the RPC port', async () => {
    const { Config } = await inspect(IMAGE)
    assert.deepEqual(Object.keys(Config.ExposedPorts).sort(), [
      '7840/tcp',
      '7946/tcp',
      '7946/udp',
      '7947/tcp',
    ])
    assert.deepEqual(Object.keys(Config.Volumes), ['/serfnode'])
    assert.equal((await tryDocker(['run', '--rm', IMAGE, '--deploy'])).code, 2)
  })
})
