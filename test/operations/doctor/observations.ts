import type { Finding } from '../../../src/operations/doctor/finding.ts'
import { judgeCluster } from '../../../src/operations/doctor/judge-cluster.ts'
import type { Observation } from '../../../src/operations/doctor/observation.ts'
import { withoutProbes } from '../../../src/operations/doctor/observe-host.ts'
import type { PortResult } from '../../../src/views/schema/host-probe.ts'

const PORTS = [
  ['gossip', '7946/tcp'],
  ['gossip-udp', '7946/udp'],
  ['peer-channel', '7947/tcp'],
  ['fallback', '7840/tcp'],
  ['tunnel', '7840/udp'],
] as const

export const ALL_PORTS = PORTS.map(([, port]) => port)
export const NODE_ADDRESS = '172.30.0.2'

const addressOf = (id: string): string => `192.0.2.${id.slice(1)}`

const observe = (id: string, others: readonly string[]): Observation => ({
  host: {
    id,
    name: id,
    member: id,
    state: 'up',
    address: addressOf(id),
    labels: {},
    replicas: 0,
    warnings: [],
    fetching: [],
  },
  engine: {
    value: {
      version: '1.5.0',
      engineVersion: '28.5',
      packageAgeMs: { node: 0, router: 0 },
      clockAheadMs: { min: -10, max: 10 },
      forwardsIpv4: true,
      isolatesContainers: false,
      needsRelay: true,
      isRouterRunning: true,
      nodeAddresses: [NODE_ADDRESS],
    },
  },
  node: {
    value: {
      paths: others.map((other) => ({
        id: other,
        address: addressOf(other),
        publicKey: other,
        ports: PORTS.map(([use, port]) => ({ use, port, result: 'open' })),
        pathMtu: 1500,
      })),
      isRelayOpen: true,
      bindAddress: addressOf(id),
      disk: { freeBytes: 5e10, isFull: false, warnings: [] },
    },
  },
  hostNetwork: {
    value: {
      reached: [...others],
      addresses: [addressOf(id)],
      resolvers: [{ address: '192.0.2.53', reply: 'no-address' }],
      nat: 'engine',
      wantsReboot: false,
    },
  },
  tunnels: {
    value: {
      mtu: 1440,
      peers: others.map((other) => ({
        publicKey: other,
        endpoint: `${addressOf(other)}:7840`,
        isAnswering: true,
        largestPing: 1500,
      })),
    },
  },
  serviceLookup: { value: { service: 'web', reply: 'address' } },
  outsideLookup: { value: 'no-address' },
})

/** The observations of the healthy hosts h1, h2 and so on, with ways to break them. */
export const healthyCluster = (size: number) => {
  const ids = Array.from({ length: size }, (_, index) => `h${index + 1}`)
  const all = ids.map((id) =>
    observe(
      id,
      ids.filter((other) => other !== id),
    ),
  )
  const host = (id: string): Observation => all[ids.indexOf(id)]!
  const path = (from: string, to: string) =>
    host(from).node.value!.paths.find(({ id }) => id === to)!
  const peer = (from: string, to: string) =>
    host(from).tunnels.value!.peers.find(({ publicKey }) => publicKey === to)!

  /** For the host and its containers alike. */
  const close = (
    from: string,
    to: string,
    ports: readonly string[],
    result: PortResult['result'] = 'silent',
  ): void => {
    for (const each of path(from, to).ports) if (ports.includes(each.port)) each.result = result
    const network = host(from).hostNetwork.value!
    if (ports.includes('7946/tcp')) network.reached = network.reached.filter((id) => id !== to)
  }
  const silence = (from: string, to: string): void => {
    Object.assign(peer(from, to), { isAnswering: false, largestPing: 0 })
  }
  const hide = (id: string): void => {
    Object.assign(host(id), withoutProbes('its node cannot be reached from this host'))
  }
  const kill = (id: string): void => {
    for (const other of ids.filter((each) => each !== id)) {
      close(other, id, ALL_PORTS)
      silence(other, id)
    }
    hide(id)
    host(id).host = { ...host(id).host, state: 'gone' }
  }

  const keyOf = ({ host, peer, check }: Finding): string =>
    `${host.name}${peer ? `>${peer.name}` : ''} ${check}`
  /** `STATUS: DETAIL; FIX` by `HOST CHECK` or `HOST>PEER CHECK`, for all that is not ok. */
  const judge = (): Record<string, string> =>
    Object.fromEntries(
      judgeCluster(all)
        .filter(({ status }) => status !== 'ok')
        .map((each) => [keyOf(each), `${each.status}: ${each.detail}; ${each.fix ?? ''}`]),
    )
  return { all, host, path, peer, close, silence, hide, kill, judge }
}
