// @test tier=slow needs=docker
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { createConnectionCounter } from '../../../src/network/router/connection-counts.ts'
import type { TunnelConfig } from '../../../src/network/router/router-config.ts'
import { docker } from '../../support/docker.ts'
import { untilEqual } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'
import { type Fixture, type FixtureNode, openFixture } from './fixture.ts'

describe('the traffic through a real router', () => {
  let lab: Fixture
  let node: FixtureNode
  const front = (host: number): string => lab.at('front', host)
  const back = (host: number): string => lab.at('back', host)
  const LINK = '240.77.0.1'
  /** How long a client waits for what must not come. */
  const SILENCE_MS = 700

  const balance = (backends: Record<string, string[]>, tunnel?: TunnelConfig): Promise<void> =>
    node.apply({
      virtualAddresses: Object.entries(backends).map(([address, backends]) => ({
        address,
        backends,
      })),
      ...(tunnel && { tunnel }),
    })
  const shell = (name: string, line: string): Promise<string> =>
    inside(lab.named(name), 'sh', '-ec', line)
  const serversOf = async (address: string, count: number): Promise<string[]> =>
    ((await lab.ask('client', 'burst', address, count)) as string[])
      .map((answer) => answer.split(' ')[0] ?? '')
      .sort()
  const repeatedSyns = async (): Promise<number> => {
    const [names = [], values = []] = (await shell('client', 'grep ^TcpExt /proc/net/netstat'))
      .split('\n')
      .map((line) => line.split(' '))
    return Number(values[names.indexOf('TCPSynRetrans')])
  }

  /** The connections that the router counts during `work`, by address. */
  const countDuring = async (work: () => Promise<unknown>): Promise<Record<string, number>> => {
    const count = createConnectionCounter(node.router.exec)
    await count()
    await work()
    return Object.fromEntries([...(await count())].filter(([, added]) => added > 0))
  }

  before(async () => {
    lab = await openFixture('router-traffic', 231)
    node = lab.startNode()
    await Promise.all([
      lab.serve('a', 'front', 11),
      lab.serve('b', 'front', 12),
      lab.serve('db', 'back', 11),
      lab.serve('node', 'uplink', 10),
      lab.run('client', 'front', 20, 'sleep', 'infinity'),
      lab.run('attached', 'front', 241, 'sleep', 'infinity'),
    ])
    await shell('node', `ip route add 240.77.0.0/16 via ${lab.at('uplink', 2)}`)
  })
  after(async () => {
    await node?.stop()
    lab?.close()
  })

  test('spreads connections evenly, in both families, and answers a ping', async () => {
    await balance({ [front(100)]: [front(11), front(12)], [lab.at6(100)]: [lab.at6(11)] })
    assert.deepEqual(await serversOf(front(100), 4), ['a', 'a', 'b', 'b'])
    assert.equal(await lab.ask('client', 'tcp', lab.at6(100), 80), `a ${lab.at6(2)}`)
    assert.equal(await lab.ask('client', 'ping', front(100)), true)
  })

  test('lets a backend call its own virtual address, also on an internal network', async () => {
    await balance({ [back(100)]: [back(11)] })
    assert.equal(await lab.ask('db', 'tcp', back(100), 80), `db ${back(2)}`)
  })

  test('refuses at once without a backend or a listener, and hides its own DNS', async () => {
    await balance({ [front(100)]: [], [front(101)]: [front(11)], [lab.at6(100)]: [] })
    const before = await repeatedSyns()
    for (const address of [front(100), front(101), lab.at6(100)])
      assert.equal(await lab.ask('client', 'tcp', address, 53), 'ECONNREFUSED')
    assert.equal(await lab.ask('client', 'udp', front(100)), 'ECONNREFUSED')
    assert.equal(await repeatedSyns(), before)
  })

  test('sends a connection that is refused or unanswered to another backend with its next SYN', async () => {
    for (const broken of [front(241), front(99)]) {
      await balance({ [front(100)]: [broken, front(11)] })
      const before = await repeatedSyns()
      assert.deepEqual(await serversOf(front(100), 20), Array(20).fill('a'))
      assert.equal((await repeatedSyns()) - before, 10)
    }
  })

  test('retries a connection whose backend was removed after its first SYN', async () => {
    const silent = [front(96), front(97)]
    const swallow = `for to; do ip neighbor replace $to lladdr 02:00:00:00:00:01 dev $(ip -o route get $to | cut -d' ' -f3); done`
    await balance({ [front(100)]: silent })
    await node.router.exec(['sh', '-ec', swallow, '-', ...silent])
    const answers = serversOf(front(100), 2)
    const untilAttempted = `until conntrack -L --reply-src ${silent[1]} 2>&1 | grep -q SYN_SENT; do :; done`
    await node.router.exec(['sh', '-c', untilAttempted])
    await balance({ [front(100)]: [front(11)] })
    const before = await repeatedSyns()
    assert.deepEqual(await answers, ['a', 'a'])
    const repeated = (await repeatedSyns()) - before
    assert.ok(repeated <= 2, `${repeated} more SYNs for two connections`)
  })

  test('tries a third backend, and refuses when all do', async () => {
    await balance({ [front(100)]: [front(241), front(20), front(11)] })
    assert.deepEqual(await serversOf(front(100), 3), ['a', 'a', 'a'])
    assert.equal(await lab.ask('client', 'tcp', front(100), 81), 'ECONNREFUSED')
  })

  test('counts the connections that each backend accepts, across a change of its rules', async () => {
    await balance({ [front(100)]: [front(11), front(12)] })
    const counts = await countDuring(async () => {
      await serversOf(front(100), 4)
      await balance({ [front(100)]: [front(241), front(11)], [lab.at6(100)]: [lab.at6(12)] })
      await serversOf(front(100), 2)
      await lab.ask('client', 'tcp', lab.at6(100), 80)
    })
    assert.deepEqual(counts, { [front(11)]: 4, [front(12)]: 2, [lab.at6(12)]: 1 })
  })

  test('moves a UDP flow off a removed backend, and only then', async () => {
    await balance({ [front(100)]: [front(12)] })
    assert.equal(await lab.ask('client', 'udp', front(100)), `b ${front(2)}`)
    await balance({ [front(100)]: [front(11), front(12)] })
    assert.equal(await lab.ask('client', 'udp', front(100)), `b ${front(2)}`)
    await balance({ [front(100)]: [front(11)] })
    assert.equal(await lab.ask('client', 'udp', front(100)), `a ${front(2)}`)
  })

  test('keeps the connections of a removed backend, and reports it as used until they end', async () => {
    await balance({ [front(100)]: [front(12)], [lab.at6(100)]: [lab.at6(12)] })
    const ends = [
      await lab.begin('client', 'hold', front(100), 3),
      await lab.begin('client', 'hold', lab.at6(100), 3),
    ]
    await balance({ [front(100)]: [front(11)], [lab.at6(100)]: [lab.at6(11)] })
    const used = async () => [...(await node.router.usedAddresses())].sort()
    await untilEqual(used, [front(12), lab.at6(12)])
    for (const end of ends) assert.equal(await end(), 3)
    await untilEqual(used, [])
  })

  test('leads from one network to another only through a virtual address of the first', async () => {
    await balance({ [front(100)]: [back(11)], [back(100)]: [back(11)], [LINK]: [back(11)] })
    assert.equal(await lab.ask('client', 'tcp', front(100), 80), `db ${back(2)}`)
    assert.equal(await lab.ask('node', 'tcp', LINK, 80), `db ${back(2)}`)

    // Each side routes through the router, so only its rules stand between them.
    await shell('attached', `ip route replace default via ${front(2)}`)
    await shell('db', `ip route replace default via ${back(2)}`)
    await shell('node', `ip route add ${front(0)}/24 via ${lab.at('uplink', 2)}`)
    const attempts = [
      ...[back(11), back(100), LINK, lab.at('uplink', 10)].map((to) => ['attached', to]),
      ...[front(100), front(241)].map((to) => ['node', to]),
    ]
    for (const [from = '', to = ''] of attempts)
      assert.equal(await lab.ask(from, 'tcp', to, 80, SILENCE_MS), 'silence', `${from} to ${to}`)
  })

  test('takes over an address from a container, and hands it back', async () => {
    await lab.serve('old', 'front', 50)
    assert.equal(await lab.ask('client', 'tcp', front(50), 80), `old ${front(20)}`)
    assert.equal(await lab.ask('client', 'tcp', lab.at6(50), 80), `old ${lab.at6(20)}`)
    await docker('rm', '-f', lab.named('old'))
    await balance({ [front(50)]: [front(11)], [lab.at6(50)]: [lab.at6(11)] })
    const before = await repeatedSyns()
    assert.equal(await lab.ask('client', 'tcp', front(50), 80), `a ${front(2)}`)
    assert.equal(await lab.ask('client', 'tcp', lab.at6(50), 80), `a ${lab.at6(2)}`)
    await balance({})
    await lab.serve('new', 'front', 50)
    assert.equal(await lab.ask('client', 'tcp', front(50), 80), `new ${front(20)}`)
    assert.equal(await repeatedSyns(), before)
  })

  describe('with another host', () => {
    let tunnel: TunnelConfig

    // The other host is a container with a tunnel of its own, which has the remote addresses itself.
    before(async () => {
      await balance({}, { peers: [] })
      const ours = [...[3, 20, 99].flatMap((n) => [front(n), lab.at6(n)]), front(11), back(3)]
      const theirs = [front(60), lab.at6(60), back(60)]
      await lab.serve('far', 'uplink', 60)
      const config = [
        '# MTU = 1400\n\n[Peer]',
        `PublicKey = ${node.router.status().publicKey}`,
        `AllowedIPs = ${[...ours, back(11)].join(', ')}`,
      ]
      const publicKey = await shell(
        'far',
        [
          `echo '${config.join('\n')}' >/tmp/wg0.conf`,
          '/usr/lib/serfnode/tunnel sync /tmp/wg0.conf',
          ...theirs.map((address) => `ip address add ${address} dev wg0`),
          ...ours.map((address) => `ip route add ${address} dev wg0`),
          `ip route add ${back(11)} dev wg0 src ${front(60)}`,
        ].join('\n'),
      )
      const endpoint = `${lab.at('uplink', 60)}:7840`
      tunnel = { peers: [{ publicKey, endpoint, addresses: theirs }] }
      await balance(
        { [front(100)]: [front(60)], [front(101)]: [back(60)], [LINK]: [front(60)] },
        tunnel,
      )
    })

    test("keeps the client's address where the other host routes it, and else uses the transit address", async () => {
      assert.equal(await lab.ask('client', 'tcp', front(60), 80), `far ${front(20)}`)
      assert.equal(await lab.ask('client', 'tcp', lab.at6(60), 80), `far ${lab.at6(20)}`)
      assert.equal(await lab.ask('client', 'tcp', front(100), 80), `far ${front(20)}`)
      assert.equal(await lab.ask('attached', 'tcp', front(60), 80), `far ${front(3)}`)
      assert.equal(await lab.ask('client', 'tcp', front(101), 80), `far ${back(3)}`)
      assert.equal(await lab.ask('node', 'tcp', LINK, 80), `far ${front(3)}`)
    })

    test('counts a connection between hosts only where it ends', async () => {
      const counts = await countDuring(async () => {
        assert.match(`${await lab.ask('client', 'tcp', front(100), 80)}`, /^far /)
        assert.match(`${await lab.ask('far', 'tcp', front(11), 80)}`, /^a /)
      })
      assert.deepEqual(counts, { [front(11)]: 1 })
    })

    test('answers ARP without delay, and only for the addresses of the other host', async () => {
      const ask = (address: string) => shell('client', `arping -f -w 1 -I eth0 ${address} || true`)
      assert.match(await ask(front(60)), /Unicast reply/)
      for (const address of [front(61), back(60)]) assert.doesNotMatch(await ask(address), /reply/)
      const tables = await node.router.exec(['ip', '-o', 'ntable', 'show', 'name', 'arp_cache'])
      assert.equal(tables.match(/dev eth\d.* proxy_delay 0 /g)?.length, 3)
    })

    test('tells the other host that no container has an address', async () => {
      const answers = [front(99), lab.at6(99)].map((to) => lab.ask('far', 'tcp', to, 80))
      assert.deepEqual(await Promise.all(answers), ['EHOSTUNREACH', 'EHOSTUNREACH'])
    })

    test('keeps the other host within each subnet', async () => {
      assert.equal(await lab.ask('far', 'tcp', front(20), 80), 'ECONNREFUSED')
      assert.equal(await lab.ask('far', 'tcp', back(11), 80, SILENCE_MS), 'silence')
    })

    test('tries a backend on another host when a host is dead', async () => {
      await shell('far', 'ip link set eth0 down')
      const [peer] = tunnel.peers
      assert.ok(peer)
      const peers = [{ ...peer, addresses: [front(60), front(61)] }]
      await balance({ [front(100)]: [front(60), front(61), front(11)] }, { peers })
      const before = await repeatedSyns()
      assert.deepEqual(await serversOf(front(100), 9), Array(9).fill('a'))
      assert.equal((await repeatedSyns()) - before, 6)
    })
  })
})
