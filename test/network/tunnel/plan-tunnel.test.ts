import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { saveJson } from '../../../src/lib/files.ts'
import type { TopologyPeer } from '../../../src/network/topology/topology.ts'
import {
  type KnownPeers,
  loadKnownPeers,
  rememberPeers,
} from '../../../src/network/tunnel/known-peers.ts'
import type { LinkState } from '../../../src/network/tunnel/peer-link.ts'
import { planTunnel, type TunnelFacts } from '../../../src/network/tunnel/plan-tunnel.ts'
import { key } from './fixtures.ts'

const oldHost = (number: number): TopologyPeer => ({
  id: `id${number}`,
  name: `h${number}`,
  member: `node${number}`,
  isUp: true,
  addresses: [`10.210.0.${number}`],
})
const host = (number: number, changes: Partial<TopologyPeer> = {}): TopologyPeer => ({
  ...oldHost(number),
  tunnel: { publicKey: key(number), port: 7840 },
  ...changes,
})

const ADDRESSES = { node2: '10.0.0.2', node3: '10.0.0.3' }

const remember = (
  known: KnownPeers,
  peers: TopologyPeer[],
  addresses: Record<string, string> = ADDRESSES,
  mtus: Record<string, number> = {},
) =>
  rememberPeers(known, peers, {
    memberAddresses: new Map(Object.entries(addresses)),
    pathMtuOf: (id) => mtus[id],
  })

const plan = (peers: TopologyPeer[], facts: Partial<TunnelFacts> = {}) =>
  planTunnel({
    peers,
    known: remember({}, peers),
    links: new Map(),
    publicKey: key(1),
    natRevision: 'a',
    findOverloaded: () => undefined,
    ...facts,
  })

const linkToH2 = (state: Partial<LinkState>) => ({
  links: new Map([['id2', { endpointResets: 0, ...state }]]),
})

describe('what a host remembers of its peers', () => {
  const known = remember({}, [host(2)], ADDRESSES, { id2: 1400 })

  test('outlasts a node that is away, or that has not reported its key again', () => {
    const identity = { publicKey: key(2), port: 7840 }
    assert.deepEqual(remember(known, [oldHost(2)], {}), {
      id2: { address: '10.0.0.2', identity, pathMtu: 1400 },
    })
  })

  test('follows a new address and a new key, but not invalid ones', () => {
    const tunnel = { publicKey: key(9), port: 7841 }
    assert.deepEqual(remember(known, [host(2, { tunnel })], { node2: '10.0.0.9' }), {
      id2: { address: '10.0.0.9', identity: tunnel, pathMtu: 1400 },
    })
    const invalid = host(2, { tunnel: { publicKey: 'x', port: 1 } })
    assert.deepEqual(remember(known, [invalid], { node2: 'somewhere' }), known)
  })

  test("ends with the host's record", () => {
    assert.deepEqual(remember(known, []), {})
  })

  test('is read back from its file, and is empty if that is missing or damaged', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'known-peers-'))
    t.after(() => rm(folder, { recursive: true }))
    const path = join(folder, 'peers.json')
    assert.deepEqual(await loadKnownPeers(path), {})
    await saveJson(path, known)
    assert.deepEqual(await loadKnownPeers(path), known)
    await writeFile(path, '{"id2":')
    assert.deepEqual(await loadKnownPeers(path), {})
  })
})

describe('the plan of the tunnel', () => {
  test('has no tunnel without peers, and no entry for a host without a key', () => {
    assert.deepEqual(plan([]), { problems: [] })
    assert.deepEqual(plan([oldHost(2)]), { config: { peers: [] }, problems: [] })
  })

  test('keeps a host that is down', () => {
    assert.deepEqual(plan([host(2, { isUp: false })]).config?.peers, [
      { publicKey: key(2), endpoint: '10.0.0.2:7840', addresses: ['10.210.0.2'], revision: 'a 0' },
    ])
  })

  test('has the MTU of the smallest path', () => {
    const peers = [host(2), host(3), host(4)]
    const known = remember({}, peers, ADDRESSES, { id2: 1500, id3: 1400 })
    assert.equal(plan(peers, { known }).config?.mtu, 1328)
  })

  test('sends only the blocked peer through the fallback, and names the port to open', () => {
    const { config, problems } = plan(
      [host(3), host(2)],
      linkToH2({ fallback: '172.18.255.254:40000', blocked: 'udp' }),
    )
    assert.deepEqual(
      config?.peers.map(({ endpoint }) => endpoint),
      ['172.18.255.254:40000', '10.0.0.3:7840'],
    )
    assert.match(
      problems.join('\n'),
      /^UDP does not reach h2, .* open 7840\/udp on h2 \(10\.0\.0\.2\) for this host$/,
    )
    assert.match(
      `${plan([host(2)], linkToH2({ blocked: 'udp-and-tcp' })).problems}`,
      /^neither UDP nor TCP/,
    )
  })

  test('names an overloaded host before a port to open', () => {
    for (const blocked of ['udp', 'udp-and-tcp'] as const) {
      const facts = { ...linkToH2({ blocked }), findOverloaded: () => 'h2' }
      assert.match(
        `${plan([host(2)], facts).problems}`,
        /; h2 is overloaded, which can cause this; otherwise open/,
      )
    }
  })

  test('names a firewall only where the same traffic has passed over TCP', () => {
    const problem = (blocked: LinkState['blocked']) =>
      `${plan([host(2)], linkToH2({ blocked })).problems}`
    assert.match(problem('wireguard'), /firewalls .* 7840\/udp \(10\.0\.0\.2\) in both directions/)
    for (const blocked of ['silent', 'silent-without-tcp', 'unknown'] as const) {
      assert.doesNotMatch(problem(blocked), /firewall|open /)
      assert.match(problem(blocked), /run on h2: serfnode status$/)
    }
  })

  test('resets the endpoint after a fallback that the router was never told of', () => {
    assert.notDeepEqual(plan([host(2)], linkToH2({ endpointResets: 1 })), plan([host(2)]))
  })

  test('gives a key that two hosts share to the one that is up', () => {
    const tunnel = { publicKey: key(2), port: 7840 }
    const { config } = plan([host(2, { isUp: false }), host(3, { tunnel })])
    assert.deepEqual(
      config?.peers.map(({ endpoint }) => endpoint),
      ['10.0.0.3:7840'],
    )
  })

  test("reports a host that has this host's key", () => {
    const { config, problems } = plan([host(2)], { publicKey: key(2) })
    assert.deepEqual(config?.peers, [])
    assert.match(`${problems}`, /^h2 has the same WireGuard key/)
  })
})
