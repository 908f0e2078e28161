import { LABEL } from '../children/labels.ts'
import { readPeers } from '../cluster/peers.ts'
import { seedAddresses } from '../cluster/seed-addresses.ts'
import type { Port, Settings } from '../config/types.ts'
import type { Logger } from '../lib/log.ts'
import { createFindBeside } from '../reach/find-beside.ts'
import { findFacts } from '../reach/find-facts.ts'
import { outsideOf } from '../reach/networks.ts'
import type { OwnReachOptions, ReachEngine } from '../reach/own-reach.ts'
import { readBootOf } from './boot.ts'
import { isNode, namedClusters } from './engine-nodes.ts'
import type { OwnEngine } from './own-node.ts'

/** The engine as `reach/` uses it: the containers that it starts carry the labels of this node. */
export const reachEngine = (
  { docker, inspect }: OwnEngine,
  { name, cluster }: { name: string; cluster: string },
): ReachEngine => {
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
export const othersOf = async (
  settings: Pick<Settings, 'peers' | 'token'>,
  engine: OwnEngine | undefined,
): Promise<string[]> => {
  const named = await seedAddresses(settings, async (name) => {
    const found = await engine?.docker.listContainers({ names: [name] }).catch(() => [])
    return found !== undefined && found.length > 0
  })
  const known = (await readPeers()).filter(({ status }) => status === 'alive')
  if (!engine || known.length === 0) return named
  const networks = await engine.docker.listNetworks()
  const members = known.map(({ addr }) => addr)
  return [...named, ...outsideOf(networks, members)]
}

export type ReachParts = {
  settings: Settings
  engine: OwnEngine | undefined
  /** The node's human name. */
  name: string
  /** Finds the nodes of the cluster on this engine; remembers what it has read in them. */
  beside?: FindBeside | undefined
  /** The address that the node tells now. */
  told?: string | undefined
  log: Logger
  signal: AbortSignal
}

/** What `reach/` needs to find out how this node is reached. */
export const reachParts = ({
  settings,
  engine,
  name,
  beside = engine && findBeside(engine, settings.cluster),
  told,
  log,
  signal,
}: ReachParts): OwnReachOptions => ({
  facts: () =>
    findFacts({
      settings,
      engine,
      ports: settings.children.flatMap(({ ports }) => ports),
      // The services of a host may have any port.
      exposed: async () => (settings.host ? undefined : exposedPorts(settings.children, engine)),
      seeds: () => othersOf(settings, engine),
      // A node that cannot be looked at now is found when this one joins, which then reports the problem.
      beside: async (networks) => (await beside?.(networks).catch(() => [])) ?? [],
      told,
    }),
  engine: engine && reachEngine(engine, { name, cluster: settings.cluster }),
  log,
  signal,
})

const exposedPorts = async (
  children: Settings['children'],
  engine: OwnEngine | undefined,
): Promise<Pick<Port, 'container' | 'protocol'>[] | undefined> => {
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
      return { container: Number(port), protocol: protocol as Port['protocol'] }
    }),
  ]
}

export type FindBeside = ReturnType<typeof createFindBeside>

/** Finds the nodes of the cluster on the engine that matter for where this one is to be reached. */
export const findBeside = ({ docker, inspect }: OwnEngine, cluster: string): FindBeside => {
  const { isOfAnother, keepOnly } = namedClusters(docker, cluster)
  return createFindBeside({
    self: inspect.Id,
    cluster,
    containers: async () => {
      const running = await docker.listContainers({ labels: [LABEL.image] })
      keepOnly(running.map(({ Id }) => Id))
      return running.map((one) => ({
        ...one,
        cluster: one.Labels[LABEL.cluster],
        isNode: isNode(one.Labels),
      }))
    },
    isOfAnother,
    readNote: (id) => readBootOf(docker, id).catch(() => undefined),
  })
}
