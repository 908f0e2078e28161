import { resolveSeedAddresses } from '../../cluster/join/seed-addresses.ts'
import { readPeers } from '../../cluster/partition/peers-file.ts'
import { collectNetworkFacts } from '../../network/advertise/collect-facts.ts'
import type {
  AdvertiseEngine,
  MakeReachableOptions,
} from '../../network/advertise/make-reachable.ts'
import { createNeighborFinder } from '../../network/advertise/neighbors.ts'
import { addressesOutsideBridges } from '../../network/advertise/networks.ts'
import { isNodeContainer, LABEL } from '../../runtime/labels.ts'
import type { ChildPort, Settings } from '../../spec/types.ts'
import { createClusterFilter } from '../cluster/engine-nodes.ts'
import { readContainerBoot } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import type { NodeContext } from '../wiring/node-context.ts'

/** The engine as the network code uses it: its helper containers get the labels of this node. */
export const toHelperEngine = (
  { docker, inspect }: LocalEngine,
  { name, cluster }: { name: string; cluster: string },
): AdvertiseEngine => {
  const container = inspect.Name.replace(/^\//, '')
  const labels = { [LABEL.owner]: inspect.Id, [LABEL.cluster]: cluster }
  return {
    docker,
    node: { id: inspect.Id, name: container, image: inspect.Image },
    labels: {
      relay: {
        ...labels,
        [LABEL.helper]: 'relay',
        [LABEL.node]: name,
        [LABEL.nodeContainer]: container,
      },
      hostAddress: { ...labels, [LABEL.helper]: 'host-address' },
      sourcePort: { ...labels, [LABEL.helper]: 'source-port' },
      redirect: { ...labels, [LABEL.helper]: 'redirect' },
    },
  }
}

/**
 * The addresses of remote nodes that this node must reach and be reached from. These are the seeds
 * and the last known members, except for containers on this engine and its bridges.
 */
const findRemoteAddresses = async (
  settings: Pick<Settings, 'peers' | 'token'>,
  engine: LocalEngine | undefined,
): Promise<string[]> => {
  const seeds = await resolveSeedAddresses(settings, async (name) => {
    const containers = await engine?.docker.listContainers({ names: [name] }).catch(() => [])
    return containers !== undefined && containers.length > 0
  })
  const known = (await readPeers()).filter(({ status }) => status === 'alive')
  if (!engine || known.length === 0) return seeds
  const networks = await engine.docker.listNetworks()
  const members = known.map(({ addr }) => addr)
  return [...seeds, ...addressesOutsideBridges(networks, members)]
}

type AdvertiseContext = Pick<NodeContext, 'settings' | 'engine' | 'log' | 'signal'> & {
  /** The node name. */
  name: string
  /** Finds the cluster's nodes on this engine, and caches what it reads from them. */
  neighbors?: EngineNeighborFinder | undefined
  /** The address that the node currently advertises. */
  advertised?: string | undefined
}

/** Builds the options with which network/advertise determines how this node is reached. */
export const toAdvertiseOptions = ({
  settings,
  engine,
  name,
  neighbors = engine && createEngineNeighborFinder(engine, settings.cluster),
  advertised,
  log,
  signal,
}: AdvertiseContext): MakeReachableOptions => ({
  facts: () =>
    collectNetworkFacts({
      settings,
      engine,
      ports: settings.children.flatMap(({ ports }) => ports),
      // A host's services may use any port.
      exposed: async () => (settings.host ? undefined : exposedPorts(settings.children, engine)),
      seeds: () => findRemoteAddresses(settings, engine),
      // A node that cannot be inspected now is found during the join, which then reports the problem.
      neighbors: async (networks) => (await neighbors?.(networks).catch(() => [])) ?? [],
      advertised,
    }),
  engine: engine && toHelperEngine(engine, { name, cluster: settings.cluster }),
  hostAddress: async (configured) => {
    if (!engine) throw new TypeError('only a node with an engine has the address of its host')
    const helpers = toHelperEngine(engine, { name, cluster: settings.cluster })
    const towards = () => findRemoteAddresses(settings, engine)
    const { docker } = engine
    const { resolveHostAddress } = await import('./host-address.ts')
    const options = { settings, name, docker, helpers, towards, log, signal }
    return resolveHostAddress({ ...options, mayBind: mayBind(settings) }, configured)
  },
  mayBind: mayBind(settings),
  log,
  signal,
})

const mayBind = ({ host, cluster_bind }: Settings): boolean =>
  cluster_bind ? cluster_bind === 'address' : host

const exposedPorts = async (
  children: Settings['children'],
  engine: LocalEngine | undefined,
): Promise<Pick<ChildPort, 'container' | 'protocol'>[] | undefined> => {
  const images = [...new Set(children.map(({ image }) => image))]
  // An image that cannot be inspected is treated like one that has not been pulled yet.
  const inspected = await Promise.all(
    images.map((image) => engine?.docker.inspectImage(image).catch(() => undefined)),
  )
  if (inspected.includes(undefined)) return undefined
  const imagePorts = inspected.flatMap((image) => Object.keys(image?.Config.ExposedPorts ?? {}))
  return [
    ...children.flatMap(({ expose }) => expose),
    ...imagePorts.map((name) => {
      const [port, protocol = 'tcp'] = name.split('/')
      return { container: Number(port), protocol: protocol as ChildPort['protocol'] }
    }),
  ]
}

type EngineNeighborFinder = ReturnType<typeof createNeighborFinder>

/** Finds the cluster's nodes on this engine, which affect the choice of the advertise address. */
export const createEngineNeighborFinder = (
  { docker, inspect }: LocalEngine,
  cluster: string,
): EngineNeighborFinder => {
  const { isInOtherCluster, keepOnly } = createClusterFilter(docker, cluster)
  return createNeighborFinder({
    self: inspect.Id,
    cluster,
    containers: async () => {
      const running = await docker.listContainers({ labels: [LABEL.image] })
      keepOnly(running.map(({ Id }) => Id))
      return running.map((container) => ({
        ...container,
        cluster: container.Labels[LABEL.cluster],
        isNode: isNodeContainer(container.Labels),
      }))
    },
    isInOtherCluster,
    readState: (id) => readContainerBoot(docker, id).catch(() => undefined),
  })
}
