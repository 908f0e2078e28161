import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { salvageRecords } from '../../cluster/store/entry.ts'
import { describeError } from '../../lib/errors.ts'
import { writeAtomic } from '../../lib/files.ts'
import { contains, isAddress } from '../../lib/ip.ts'
import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import { readJson } from '../../lib/state-file.ts'
import { backoffMs, pause, pollUntil } from '../../lib/time.ts'
import {
  claimServiceSubnet,
  routeServiceSubnet,
  type SubnetRoute,
} from '../../network/proxy/redirect.ts'
import { LINK_RANGE } from '../../network/router/router-config.ts'
import { pendingRoutes } from '../../network/topology/proxy-routes.ts'
import { replaceOutdatedSubnet } from '../../runtime/migrations/subnet/outdated-subnet.ts'
import {
  ensureHostNetwork,
  joinHostNetwork,
  type SavedHost,
} from '../../runtime/replicas/host-network.ts'
import { openHostStore } from '../../runtime/replicas/host-store.ts'
import type { HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import { clusterNetworks } from '../../scheduler/addresses/cluster-networks.ts'
import { createStateDecoder } from '../../scheduler/records/state-reader.ts'
import { keepUsableEntries } from '../../scheduler/records/usable-entries.ts'
import type { Settings } from '../../spec/types.ts'
import { toHelperEngine } from '../network/advertise-context.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { CLUSTER_STATE_FILE, DNS_DIR, PROXY_DIR, SERVICES_FILE } from '../node/paths.ts'
import { startService } from '../node/s6.ts'

type ServiceNetworkOptions = {
  settings: Pick<Settings, 'names_port'>
  boot: BootRecord
  engine: LocalEngine
  proxy: Pick<NodeProxy, 'serveServices'>
  /** Reports why no service can run here, and undefined once that is resolved. */
  onProblem(problem: string | undefined): void
  signal: AbortSignal
}
type JoinedNetwork = {
  net: HostSubnet
  /**
   * Resolves once the node owns its proxy's addresses and has a route to the router. Containers
   * can start before that.
   */
  routesSet: Promise<unknown>
}

/** The node that this one replaces holds the address until it is removed. */
const RETRY = { firstMs: 100, maxMs: 5_000 }
/** How long to wait for the proxy to accept connections. */
const PROXY_READY_TIMEOUT_MS = 3_000
/** Lasts as long as the node's network namespace, which is new at each start of its container. */
const SUBNET_CLAIMED_FILE = `${PROXY_DIR}/services`
/** Lasts as long. The node's DNS listens on this address. */
const NODE_ADDRESS_FILE = `${DNS_DIR}/services-at`

/** Joins this node to the services' network, with its own address and the addresses of all services. */
export const createServiceNetwork = (options: ServiceNetworkOptions) => {
  const { settings, boot, engine, proxy, onProblem, signal } = options
  const { node, labels } = toHelperEngine(engine, boot)
  const helper = { docker: engine.docker, node, labels: labels.redirect, signal }

  const claimSubnet = async (
    { upper, node: address }: HostSubnet,
    route?: SubnetRoute,
  ): Promise<void> => {
    await claimServiceSubnet(helper, { net: upper, address, port: settings.names_port }, route)
    await writeFile(SUBNET_CLAIMED_FILE, '')
  }

  /** Connections that arrive with the node's address are held until the containers have been observed. */
  const holdConnections = async (net: HostSubnet): Promise<void> => {
    const { node } = net
    const saved = (await openHostStore(SERVICES_FILE)).current()
    if (!saved.usesProxy) return
    await claimSubnet(net)
    proxy.serveServices({
      address: node,
      endpoints: pendingRoutes(saved.addresses),
      isNeeded: true,
    })
    const proxyAddress = joinHostPort(node, settings.names_port)
    const isReady = () => canConnectTcp(proxyAddress, PROXY_READY_TIMEOUT_MS, signal)
    await pollUntil(isReady, { timeoutMs: PROXY_READY_TIMEOUT_MS, intervalMs: 20, signal })
  }

  const prepareNetwork = async (): Promise<HostSubnet> => {
    const net = await ensureHostNetwork(engine.docker, { readSaved: readSavedHost })
    return replaceOutdatedSubnet(engine.docker, net, async () => ({
      node,
      hasJoined: existsSync(NODE_ADDRESS_FILE),
      saved: await readSavedHost(),
    }))
  }

  const join = async (): Promise<JoinedNetwork> => {
    const net = await prepareNetwork()
    await mkdir(`${DNS_DIR}/services`, { recursive: true, mode: 0o755 })
    await mkdir(PROXY_DIR, { recursive: true, mode: 0o700 })
    await writeAtomic(NODE_ADDRESS_FILE, `${net.node}\n`)
    // After a restart of the agent alone, the subnet is already claimed and the proxy still runs.
    if (!existsSync(SUBNET_CLAIMED_FILE)) await holdConnections(net)
    // This comes last, because a node that this one replaces holds the address until then.
    await joinHostNetwork(engine.docker, engine.inspect.Id, net)
    await startService('dns-services')
    const { addresses } = (await openHostStore(SERVICES_FILE)).current()
    const announced = [net.node, ...Object.values(addresses)].filter(
      (address) => isAddress(address) && contains(net.upper, address),
    )
    const route = { net: LINK_RANGE, via: net.router, announced }
    const routesSet = existsSync(SUBNET_CLAIMED_FILE)
      ? routeServiceSubnet(helper, route)
      : claimSubnet(net, route)
    routesSet.catch(() => {
      // The caller that awaits `routesSet` gets the error.
    })
    return { net, routesSet }
  }

  return {
    /** Retries until the network is joined. Resolves with undefined after an abort. */
    open: async (): Promise<JoinedNetwork | undefined> => {
      for (let failures = 0; !signal.aborted; failures++) {
        try {
          const joined = await join()
          onProblem(undefined)
          return joined
        } catch (error) {
          if (signal.aborted) return undefined
          onProblem(describeError(error))
          await pause(backoffMs(failures, RETRY), signal)
        }
      }
      return undefined
    },
  }
}

/**
 * Undefined if the records are missing or damaged. It repairs nothing, because the node that this
 * one replaces may still write them.
 */
const readSavedHost = async (): Promise<SavedHost | undefined> => {
  const read = await readJson(CLUSTER_STATE_FILE)
  if (!read || 'problem' in read) return undefined
  const table = salvageRecords(keepUsableEntries)(read.json)
  if (table !== read.json || typeof table?.by !== 'string') return undefined
  const { hosts, services, projects } = createStateDecoder()(table.records)
  const ranges = [
    ...[...clusterNetworks(services).values()].map(({ layout }) => layout.subnet),
    ...[...hosts.values()].flatMap(({ network }) => network?.routes ?? []),
  ]
  return { id: table.by, projects: projects.size, ranges }
}
