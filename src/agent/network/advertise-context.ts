import { resolveSeedAddresses } from '../../cluster/join/seed-addresses.ts'
import { readPeers } from '../../cluster/partition/peers-file.ts'
import type { Logger } from '../../lib/log.ts'
import { collectNetworkFacts } from '../../network/advertise/collect-facts.ts'
import type {
  AdvertiseEngine,
  MakeReachableOptions,
} from '../../network/advertise/make-reachable.ts'
import { createNeighborFinder } from '../../network/advertise/neighbors.ts'
import { addressesOutsideBridges } from '../../network/advertise/networks.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { ChildPort, Settings } from '../../spec/types.ts'
import { createClusterFilter, isNodeContainer } from '../cluster/engine-nodes.ts'
import { readContainerBoot } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

/** The engine as `reach/` uses it: the containers that it starts carry the labels of this node. */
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
 * Addresses of others in the cluster that this node has to reach, and they it: those that the user named,
 * except containers of this engine, and the members it knew last, except those on bridges of this engine.
 */
export const findRemoteAddresses = async (
  settings: Pick<Settings, 'peers' | 'token'>,
  engine: LocalEngine | undefined,
): Promise<string[]> => {
  const named = await resolveSeedAddresses(settings, async (name) => {
    const found = await engine?.docker.listContainers({ names: [name] }).catch(() => [])
    return found !== undefined && found.length > 0
  })
  const known = (await readPeers()).filter(({ status }) => status === 'alive')
  if (!engine || known.length === 0) return named
  const networks = await engine.docker.listNetworks()
  const members = known.map(({ addr }) => addr)
  return [...named, ...addressesOutsideBridges(networks, members)]
}

export type AdvertiseContext = {
  settings: Settings
  engine: LocalEngine | undefined
  /** The node's human name. */
  name: string
  /** Finds the nodes of the cluster on this engine; remembers what it has read in them. */
  neighbors?: EngineNeighbourFinder | undefined
  /** The address that the node tells now. */
  advertised?: string | undefined
  log: Logger
  signal: AbortSignal
}

/** What `reach/` needs to find out how this node is reached. */
export const toAdvertiseOptions = ({
  settings,
  engine,
  name,
  neighbors = engine && createEngineNeighbourFinder(engine, settings.cluster),
  advertised,
  log,
  signal,
}: AdvertiseContext): MakeReachableOptions => ({
  facts: () =>
    collectNetworkFacts({
      settings,
      engine,
      ports: settings.children.flatMap(({ ports }) => ports),
      // The services of a host may have any port.
      exposed: async () => (settings.host ? undefined : exposedPorts(settings.children, engine)),
      seeds: () => findRemoteAddresses(settings, engine),
      // A node that cannot be looked at now is found when this one joins, which then reports the problem.
      neighbors: async (networks) => (await neighbors?.(networks).catch(() => [])) ?? [],
      advertised,
    }),
  engine: engine && toHelperEngine(engine, { name, cluster: settings.cluster }),
  log,
  signal,
})

const exposedPorts = async (
  children: Settings['children'],
  engine: LocalEngine | undefined,
): Promise<Pick<ChildPort, 'container' | 'protocol'>[] | undefined> => {
  const images = [...new Set(children.map(({ image }) => image))]
  // One that cannot be looked at is as one that is not there yet.
  const found = await Promise.all(
    images.map((image) => engine?.docker.inspectImage(image).catch(() => undefined)),
  )
  if (found.includes(undefined)) return undefined
  const ofImages = found.flatMap((image) => Object.keys(image?.Config.ExposedPorts ?? {}))
  return [
    ...children.flatMap(({ expose }) => expose),
    ...ofImages.map((name) => {
      const [port, protocol = 'tcp'] = name.split('/')
      return { container: Number(port), protocol: protocol as ChildPort['protocol'] }
    }),
  ]
}

export type EngineNeighbourFinder = ReturnType<typeof createNeighborFinder>

/** Finds the nodes of the cluster on the engine that matter for where this one is to be reached. */
export const createEngineNeighbourFinder = (
  { docker, inspect }: LocalEngine,
  cluster: string,
): EngineNeighbourFinder => {
  const { isInOtherCluster, keepOnly } = createClusterFilter(docker, cluster)
  return createNeighborFinder({
    self: inspect.Id,
    cluster,
    containers: async () => {
      const running = await docker.listContainers({ labels: [LABEL.image] })
      keepOnly(running.map(({ Id }) => Id))
      return running.map((one) => ({
        ...one,
        cluster: one.Labels[LABEL.cluster],
        isNode: isNodeContainer(one.Labels),
      }))
    },
    isInOtherCluster,
    readNote: (id) => readContainerBoot(docker, id).catch(() => undefined),
  })
}
