// @test tier=slow needs=docker
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { checkPeer } from '../../../src/network/router/reset-connections.ts'
import type { TunnelConfig } from '../../../src/network/router/router-config.ts'
import { untilEqual } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'
import { type Fixture, type FixtureNode, openFixture } from './fixture.ts'

describe('the resets of a real router', () => {
  let lab: Fixture
  let node: FixtureNode
  let tunnel: TunnelConfig
  let theirs: string[]
  const front = (host: number): string => lab.at('front', host)
  const back = (host: number): string => lab.at('back', host)
  const LINK = '240.77.0.1'
  const RESET = ['ECONNRESET']

  const shell = (name: string, line: string): Promise<string> =>
    inside(lab.named(name), 'sh', '-ec', line)
  /** This host lacks the network `back`. `front(101)` is an ordinary service. */
  const leadTo = (backend: number | undefined, resetsRemovedBackends: boolean): Promise<void> => {
    const { dockerId: _, ...absent } = lab.back
    const lead = (address: string, at: (host: number) => string) => ({
      address,
      backends: backend === undefined ? [] : [at(backend)],
      resetsRemovedBackends,
    })
    return node.apply({
      networks: [lab.front, absent],
      virtualAddresses: [
        lead(front(100), front),
        lead(lab.at6(100), lab.at6),
        lead(LINK, backend === 60 ? back : front),
        { ...lead(front(101), front), resetsRemovedBackends: false },
      ],
      ...(tunnel && { tunnel }),
    })
  }
  /** The established TCP sockets in a container. */
  const countSockets = async (name: string): Promise<number> =>
    (await shell(name, 'cat /proc/net/tcp /proc/net/tcp6')).match(/:\w{4} 01 /g)?.length ?? 0
  const beginAll = (command: string, count: number, ...pairs: [string, string][]) =>
    Promise.all(pairs.map(([from, to]) => lab.begin(from, command, to, count)))
  const throughService = (): [string, string][] => [
    ['client', front(100)],
    ['client', lab.at6(100)],
    ['visitor', lab.at('uplink', 11)],
  ]
  const check = (mayReset: boolean) =>
    checkPeer(node.router.exec, { transits: [front(60)], addresses: theirs, mayReset })

  before(async () => {
    lab = await openFixture('router-resets', 233)
    node = lab.startNode()
    const forwarder = ['/usr/lib/serfnode/hold-ports', lab.at('uplink', 2), LINK, 'tcp', '80']
    await Promise.all([
      lab.serve('a', 'front', 11),
      lab.serve('b', 'front', 12),
      lab.serve('far', 'uplink', 60),
      lab.run('client', 'front', 20, 'sleep', 'infinity'),
      lab.run('visitor', 'uplink', 20, 'sleep', 'infinity'),
      // A published port, whose own conntrack checks sequence numbers.
      lab.run('forwarder', 'uplink', 11, ...forwarder),
      node.apply({ tunnel: { peers: [] } }),
    ])
    const ours = [...[3, 11, 20].flatMap((n) => [front(n), lab.at6(n)]), back(3)]
    theirs = [front(60), lab.at6(60), back(60)]
    const config = `# MTU = 1400\n\n[Peer]\nPublicKey = ${node.router.status().publicKey}\nAllowedIPs = ${ours.join(', ')}`
    const publicKey = await shell(
      'far',
      [
        `echo '${config}' >/tmp/wg0.conf`,
        '/usr/lib/serfnode/tunnel sync /tmp/wg0.conf',
        ...theirs.map((address) => `ip address add ${address} dev wg0`),
        ...ours.map((address) => `ip route add ${address} dev wg0`),
      ].join('\n'),
    )
    const endpoint = `${lab.at('uplink', 60)}:7840`
    tunnel = { peers: [{ publicKey, endpoint, addresses: theirs }] }
  })
  after(async () => {
    await node?.stop()
    lab?.close()
  })

  for (const [server, host] of [
    ['a', 11],
    ['far', 60],
  ] as const) {
    test(`reach both ends of what came through the service to its former primary ${server}, and nothing else`, async () => {
      await leadTo(host, true)
      const doomed = await beginAll('wait', 100, ...throughService())
      const kept = await beginAll('hold', 2, ['client', front(host)], ['client', front(101)])
      await leadTo(12, true)
      const fresh = await beginAll('hold', 2, ...throughService())
      for (const end of doomed) assert.deepEqual(await end(), RESET)
      await untilEqual(() => countSockets(server), 4)
      for (const end of [...kept, ...fresh]) assert.equal(await end(), 2)
    })
  }

  test('leave no connection without a primary, also when a new node finds that', async () => {
    await leadTo(11, true)
    const end = await lab.begin('client', 'wait', front(100), 1)
    await node.stop()
    node = lab.startNode()
    await leadTo(undefined, true)
    assert.deepEqual(await end(), RESET)
    assert.equal(await lab.ask('client', 'tcp', front(100), 80), 'ECONNREFUSED')
  })

  test('spare the connections with a host whose router answers', async () => {
    await leadTo(60, false)
    const ends = await beginAll('hold', 2, ...throughService(), ['far', front(11)])
    assert.deepEqual(await check(true), { isSilent: false, count: 0 })
    for (const end of ends) assert.equal(await end(), 2)
    await untilEqual(() => countSockets('far'), 0)
  })

  test('reach the clients and servers of a silent host, and its own ends when it is back', async () => {
    const direct = [front(60), lab.at6(60)].map((to): [string, string] => ['client', to])
    const clients = await beginAll('wait', 3, ...throughService(), ...direct)
    const farClients = await beginAll('wait', 3, ['far', front(11)], ['far', lab.at6(11)])
    await shell('far', 'ip link set eth0 down')
    assert.deepEqual(await check(false), { isSilent: true, count: 0 })
    assert.deepEqual([await countSockets('a'), await countSockets('client')], [6, 12])

    assert.deepEqual(await check(true), { isSilent: true, count: 21 })
    for (const end of clients) assert.deepEqual(await end(), RESET)
    assert.deepEqual([await countSockets('a'), await countSockets('far')], [0, 21])

    await shell('far', 'ip link set eth0 up')
    const fresh = await beginAll('hold', 1, ...throughService())
    assert.deepEqual(await check(false), { isSilent: false, count: 21 })
    for (const end of farClients) assert.deepEqual(await end(), RESET)
    assert.equal(await countSockets('far'), 3)
    for (const end of fresh) assert.equal(await end(), 1)
    assert.doesNotMatch(await node.router.exec(['nft', 'list', 'tables']), /resets/)
  })
})
