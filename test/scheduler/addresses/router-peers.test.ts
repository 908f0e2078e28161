import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { RouterConfig } from '../../../src/network/router/router-config.ts'
import type { HostNetworkFacts } from '../../../src/scheduler/addresses/records.ts'
import {
  awaitsJoiningPeer,
  describeStaleRouters,
  findAnsweringTransits,
  findUnroutedPeers,
} from '../../../src/scheduler/addresses/router-peers.ts'
import type { HostLiveness } from '../../../src/scheduler/liveness.ts'
import type { HostRecord } from '../../../src/scheduler/state.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { runHost } from '../../host/fixtures.ts'

const { view: alone } = runHost()
const own = alone.state.hosts.get('h1')!
const TRANSIT = '10.0.0.2'
const TUNNEL = { tunnel: { publicKey: 'key', port: 7840 } }

const isAwaited = (view: ClusterView): boolean => awaitsJoiningPeer(view, ['h1', 'h2'])

/** The view of h1, in which h2 is a copy of it with another transit address. */
const withPeer = (
  facts: Partial<HostNetworkFacts>,
  liveness: HostLiveness = 'up',
  changes: Partial<HostRecord> = {},
): ClusterView => {
  const slices = Object.entries(own.slices!).map(([name, slice]) => [
    name,
    { ...slice, transit: TRANSIT },
  ])
  const network = { ...own.network!, ...facts }
  const peer: HostRecord = {
    ...own,
    name: 'h2',
    network,
    slices: Object.fromEntries(slices),
    ...changes,
  }
  const hosts = new Map([...alone.state.hosts, ['h2', peer]])
  return {
    ...alone,
    state: { ...alone.state, hosts },
    liveness: new Map([...alone.liveness, ['h2', liveness]]),
  }
}

const router = (publicKey: string, ...addresses: string[]): RouterConfig => ({
  networks: [],
  virtualAddresses: [],
  views: [],
  tunnel: { peers: [{ publicKey, addresses }] },
})
const COMPLETE = router('key', TRANSIT)

describe('the routers of two hosts', () => {
  test('a peer is unrouted until the router has its current key and its transit address', () => {
    const routers = [router('old', TRANSIT), router('key'), COMPLETE]
    assert.deepEqual(
      routers.map((each) => findUnroutedPeers(withPeer(TUNNEL), each)),
      [['h2'], ['h2'], []],
    )
  })

  test('an answer is expected only once both routers have each other', () => {
    const expected = (view: ClusterView, applied = COMPLETE) =>
      findAnsweringTransits(view, 'h2', applied)
    assert.deepEqual(expected(withPeer(TUNNEL)), [TRANSIT])
    assert.equal(expected(withPeer(TUNNEL), router('key')), undefined)
    assert.equal(expected(withPeer({ ...TUNNEL, unroutedPeers: ['h1'] })), undefined)
    assert.deepEqual(expected(withPeer(TUNNEL, 'up', { slices: {} })), [])
  })

  test('a host without a key or addresses is awaited, unless it is down or has a problem', () => {
    const starting = withPeer(TUNNEL, 'up', { slices: {}, isSyncing: true })
    assert.deepEqual([withPeer({}), starting].map(isAwaited), [true, true])
    const others = [withPeer(TUNNEL), withPeer({}, 'down'), withPeer({ problems: ['no tun'] })]
    assert.deepEqual(others.map(isAwaited), [false, false, false])
  })

  test('a member whose record has not arrived yet is awaited too', () => {
    assert.equal(awaitsJoiningPeer(alone, ['h1', 'h2']), true)
    assert.equal(awaitsJoiningPeer(alone, ['h1']), false)
  })

  test('a router that was left without this host is reported, and a host that is just lost is not', () => {
    const describe = (view: ClusterView, answered: string[] = []) =>
      describeStaleRouters(view, { answered, silent: answered.length > 0 ? [] : ['h2'] }).join()
    const lacking = { ...TUNNEL, unroutedPeers: ['h1'] }
    for (const facts of [{}, lacking])
      assert.match(describe(withPeer(facts, 'fenced')), /^the node of h2 went away before/)
    assert.match(describe(withPeer(TUNNEL, 'unattended')), /answers other hosts but not this one/)
    assert.equal(describe(withPeer(lacking, 'unattended'), ['h2']), '')
    assert.equal(describe(withPeer(lacking)), '')
    assert.equal(describe(withPeer(TUNNEL, 'fenced')), '')
  })
})
