import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { DesiredContainer } from '../children/child-container.ts'
import type { RuntimeDocker } from '../docker.ts'
import { getTaskId, LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { inheritVolumes, swappedVolumeWarnings } from '../volumes/inherit-volumes.ts'
import {
  findLeftoverVolumes,
  type LeftoverVolume,
  lastUsedAt,
  removeStaleMarkers,
} from '../volumes/leftover-volumes.ts'
import { nodeVolumeScope, type OwnedVolume } from '../volumes/owned-volumes.ts'
import { freeContainerName } from './free-name.ts'

type Making = {
  settings: ChildSettings
  wanted: DesiredContainer
  own: ContainerInspect
  /** The child's containers until now. They keep their volumes, and get back their names if this fails. */
  replaces: readonly ObservedContainer[]
}

/**
 * Creates a child's container with the volumes of those that it replaces, and with what earlier ones have
 * left.
 */
export const createTaskContainer = async (
  docker: RuntimeDocker,
  { settings, wanted, own, replaces }: Making,
): Promise<{ warnings: string[]; leftWarnings: string[] }> => {
  const home = nodeVolumeScope(own)
  const make = async () => {
    const all = await docker.listVolumes()
    const noted = findLeftoverVolumes(all).filter(
      (one) => one.home === home && one.child === settings.name,
    )
    const free = [...heldBy(replaces), ...(await withoutThoseInUse(docker, noted, own.Id))]
    const image = await docker.inspectImage(settings.image)
    const declared = Object.keys(image?.Config.Volumes ?? {})
    const { body, warnings: ofLeft } = inheritVolumes(wanted.body, free, declared)
    const Labels = { ...body.Labels, ...(image && { [LABEL.madeOf]: image.Id }) }
    const made = await docker.createContainer(wanted.name, { ...body, Labels })
    await connect(docker, made.Id, wanted)
    const has = new Set((body.HostConfig?.Mounts ?? []).flatMap(({ Source }) => Source ?? []))
    await removeStaleMarkers(docker, all, has).catch(() => {
      // A note too many does no harm: what a container has is not taken for left.
    })
    return {
      warnings: made.Warnings,
      leftWarnings: [...ofLeft, ...swappedVolumeWarnings(replaces, body)],
    }
  }
  const namesake = replaces.find(({ name }) => name === wanted.name)
  // By its label it stays a container of the child, should this agent end here.
  const rename = async (name: string): Promise<void> => {
    if (namesake) await ignoreNotFound(docker.renameContainer(namesake.id, name))
  }
  await rename(`${wanted.name}_${namesake?.id.slice(0, 6)}`)
  try {
    return await make().catch(async (error) => {
      if (!isDockerError(error, 'conflict')) throw error
      await freeContainerName(docker, wanted.name, { ownId: own.Id, home })
      return make()
    })
  } catch (error) {
    await rename(wanted.name).catch(() => {
      // The new one may be there, only the answer was lost: the next look at the engine tells.
    })
    throw error
  }
}

/** One that lacks a network is not kept: it would be started without it. */
const connect = async (
  docker: Pick<RuntimeDocker, 'connectNetwork' | 'removeContainer'>,
  id: string,
  { networks = [] }: DesiredContainer,
): Promise<void> => {
  try {
    for (const { name, aliases } of networks) {
      await docker.connectNetwork(name, id, { aliases: [...aliases] })
    }
  } catch (error) {
    await docker.removeContainer(id, { force: true })
    throw error
  }
}

/** The own volumes of containers, those of the last used one first. */
const heldBy = (containers: readonly ObservedContainer[]): OwnedVolume[] => {
  const now = Date.now()
  return [...containers]
    .sort((a, b) => lastUsedAt(b, now) - lastUsedAt(a, now))
    .flatMap(({ own }) => own)
}

/**
 * Two databases on one volume would destroy it: the same child of another node that runs keeps its own.
 * Others may have asked for a part in it.
 */
const withoutThoseInUse = async (
  docker: Pick<RuntimeDocker, 'listContainers'>,
  left: readonly LeftoverVolume[],
  ownId: string,
): Promise<LeftoverVolume[]> => {
  if (left.length === 0) return []
  const running = await docker.listContainers()
  const others = running.filter(
    ({ Labels }) => getTaskId(Labels) === left[0]?.child && Labels[LABEL.owner] !== ownId,
  )
  const used = new Set(others.flatMap(({ Mounts }) => Mounts.map(({ Name }) => Name)))
  return left.filter(({ name }) => !used.has(name))
}
