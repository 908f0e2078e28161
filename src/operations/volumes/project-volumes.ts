// Which volumes `down --volumes` deletes. It follows Compose: the volumes that the file names and
// does not mark as external, and the anonymous volumes of the file's services.

import type { Docker, DockerVolume } from '../../drivers/docker/client.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import { recordChange } from '../../lib/terminal/resource-change.ts'
import { originalLabels } from '../../runtime/volumes/copies/copy-volumes.ts'
import { removeVolumeAndCopyHelpers } from '../../runtime/volumes/copies/leftover-helpers.ts'
import { findLeftoverVolumes, removeStaleMarkers } from '../../runtime/volumes/leftover-volumes.ts'
import { removeVolumeIfFree } from '../../runtime/volumes/remove-volume.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import { volumeName } from '../../spec/compose/mounts.ts'
import { listVolumeKeys } from '../../spec/compose/standby.ts'
import { parseMemberVolume } from '../../spec/service/members.ts'
import { parseReplicaCopy } from '../../spec/service/replicated-volumes.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import type { VolumeView } from '../../views/volume-view.ts'
import type { OperationContext } from '../context.ts'
import { findProject, type ProjectOptions } from '../project/find-project.ts'
import type { ProjectContext } from '../project/project-files.ts'

export type VolumeScope = {
  project: string
  /** Never deleted, even if the project once created them. */
  external: readonly string[]
  /** What the file declares. Absent when the project is given by its name alone. */
  declared?: {
    volumes: readonly string[]
    services: readonly string[]
    ofMembers?: readonly string[]
  }
  /** Anonymous volumes by the cluster's records. One that came without its service has no marker. */
  recorded?: readonly string[]
}

/** `marker` is the empty volume that records the owner of an anonymous one. */
type VolumeDeletion = { name: string; marker?: string }

/** For a project that is given by its name alone. */
export const namedVolumeScope = async (
  project: string,
  options: ProjectOptions,
  context: ProjectContext,
): Promise<VolumeScope> => {
  // A file in this folder may be another project's, or broken: it can only protect volumes.
  const nearby = await findProject(options, context).catch(() => undefined)
  return { project, external: nearby ? toVolumeScope(nearby).external : [] }
}

/** With `services`, only the volumes that those mount. */
export const toVolumeScope = (
  project: ComposeProject,
  services?: readonly string[],
): VolumeScope => {
  const volumes = Object.entries(project.volumes ?? {})
  const mounted = services?.flatMap((name) => listVolumeKeys(project.services[name] ?? {}))
  const ofMembers = Object.values(project.services)
    .flatMap((service) => (service['x-serfnode']?.members ? listVolumeKeys(service) : []))
    .map((key) => volumeName(project, key))
  return {
    project: project.name,
    external: volumes.filter(([, { external }]) => external).map(([, { name }]) => name),
    declared: {
      volumes: volumes
        .filter(([key]) => mounted?.includes(key) ?? true)
        .map(([, { name }]) => name),
      services: services ?? Object.keys(project.services),
      ...(ofMembers.length > 0 && { ofMembers }),
    },
  }
}

const isDeclared = (
  name: string,
  { volumes, ofMembers }: NonNullable<VolumeScope['declared']>,
): boolean => {
  const { volume = name } = parseMemberVolume(name) ?? {}
  return volumes.includes(
    ofMembers?.includes(volume) ? volume : (parseReplicaCopy(name)?.volume ?? name),
  )
}

export const selectVolumes = (
  volumes: readonly DockerVolume[],
  { project, external, declared, recorded = [] }: VolumeScope,
): VolumeDeletion[] => {
  // A standby copy goes with its volume. Superseded data stays until `volume rm`.
  const named = volumes.flatMap((volume) => {
    const copy = parseCopyName(volume.Name)
    const isStandby = copy?.role === 'standby' || copy?.role === 'stage'
    const [name, labels] = isStandby
      ? [copy.volume, originalLabels(volume)]
      : [volume.Name, volume.Labels]
    const isOwn = labels['com.docker.compose.project'] === project && !external.includes(name)
    return isOwn && (!declared || isDeclared(name, declared)) ? { name: volume.Name } : []
  })
  const anonymous = findLeftoverVolumes(volumes).flatMap(({ child = '', name, marker }) => {
    const [owner, service] = splitServiceKey(child)
    const isInScope = owner === project && (declared?.services.includes(service) ?? true)
    return isInScope ? [{ name, marker }] : []
  })
  const unmarked = volumes.flatMap(({ Name: name }) =>
    recorded.includes(name) && ![...named, ...anonymous].some((each) => each.name === name)
      ? { name }
      : [],
  )
  return [...named, ...anonymous, ...unmarked].filter(({ name }) => !external.includes(name))
}

/** Like `selectVolumes`, for a volume that the cluster has a record of, and that may be gone. */
export const isInVolumeScope = (
  { name, project, service, number }: VolumeView,
  { external, declared, ...scope }: VolumeScope,
): boolean =>
  project === scope.project &&
  !external.includes(name) &&
  (!declared ||
    (number === undefined ? isDeclared(name, declared) : declared.services.includes(service)))

export const withRecordedVolumes = (
  scope: VolumeScope,
  volumes: readonly VolumeView[] = [],
): VolumeScope => ({
  ...scope,
  recorded: volumes.flatMap((volume) =>
    volume.number !== undefined && isInVolumeScope(volume, scope) ? volume.name : [],
  ),
})

/** Deletes the volumes of `scope` from one engine, and prints a line for each. */
export const removeProjectVolumes = async (
  docker: Docker,
  scope: VolumeScope,
  { err }: Pick<OperationContext, 'err'>,
): Promise<void> => {
  const volumes = await docker.listVolumes()
  // An earlier command may have been killed between a volume and its marker.
  await removeStaleMarkers(docker, volumes, new Set())
  for (const volume of volumes) {
    const isOwn = originalLabels(volume)['com.docker.compose.project'] === scope.project
    if (isOwn && parseCopyName(volume.Name)?.role === 'superseded')
      err.line(`kept volume ${volume.Name}: only volume rm deletes old data`)
  }
  for (const { name, marker } of selectVolumes(volumes, scope)) {
    if (!(await removeVolumeAndCopyHelpers(docker, name))) {
      err.line(`kept volume ${name}: a container uses it`)
      continue
    }
    if (marker !== undefined) await removeVolumeIfFree(docker, marker)
    err.line(`deleted volume ${name}`)
    recordChange(err, { kind: 'Volume', name, action: 'remove' })
  }
}
