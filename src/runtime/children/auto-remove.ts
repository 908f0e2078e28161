import type { ContainerCreate, ContainerInspect } from '../../drivers/docker/container-types.ts'
import { isEngineOff } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { inheritedVolumes, LABEL } from '../labels.ts'
import { type ParentNode, toObservedContainer } from '../observed-container.ts'
import type { RemovalDocker } from '../remove-container.ts'
import { isSwarmTask } from '../swarm-task.ts'
import { removeVolumeIfFree } from '../volumes/remove-volume.ts'
import { findHostPath } from '../volumes/shareable-mounts.ts'
import { findOrphans, removeOrphans } from './orphans.ts'

const SOCKET = '/var/run/docker.sock'
const LOOK_MS = 200
/** How long the engine may take to remove a container that has ended. */
const REMOVING_MS = 30_000

/**
 * When the engine removes this node at its end (`docker run --rm`), its children go too. But a `docker
 * restart` looks the same from inside: only what happens to the node's container tells. So a helper, which
 * outlives the node, looks at that. Without it they stay for the next node of the name.
 */
export const startAutoRemoveHelper = async (
  docker: Pick<
    RuntimeDocker,
    'inspectContainer' | 'createContainer' | 'startContainer' | 'removeContainer'
  >,
  own: Pick<ParentNode, 'containerId' | 'cluster' | 'socketPaths'>,
  log: Logger,
): Promise<void> => {
  try {
    const inspect = await docker.inspectContainer(own.containerId)
    // Older engines take AutoRemove away while they restart a container.
    if (!inspect.HostConfig.AutoRemove || isSwarmTask(inspect.Config.Labels)) return
    const socket = own.socketPaths.flatMap((path) => findHostPath(path, inspect.Mounts) ?? [])[0]
    if (socket === undefined) throw new Error('no mount of this node contains the Docker socket')
    const { Id } = await docker.createContainer('', helperBody(inspect, socket, own.cluster))
    await docker.startContainer(Id).catch(async (error: unknown) => {
      // The engine removes only what has run.
      await docker.removeContainer(Id, { force: true, volumes: true })
      throw error
    })
  } catch (error) {
    // When the engine comes back, it removes the node, and the children stay for the next one.
    if (isEngineOff(error)) return
    const text =
      'could not arrange that the children are removed with this node; later: serfnode gc'
    log.warn({ error: describeError(error) }, text)
  }
}

const helperBody = (
  { Id, Image, State }: ContainerInspect,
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
    // Its own volume at the image's /serfnode would be left behind.
    Tmpfs: { '/serfnode': 'size=4k' },
  },
})

/**
 * The helper's work: waits for the end of the node's `life`, its container's id and when that was started.
 * Its children go when it was removed, with the volumes that they have not taken over from earlier ones,
 * and stay when it runs again.
 */
export const removeChildrenAfterNode = async (
  docker: RemovalDocker,
  life: string,
  log: Logger,
  signal: AbortSignal,
): Promise<void> => {
  const [id = '', startedAt] = life.split('@')
  let leftMs = REMOVING_MS
  for (let found = await inspectIfExists(docker, id); found; ) {
    if (signal.aborted || leftMs <= 0 || found.State.StartedAt !== startedAt) return
    if (!found.State.Running) leftMs -= LOOK_MS
    await pause(LOOK_MS, signal)
    found = await inspectIfExists(docker, id)
  }
  const left = (await findOrphans(docker)).filter(({ owner }) => owner === id)
  const found = await Promise.all(left.map((one) => inspectIfExists(docker, one.id)))
  const children = found.flatMap((one) => (one ? toObservedContainer(one) : []))
  await removeOrphans(docker, left, log, { volumes: 'remove-new' })
  // While several children had a volume, the engine let it stay.
  const old = new Set(children.flatMap(({ labels }) => inheritedVolumes(labels)))
  const shared = new Set(children.flatMap(({ borrowed }) => borrowed))
  for (const name of shared) if (!old.has(name)) await removeVolumeIfFree(docker, name)
}
