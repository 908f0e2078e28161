// @test tier=slow needs=docker
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { DnsView, RouterConfig } from '../../../src/network/router/router-config.ts'
import { ROUTER_VERSION_LABEL } from '../../../src/network/router/router-container.ts'
import { docker, inspect } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { type Fixture, type FixtureNode, openFixture } from './fixture.ts'

describe('a real router', () => {
  let lab: Fixture
  let node: FixtureNode
  const front = (host: number): string => lab.at('front', host)
  const back = (host: number): string => lab.at('back', host)
  const PUBLIC = '192.0.2.7'
  const REFUSED = { code: 5, questions: 1 }

  const lookUp = (client: string, name: string, type = 'A'): Promise<unknown> =>
    lab.ask(client, 'dns', client === 'db' ? back(2) : front(2), type, name)

  const view = (
    client: string,
    names: Record<string, string[]>,
    rest?: Partial<DnsView>,
  ): DnsView => ({
    clients: [client],
    records: Object.entries(names).map(([name, addresses]) => ({ name, addresses })),
    pointers: [],
    otherNames: 'forward',
    ...rest,
  })

  const config = (web = [front(100)]): Partial<RouterConfig> => ({
    virtualAddresses: [{ address: front(100), backends: [front(11)] }],
    views: [
      view(
        front(20),
        {
          web,
          'web.shop.serf': web,
          'v6.example.com': [lab.at6(11)],
          'a "b"\n;': web,
          'a..b': web,
        },
        { pointers: [{ address: front(60), name: 'far' }] },
      ),
      view(`${front(0)}/25`, { web: [front(11)] }, { otherNames: 'refuse' }),
      view(
        back(11),
        { web: [back(100)], 'cloud.example.com': [back(11)] },
        { otherNames: 'nxdomain' },
      ),
    ],
  })

  const assertWorks = async (): Promise<void> => {
    await untilEqual(() => lookUp('client', 'web'), [front(100)])
    await untilEqual(() => lab.ask('client', 'tcp', front(100), 80), `web ${front(2)}`)
  }

  before(async () => {
    lab = await openFixture('router-names', 232)
    node = lab.startNode()
    const zones = ['example.com', 'test', 'local', 'home.arpa', 'web', 'serf']
    const resolver = [
      ...['dnsmasq', '-k', '--no-resolv', '--no-hosts', '--local=/#/'],
      `--address=/${zones.join('/')}/${PUBLIC}`,
      '--ptr-record=9.0.168.192.in-addr.arpa,printer.test',
    ]
    await Promise.all([
      lab.run('resolver', 'uplink', 53, ...resolver),
      lab.run('node', 'uplink', 10, ...resolver),
      lab.serve('web', 'front', 11),
      ...[20, 200].map((host) =>
        lab.run(host === 20 ? 'client' : 'stranger', 'front', host, 'sleep', 'infinity'),
      ),
      lab.run('db', 'back', 11, 'sleep', 'infinity'),
    ])
    await docker('network', 'disconnect', lab.back.name, lab.named('db'))
    const endpoint = ['--ip', back(11), '--alias', 'cloud.example.com']
    await docker('network', 'connect', ...endpoint, lab.back.name, lab.named('db'))
    await node.apply(config())
  })
  after(async () => {
    await node?.stop()
    lab?.close()
  })

  test('answers each client from its own view, and a client without one not at all', async () => {
    assert.deepEqual(await lookUp('client', 'WEB'), [front(100)])
    assert.deepEqual(await lookUp('web', 'web'), [front(11)])
    assert.deepEqual(await lookUp('db', 'web'), [back(100)])
    assert.deepEqual(await lab.ask('stranger', 'dnsHeader', front(2), 'web'), REFUSED)
    assert.deepEqual(await lookUp('client', `60.1.232.10.in-addr.arpa`, 'PTR'), ['far'])
  })

  test('has no data of another type for a known name, whatever happens to other names', async () => {
    assert.equal(await lookUp('client', 'v6.example.com'), 'ENODATA')
    for (const client of ['web', 'db']) assert.equal(await lookUp(client, 'web', 'AAAA'), 'ENODATA')
    assert.deepEqual(await lab.ask('web', 'dnsHeader', front(2), 'example.com'), REFUSED)
    assert.equal(await lookUp('db', 'other.test'), 'ENOTFOUND')
  })

  test('forwards the names around its own, and private zones, but not its zone', async () => {
    for (const name of ['example.com', 'x.web', 'x.test', 'x.local', 'x.home.arpa'])
      assert.deepEqual(await lookUp('client', name), [PUBLIC], name)
    assert.deepEqual(await lookUp('client', '9.0.168.192.in-addr.arpa', 'PTR'), ['printer.test'])
    for (const name of ['other.shop.serf', 'unknown'])
      assert.equal(await lookUp('client', name), 'ENOTFOUND', name)
  })

  test('neither reveals the containers of another network nor lets them hide a public name', async () => {
    assert.equal(await lookUp('client', lab.named('db')), 'ENOTFOUND')
    assert.equal(await lookUp('client', '11.2.232.10.in-addr.arpa', 'PTR'), 'ENOTFOUND')
    assert.deepEqual(await lookUp('client', 'cloud.example.com'), [PUBLIC])
  })

  test('rotates the addresses of a name', async () => {
    await node.apply(config([front(11), front(12)]))
    for (const order of [
      [front(11), front(12)],
      [front(12), front(11)],
    ])
      await untilEqual(() => lookUp('client', 'web'), order)
  })

  test('loses no query while its views change', async () => {
    await node.apply(config())
    const ends = await Promise.all(
      ['web', 'example.com'].map((name) => lab.begin('client', 'keepAsking', front(2), name)),
    )
    for (let host = 30; host < 36; host++) {
      const { views = [], ...rest } = config()
      await node.apply({
        ...rest,
        views: [view(front(host), { [`n${host}`]: [PUBLIC] }), ...views],
      })
    }
    assert.deepEqual(await Promise.all(ends.map((end) => end())), [[front(100)], [PUBLIC]])
  })

  test('restarts its DNS server', async () => {
    await node.router.exec([
      'setpriv',
      '--reuid',
      'unbound',
      'sh',
      '-c',
      'kill -9 $(pidof unbound)',
    ])
    await assertWorks()
  })

  test('works without the node, restores itself after a restart, and is kept by the next node', async () => {
    await node.apply({ ...config(), tunnel: { peers: [] } })
    const { publicKey } = node.router.status()
    await node.stop()
    await docker('restart', lab.named('router'))
    await assertWorks()

    const { State } = await inspect(lab.named('router'))
    const end = await lab.begin('client', 'hold', front(100), 1)
    node = lab.startNode()
    await node.apply({ ...config(), tunnel: { peers: [] } })
    assert.equal(await end(), 1)
    assert.equal((await inspect(lab.named('router'))).State.StartedAt, State.StartedAt)
    assert.match(String(publicKey), /^.{43}=$/)
    assert.equal(node.router.status().publicKey, publicKey)
  })

  test('is created and configured again after its removal, and leaves no volume', async () => {
    const { Mounts } = await inspect(lab.named('router'))
    assert.deepEqual(Mounts, [])
    await docker('rm', '-f', lab.named('router'))
    await assertWorks()
  })

  test('leaves a network that is no longer wanted, and keeps its way out on the uplink', async () => {
    const { dockerId: _, ...absent } = lab.back
    await node.apply({ ...config(), networks: [lab.front, absent] })
    const { Networks } = (await inspect(lab.named('router'))).NetworkSettings
    assert.deepEqual(Object.keys(Networks).sort(), [lab.front.name, lab.named('uplink')])
    const route = await node.router.exec(['ip', 'route', 'get', PUBLIC])
    assert.ok(route.includes(`via ${lab.at('uplink', 1)} `), route)
  })

  test('applies the rest when it cannot join a network, and joins once it can', async () => {
    await lab.run('squatter', 'back', 2, 'sleep', 'infinity')
    node.router.apply({
      networks: [lab.front, lab.back],
      virtualAddresses: [],
      views: [],
      ...config([PUBLIC]),
    })
    await untilMatch(() => `${node.router.status().problem}`, /cannot join the network .*-back/)
    assert.equal(node.router.status().applied?.networks[1]?.dockerId, undefined)
    assert.deepEqual(await lookUp('client', 'web'), [PUBLIC])
    const stillWanted = { ...config(), networks: [lab.front, lab.back] }
    await node.apply({ ...stillWanted, networks: [lab.front] })
    node.router.apply({ virtualAddresses: [], views: [], ...stillWanted })
    await docker('rm', '-f', lab.named('squatter'))
    await untilEqual(() => lookUp('db', 'web'), [back(100)])
  })

  test('keeps no process for its configuration', async () => {
    await node.apply(config([PUBLIC]))
    await eventually(async () =>
      assert.doesNotMatch(await docker('top', lab.named('router')), /apply/),
    )
  })

  test('is replaced by another version, and starts on a host without /dev/net/tun', async () => {
    await node.stop()
    await docker('rm', '-f', lab.named('router'))
    await docker(
      ...['run', '-d', '--name', lab.named('router'), '--label', `${ROUTER_VERSION_LABEL}=0`],
      ...['--network', lab.named('uplink'), '--ip', lab.at('uplink', 2), '--tmpfs', '/serfnode'],
      ...[...lab.label, '--entrypoint', 'sleep', IMAGE, 'infinity'],
    )
    node = lab.startNode({
      ...lab.engine,
      createContainer: (name, body) => {
        const Devices = body.HostConfig?.Devices?.map((device) => ({
          ...device,
          PathOnHost: `${device.PathOnHost}-missing`,
        }))
        const HostConfig = { ...body.HostConfig, Devices: Devices ?? [] }
        return lab.engine.createContainer(name, { ...body, HostConfig })
      },
    })
    await node.apply(config())
    await assertWorks()
    await eventually(async () =>
      assert.deepEqual((await inspect(lab.named('router'))).HostConfig.Devices, []),
    )
  })
})
