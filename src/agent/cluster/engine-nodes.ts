import { createHash } from 'node:crypto'
import { matchesAddress } from '../../cluster/catalog/address.ts'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { type EngineNode, namesOtherCluster } from '../../cluster/engine-node.ts'
import { createEngineSeeds } from '../../cluster/join/engine-seeds.ts'
import type { SeedEngine } from '../../cluster/join/seeds.ts'
import type { SecretEngine } from '../../cluster/secret/acquire-secret.ts'
import { readEngineSecrets } from '../../cluster/secret/engine-secrets.ts'
import { SECRET_FILE, STATE_DIR } from '../../cluster/secret/secret-file.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { withNameLock } from '../../drivers/docker/name-lock.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { containerAddresses } from '../../network/advertise/container-addresses.ts'
import { isNodeContainer, LABEL } from '../../runtime/labels.ts'
import { type BootRecord, readContainerBoot } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

/** If founding the cluster takes longer than this, the lock holder is assumed to be dead. */
const FOUNDING_LOCK_MS = 30_000

/** Gives access to the other nodes on the local engine, if there is an engine. */
export const openEngineNodes = (
  engine: LocalEngine | undefined,
  { boot, catalog, log }: { boot: BootRecord; catalog: Pick<Catalog, 'snapshot'>; log: Logger },
): EngineNodes | undefined =>
  engine &&
  createEngineNodes({
    docker: engine.docker,
    containerId: engine.inspect.Id,
    imageId: engine.inspect.Image,
    cluster: boot.cluster,
    started: Number(boot.timestamp),
    isMember: (address) =>
      catalog
        .snapshot()
        .members.some((member) => member.status === 'alive' && matchesAddress([address], member)),
    log,
    now: Date.now,
  })

type EngineNodesOptions = {
  docker: Docker
  /** The container and image of this node. */
  containerId: string
  imageId: string
  cluster: string
  /** The start time of this node in unix seconds. */
  started: number
  /** Whether a live member is at this IP or `ip:port`. */
  isMember(address: string): boolean
  log: Logger
  now: () => number
}

/**
 * The seeds and secrets that the other nodes on the engine provide. A node with the Docker socket is
 * root on the host, so reading a neighbour's secret through it reveals nothing new.
 */
export type EngineNodes = SecretEngine & SeedEngine

export const createEngineNodes = (options: EngineNodesOptions): EngineNodes => {
  const { started, isMember, docker, containerId, cluster, log, now } = options
  const { isInOtherCluster, keepOnly } = createClusterFilter(docker, cluster)
  const nodes = async (): Promise<EngineNode[]> => {
    const containers = await docker.listContainers({ all: true, labels: [LABEL.image] })
    keepOnly(containers.map(({ Id }) => Id))
    const readable = containers
      .filter(({ Id, Labels }) => Id !== containerId && isNodeContainer(Labels))
      // Reading a file mounts the container's layer, which can make its removal fail.
      .filter(({ State }) => State !== 'removing' && State !== 'dead')
      .sort((a, b) => a.Created - b.Created || (a.Id < b.Id ? -1 : 1))
    const isForeign = await Promise.all(readable.map(({ Id }) => isInOtherCluster(Id)))
    return readable.filter((_, index) => !isForeign[index]).map(toEngineNode)
  }
  const readSecret = (id: string) => docker.readText(id, `${STATE_DIR}/${SECRET_FILE}`)
  const clusterHash = createHash('sha256').update(cluster).digest('hex').slice(0, 12)
  const lock = {
    name: `serfnode-founding-${clusterHash}`,
    image: options.imageId,
    labels: { [LABEL.helper]: 'founding', [LABEL.cluster]: cluster },
    holder: { label: LABEL.owner, id: containerId },
    maxAgeMs: FOUNDING_LOCK_MS,
    now,
    onReleaseError: (error: unknown) =>
      log.warn(
        { error: describeError(error) },
        'could not release the lock for creating the cluster',
      ),
  }
  return {
    ...createEngineSeeds({
      cluster,
      started,
      isMember,
      now,
      nodes,
      readBoot: (id) => readContainerBoot(docker, id),
    }),
    readNeighbourSecrets: (which) => readEngineSecrets({ cluster, nodes, readSecret, log }, which),
    withFoundingLock: (run) => withNameLock(docker, lock, run),
  }
}

/**
 * Recognises nodes whose environment names another cluster, so that their files are not read. Each
 * read starts a process in the node, and many nodes inspecting each other would overload the engine.
 */
export const createClusterFilter = (docker: Docker, cluster: string) => {
  const cache = new Map<string, boolean>()
  return {
    isInOtherCluster: async (id: string): Promise<boolean> => {
      const cached = cache.get(id)
      if (cached !== undefined) return cached
      const container = await inspectIfExists(docker, id)
      const isOther = namesOtherCluster(cluster, container?.Config.Env ?? [])
      cache.set(id, isOther)
      return isOther
    },
    /** Evicts all other containers from the cache. */
    keepOnly: (ids: readonly string[]): void => {
      const current = new Set(ids)
      for (const id of cache.keys()) if (!current.has(id)) cache.delete(id)
    },
  }
}

const toEngineNode = (container: ContainerSummary): EngineNode => ({
  id: container.Id,
  names: container.Names.map((name) => name.replace(/^\//, '')),
  isRunning: container.State === 'running',
  addresses: containerAddresses(container),
  // The endpoint id changes at each start.
  key: [
    container.Id,
    ...Object.values(container.NetworkSettings.Networks).flatMap((network) => [
      network.IPAddress,
      network.EndpointID,
    ]),
  ].join(' '),
})
