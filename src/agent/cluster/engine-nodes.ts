import { createHash } from 'node:crypto'
import { matchesAddress } from '../../cluster/catalog/address.ts'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { type EngineNode, namesOtherCluster } from '../../cluster/engine-node.ts'
import { createEngineSeeds } from '../../cluster/join/neighbours.ts'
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
import { getTaskId, LABEL } from '../../runtime/labels.ts'
import { type BootRecord, readContainerBoot } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

/** If creating the cluster takes longer than this, the node that began it is gone. */
const FOUNDING_MS = 30_000

/** The other nodes on the own engine; undefined where there is none. */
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
    isMember: (place) =>
      catalog
        .snapshot()
        .members.some((one) => one.status === 'alive' && matchesAddress([place], one)),
    log,
    now: Date.now,
  })

export type EngineNodesOptions = {
  docker: Docker
  /** The own container and its image. */
  containerId: string
  imageId: string
  cluster: string
  /** When this node started, unix seconds. */
  started: number
  /** Whether a live member of the cluster is at this address, or `address:port`. */
  isMember(place: string): boolean
  log: Logger
  now: () => number
}

/**
 * What `cluster/` learns from the engine about the other nodes on it. A node with the socket is root on
 * the host, so reading a neighbour's secret through it reveals nothing new.
 */
export type EngineNodes = SecretEngine & SeedEngine

export const createEngineNodes = (options: EngineNodesOptions): EngineNodes => {
  const { docker, containerId, cluster, log, now } = options
  const { isInOtherCluster, keepOnly } = createClusterFilter(docker, cluster)
  const nodes = async (): Promise<EngineNode[]> => {
    const all = await docker.listContainers({ all: true, labels: [LABEL.image] })
    keepOnly(all.map(({ Id }) => Id))
    const readable = all
      .filter(({ Id, Labels }) => Id !== containerId && isNodeContainer(Labels))
      // Reading a file mounts the container's layer, and that can make its removal fail.
      .filter(({ State }) => State !== 'removing' && State !== 'dead')
      .sort((a, b) => a.Created - b.Created || (a.Id < b.Id ? -1 : 1))
    const others = await Promise.all(readable.map(({ Id }) => isInOtherCluster(Id)))
    return readable.filter((_, at) => !others[at]).map(engineNode)
  }
  const readSecret = (id: string) => docker.readText(id, `${STATE_DIR}/${SECRET_FILE}`)
  const founding = createHash('sha256').update(cluster).digest('hex').slice(0, 12)
  const lock = {
    name: `serfnode-founding-${founding}`,
    image: options.imageId,
    labels: { [LABEL.helper]: 'founding', [LABEL.cluster]: cluster },
    holder: { label: LABEL.owner, id: containerId },
    mostMs: FOUNDING_MS,
    now,
    onLeftOver: (error: unknown) =>
      log.warn({ error: describeError(error) }, 'release the lock for creating the cluster'),
  }
  return {
    ...createEngineSeeds({
      ...options,
      nodes,
      readNote: (id) => readContainerBoot(docker, id),
    }),
    secretsOfOthers: () => readEngineSecrets({ cluster, nodes, readSecret, log }),
    alone: (found) => withNameLock(docker, lock, found),
  }
}

/**
 * Knows the nodes whose variables name another cluster. Reading a file of a node starts a process in it.
 * With many nodes of other clusters on the engine, all of them looking at each other would keep it busy.
 */
export const createClusterFilter = (docker: Docker, cluster: string) => {
  const ofOthers = new Map<string, boolean>()
  return {
    isInOtherCluster: async (id: string): Promise<boolean> => {
      const known = ofOthers.get(id)
      if (known !== undefined) return known
      const found = await inspectIfExists(docker, id)
      const isOther = namesOtherCluster(cluster, found?.Config.Env ?? [])
      ofOthers.set(id, isOther)
      return isOther
    },
    /** Forgets all other containers. */
    keepOnly: (ids: readonly string[]): void => {
      const there = new Set(ids)
      for (const id of ofOthers.keys()) if (!there.has(id)) ofOthers.delete(id)
    },
  }
}

/** Whether a container of our image is a node, and not a child or a helper. */
export const isNodeContainer = (labels: Record<string, string>): boolean =>
  getTaskId(labels) === undefined && labels[LABEL.helper] === undefined

const engineNode = (found: ContainerSummary): EngineNode => ({
  id: found.Id,
  names: found.Names.map((name) => name.replace(/^\//, '')),
  isRunning: found.State === 'running',
  addresses: containerAddresses(found),
  // An endpoint is new at each start.
  key: [
    found.Id,
    ...Object.values(found.NetworkSettings.Networks).flatMap((one) => [
      one.IPAddress,
      one.EndpointID,
    ]),
  ].join(' '),
})
