// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  CLIENT,
  lostRequests,
  run,
  SHOP_FILE,
  serving,
  type TimedRequest,
  up,
} from '../../support/lab/shop.ts'

/** Answers every query for an IPv4 address with 192.0.2.7. */
const DNS_SERVER = `
const socket = require('dgram').createSocket('udp4').bind(53).on('message', (query, from) => {
  const end = query.indexOf(0, 12) + 5, isA = query[end - 3] === 1
  const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, +isA, 0, 0, 0, 0])
  const answer = Buffer.from(isA ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 192, 0, 2, 7] : [])
  socket.send(Buffer.concat([header, query.subarray(12, end), answer]), from.port, from.address)
})`

const GET = `require('http').get(process.argv[1], { agent: false }, (answer) => answer.pipe(process.stdout))`

const node = (script: string) => ({
  image: IMAGE,
  entrypoint: ['node', '-e', script],
  tmpfs: ['/serfnode'],
  stop_signal: 'SIGKILL',
  healthcheck: { disable: true },
})
const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

const shopFile = ({ text = 'one', mtu = 1400, caches = 1, networks = {} } = {}) => ({
  services: {
    web: { ...serving(text), restart: 'always' },
    client: {
      ...node('setInterval(() => {}, 1e6)'),
      restart: 'always',
      dns: '172.31.7.53',
      networks: { default: {}, back: {} },
    },
    resolver: {
      ...node(DNS_SERVER),
      restart: 'always',
      networks: { back: { ipv4_address: '172.31.7.53' } },
    },
    db: {
      ...node(`require('http').createServer((_, answer) => answer.end('db')).listen(80, '::')`),
      restart: 'always',
      volumes: ['/data'],
      networks: { back: { ipv4_address: '172.31.7.10', ipv6_address: 'fd00:7::10' } },
    },
    // It holds its service's address while it has one replica, and gets a virtual one with two.
    cache: { ...serving('cache'), restart: 'always', volumes: ['/data'], scale: caches },
    printer: {
      ...idle,
      restart: 'always',
      networks: {
        lan: { ipv4_address: '192.168.77.9', mac_address: '02:00:00:00:77:09', priority: 1 },
        outside: { aliases: ['ipp'] },
        ...networks,
      },
    },
  },
  networks: {
    back: {
      enable_ipv6: true,
      labels: { tier: 'back' },
      driver_opts: { 'com.docker.network.driver.mtu': mtu },
      ipam: {
        config: [
          {
            subnet: '172.31.7.0/24',
            gateway: '172.31.7.100',
            aux_addresses: { nas: '172.31.7.5' },
          },
          { subnet: 'fd00:7::/64' },
        ],
      },
    },
    lan: {
      driver: 'macvlan',
      driver_opts: { parent: 'eth0' },
      ipam: { config: [{ subnet: '192.168.77.0/24' }] },
    },
    outside: { external: true },
    ...(Object.keys(networks).length > 0 && { extra: { driver: 'no-such-driver' } }),
  },
})

describe('the Docker networks of a project', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const inside = (service: string, ...line: string[]): Promise<string> =>
    host.docker('exec', `shop-${service}-1`, ...line)
  const get = (url: string): Promise<string> => inside('client', 'node', '-e', GET, url)
  const networkNames = async (): Promise<string[]> => {
    const names = await host.docker('network', 'ls', '--format', '{{.Name}}')
    return names.split('\n').filter((name) => /^(shop_|outside)/.test(name))
  }
  const failingUp = async (file: object): Promise<string> => {
    await host.write(SHOP_FILE, JSON.stringify(file))
    const { code, stderr } = await commandOn(host, ['up', '-f', SHOP_FILE])
    assert.equal(code, 1, stderr)
    return stderr
  }

  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    host = lab.host('h1')
    await host.docker('network', 'create', 'outside')
    // What `docker compose stop` leaves.
    const labels = ['project=shop', 'network=default'].map((l) => `--label=com.docker.compose.${l}`)
    await host.docker('network', 'create', ...labels, 'shop_default')
    await up(host, shopFile())
  })
  after(() => lab?.close())

  test('a network has the name, labels, options and addresses of the file', async () => {
    const [{ Labels, IPAM }] = JSON.parse(await host.docker('network', 'inspect', 'shop_back'))
    assert.deepEqual([Labels.tier, Labels['com.docker.compose.network']], ['back', 'back'])
    assert.deepEqual(IPAM.Config[0].AuxiliaryAddresses, { nas: '172.31.7.5' })
    assert.equal(await inside('db', 'cat', '/sys/class/net/eth0/mtu'), '1400')
    assert.match(await inside('db', 'ip', 'route'), /^default via 172\.31\.7\.100 /)
  })

  test('a service answers at its fixed addresses of both families', async () => {
    assert.deepEqual(
      [await get('http://172.31.7.10'), await get('http://[fd00:7::10]'), await get('http://db')],
      ['db', 'db', 'db'],
    )
  })

  test('the servers of dns get the names that are not those of services', async () => {
    assert.match(await inside('client', 'getent', 'ahostsv4', 'example.test'), /^192\.0\.2\.7 /)
    assert.match(await get('http://web'), /^one /)
  })

  test('a macvlan and an external network work as under Docker', async () => {
    assert.match(
      await inside('printer', 'sh', '-c', 'cat /sys/class/net/*/address'),
      /02:00:00:00:77:09/,
    )
    const lookUp = (network: string, name: string) =>
      host.docker('run', '--rm', '--network', network, BASE, 'getent', 'hosts', name)
    assert.match(await lookUp('shop_lan', 'printer'), /^192\.168\.77\.9 /)
    assert.match(await lookUp('outside', 'ipp'), / ipp$/)
  })

  test("a container of the user's resolves all names with the router as its DNS server", async () => {
    const format = '{{.NetworkSettings.Networks.shop_default.IPAddress}}'
    const router = await host.docker('inspect', '-f', format, 'serfnode-router')
    const guest = ['run', '--rm', '--network=shop_default', `--dns=${router}`, '--entrypoint=node']
    assert.match(await host.docker(...guest, IMAGE, '-e', GET, 'http://web'), /^one /)
  })

  test('a start-first update loses no request', async () => {
    const load = inside('client', 'node', '-e', CLIENT, 'http://web', '/tmp/stop', '5000')
    await up(host, shopFile({ text: 'two' }))
    await eventually(async () =>
      assert.equal(
        await host.docker('ps', '-a', '-f', 'name=shop-web', '--format', '{{.Names}}'),
        'shop-web-1',
      ),
    )
    await inside('client', 'touch', '/tmp/stop')
    const requests: TimedRequest[] = (await load).split('\n').map((line) => JSON.parse(line))
    assert.deepEqual(lostRequests(requests), [])
    assert.deepEqual([...new Set(requests.map(({ text }) => text?.split(' ')[0]))], ['one', 'two'])
  })

  test('a service keeps its address and its data when it is scaled up and back', async () => {
    const address = () => inside('client', 'getent', 'hosts', 'cache')
    const before = await address()
    await inside('cache', 'sh', '-c', 'echo kept > /data/file')
    for (const caches of [2, 1]) {
      await up(host, shopFile({ text: 'two', caches }))
      assert.equal(await address(), before)
      assert.match(await get('http://cache'), /^cache /)
      assert.equal(await inside('cache', 'cat', '/data/file'), 'kept')
    }
  })

  test('a change of a network is refused while a container of the user is on it', async () => {
    const before = await host.docker('inspect', '-f', '{{.State.StartedAt}}', 'shop-db-1')
    await host.docker(
      'run',
      '-d',
      '--name',
      'visitor',
      '--network',
      'shop_back',
      BASE,
      'sleep',
      '1d',
    )
    const output = await failingUp(shopFile({ text: 'two', mtu: 1300 }))
    assert.match(output, /docker network disconnect shop_back visitor/)
    assert.equal(await host.docker('inspect', '-f', '{{.State.StartedAt}}', 'shop-db-1'), before)
  })

  test('a changed network is recreated, and its containers keep their anonymous volumes', async () => {
    await inside('db', 'sh', '-c', 'echo kept > /data/file')
    // The host may begin with the change as soon as this container is gone.
    await host.docker('rm', '-f', 'visitor')
    await up(host, shopFile({ text: 'two', mtu: 1300 }))
    assert.equal(await inside('db', 'cat', '/sys/class/net/eth0/mtu', '/data/file'), '1300\nkept')
    assert.equal(await get('http://db'), 'db')
  })

  test('a network that the engine refuses fails up with the reason', async () => {
    const output = await failingUp(shopFile({ text: 'two', mtu: 1300, networks: { extra: {} } }))
    assert.match(output, /create network shop_extra: .*no-such-driver/)
  })

  test('a network that was pruned comes back', async () => {
    await up(host, shopFile({ text: 'two', mtu: 1300 }))
    await run(host, 'compose', '-f', SHOP_FILE, 'stop', 'printer')
    await host.docker('network', 'rm', 'shop_lan')
    await run(host, 'compose', '-f', SHOP_FILE, 'start', 'printer')
    assert.match(await inside('printer', 'hostname', '-I'), /192\.168\.77\.9/)
  })

  test('everything comes back after a restart of the host, in the same containers', async () => {
    const running = () => host.docker('ps', '-f', 'name=shop-', '--format', '{{.Names}} {{.ID}}')
    const before = await running()
    await lab.stop('h1')
    await lab.boot('h1')
    await eventually(async () => assert.equal(await running(), before))
    await untilMatch(() => get('http://web'), /^two /)
    await untilMatch(() => get('http://[fd00:7::10]'), /^db$/)
  })

  test('down removes the networks of the project, and not the external one', async () => {
    await run(host, 'down', '-f', SHOP_FILE)
    assert.deepEqual(await networkNames(), ['outside'])
  })
})
