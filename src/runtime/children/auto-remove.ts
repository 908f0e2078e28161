import type { ContainerCreate, ContainerInspect } from '../../drivers/docker/container-types.ts'
import { isEngineOff } from '../../drivers/docker/errors.ts'
import { startHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { inheritedVolumes, isSwarmTask, LABEL } from '../labels.ts'
import { toObservedContainer } from '../observed-container.ts'
import type { RemovalDocker } from '../remove-container.ts'
import { removeVolumeIfFree } from '../volumes/remove-volume.ts'
import { findHostPath } from '../volumes/shareable-mounts.ts'
import { findOrphans, removeOrphans } from './orphans.ts'
import type { ParentNode } from './parent-node.ts'

const SOCKET = '/var/run/docker.sock'
const POLL_MS = 200
/** How long the engine may take to remove a container that has exited. */
const REMOVAL_TIMEOUT_MS = 30_000

/**
 * The children of a node started with `docker run --rm` are removed with it. From inside the node a
 * `docker restart` looks the same as a stop, so a helper container that outlives the node watches
 * what becomes of it. Without the helper, the children stay for the next node of that name.
 */
export const startAutoRemoveHelper = async (
  docker: Pick<
    RuntimeDocker,
    'inspectContainer' | 'createContainer' | 'startContainer' | 'removeContainer'
  >,
  node: Pick<ParentNode, 'containerId' | 'cluster' | 'socketPaths'>,
  log: Logger,
): Promise<void> => {
  try {
    const inspect = await docker.inspectContainer(node.containerId)
    // Older engines clear AutoRemove while they restart a container.
    if (!inspect.HostConfig.AutoRemove || isSwarmTask(inspect.Config.Labels)) return
    const socket = node.socketPaths.flatMap((path) => findHostPath(path, inspect.Mounts) ?? [])[0]
    if (socket === undefined) throw new Error('no mount of this node contains the Docker socket')
    const config = helperBody(inspect, socket, node.cluster)
    await startHelper(docker, { config, removesVolumes: true })
  } catch (error) {
    // The engine removes the node when it comes back, and the children stay for the next node.
    if (isEngineOff(error)) return
    const message =
      'could not arrange for the children to be removed with this node; run later: serfnode gc'
    log.warn({ error: describeError(error) }, message)
  }
}

const helperBody = (
  { Id, Image, State, HostConfig }: ContainerInspect,
  socket: string,
  cluster: string,
): ContainerCreate => ({
  Image,
  Cmd: ['gc', '--after', `${Id}@${State.StartedAt}`],
  Labels: { [LABEL.helper]: 'after', [LABEL.after]: Id, [LABEL.cluster]: cluster },
  HostConfig: {
    AutoRemove: true,
    NetworkMode: 'none',
    Binds: [`${socket}:${SOCKET}`],
    // Under SELinux it needs the node's label to use the socket.
    ...labelOptions(HostConfig.SecurityOpt ?? []),
    // Otherwise the volume that the image declares at /serfnode would be left behind.
    Tmpfs: { '/serfnode': 'size=4k' },
  },
})

const labelOptions = (options: readonly string[]): { SecurityOpt?: string[] } => {
  const SecurityOpt = options.filter((option) => /^label[=:]/.test(option))
  return SecurityOpt.length > 0 ? { SecurityOpt } : {}
}

/**
 * Runs in the helper. `run` is `<container id>@<start time>` of the node. If the node is removed,
 * so are its children, with the volumes that they did not inherit. If it starts again, they stay.
 */
export const removeChildrenAfterNode = async (
  docker: RemovalDocker,
  run: string,
  log: Logger,
  signal: AbortSignal,
): Promise<void> => {
  const [id = '', startedAt] = run.split('@')
  let leftMs = REMOVAL_TIMEOUT_MS
  for (let node = await inspectIfExists(docker, id); node; ) {
    if (signal.aborted || leftMs <= 0 || node.State.StartedAt !== startedAt) return
    if (!node.State.Running) leftMs -= POLL_MS
    await pause(POLL_MS, signal)
    node = await inspectIfExists(docker, id)
  }
  const orphans = (await findOrphans(docker)).filter(({ owner }) => owner === id)
  const inspects = await Promise.all(orphans.map((orphan) => inspectIfExists(docker, orphan.id)))
  const children = inspects.flatMap((inspect) => (inspect ? toObservedContainer(inspect) : []))
  await removeOrphans(docker, orphans, log, { volumes: 'remove-new' })
  // The engine keeps a volume that another child still had mounted at the time of removal.
  const inherited = new Set(children.flatMap(({ labels }) => inheritedVolumes(labels)))
  const shared = new Set(children.flatMap(({ borrowedVolumes }) => borrowedVolumes))
  for (const name of shared) if (!inherited.has(name)) await removeVolumeIfFree(docker, name)
}
