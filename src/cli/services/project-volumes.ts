// Which volumes `down --volumes` deletes. It follows Compose: the volumes that the file names and
// does not mark as external, and the anonymous volumes of the file's services.

import type { Docker, DockerVolume } from '../../drivers/docker/client.ts'
import { findLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import { removeVolumeIfFree } from '../../runtime/volumes/remove-volume.ts'
import { asEntries, asString, getPath } from '../../spec/compose/compose-value.ts'
import type { ComposeProject } from '../../spec/compose/project.ts'
import type { CommandContext } from '../command.ts'
import { printable } from '../output/printable.ts'
import type { ProjectContext } from './project-files.ts'
import { findProject, type ProjectOptions, requireProject } from './project-options.ts'

type VolumeScope = {
  project: string
  /** Never deleted, even if the project once created them. */
  external: readonly string[]
  /** What the file declares. Absent when the project is given by its name alone. */
  declared?: { volumes: readonly string[]; services: readonly string[] }
}

/** `marker` is the empty volume that records the owner of an anonymous one. */
type VolumeDeletion = { name: string; marker?: string }

export const readVolumeScope = async (
  options: ProjectOptions,
  context: ProjectContext,
): Promise<VolumeScope> => {
  const { projectName: project } = options
  const hasFile = options.file !== undefined || Boolean(context.env['COMPOSE_FILE'])
  if (project === undefined || hasFile)
    return toVolumeScope(await requireProject(options, context, 'down'))
  // A file in this folder may be another project's, or broken: it can only protect volumes.
  const nearby = await findProject(options, context).catch(() => undefined)
  return { project, external: nearby ? toVolumeScope(nearby).external : [] }
}

const toVolumeScope = (project: ComposeProject): VolumeScope => {
  const volumes = asEntries(project['volumes']).map(([key, volume]) => ({
    name: asString(getPath(volume, 'name')) || key,
    isExternal: getPath(volume, 'external') !== undefined,
  }))
  return {
    project: project.name,
    external: volumes.filter(({ isExternal }) => isExternal).map(({ name }) => name),
    declared: { volumes: volumes.map(({ name }) => name), services: Object.keys(project.services) },
  }
}

export const selectVolumes = (
  volumes: readonly DockerVolume[],
  { project, external, declared }: VolumeScope,
): VolumeDeletion[] => {
  const named = volumes
    .filter(({ Labels }) => Labels['com.docker.compose.project'] === project)
    .filter(({ Name }) => declared?.volumes.includes(Name) ?? true)
    .map(({ Name }) => ({ name: Name }))
  const anonymous = findLeftoverVolumes(volumes).flatMap(({ child = '', name, marker }) => {
    const [owner, service = ''] = child.split('/')
    const isInScope = owner === project && (declared?.services.includes(service) ?? true)
    return isInScope ? [{ name, marker }] : []
  })
  return [...named, ...anonymous].filter(({ name }) => !external.includes(name))
}

/** Deletes the volumes of `scope` from one engine, and prints a line for each. */
export const removeProjectVolumes = async (
  docker: Pick<Docker, 'listVolumes' | 'removeVolume'>,
  scope: VolumeScope,
  { err }: Pick<CommandContext, 'err'>,
): Promise<void> => {
  for (const { name, marker } of selectVolumes(await docker.listVolumes(), scope)) {
    if (!(await removeVolumeIfFree(docker, name))) {
      err.line(printable(`kept volume ${name}: a container uses it`))
      continue
    }
    if (marker !== undefined) await removeVolumeIfFree(docker, marker)
    err.line(printable(`deleted volume ${name}`))
  }
}
