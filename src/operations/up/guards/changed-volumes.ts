// The engine mounts a volume that exists as it is, whatever driver, options and labels the file has now.

import { isDeepStrictEqual } from 'node:util'
import type { DockerVolume } from '../../../drivers/docker/api/volumes.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { type HostNames, nameHost } from '../checks.ts'
import { type UpVerdict, warning } from '../plan/verdict.ts'

type ExistingVolume = Pick<DockerVolume, 'Name' | 'Driver' | 'Options'> &
  Partial<Pick<DockerVolume, 'Labels'>>

/** Checks this engine only. */
export const warnOfChangedVolumes = ({
  narrowed,
  cluster,
  volumes,
}: {
  narrowed: ComposeProject
  cluster: HostNames
  volumes: { local: readonly ExistingVolume[] }
}): UpVerdict[] =>
  findChangedVolumes(narrowed, volumes.local).map((name) => {
    const hint = `undo that change to keep its data; applying it means to take ${narrowed.name} down and delete that data on ${nameHost(cluster)} with: docker volume rm ${name}`
    return warning(`volume ${name} keeps its old driver, driver_opts and labels; ${hint}`)
  })

/** A plugin's driver is reported with a tag. */
export const findChangedVolumes = (
  project: ComposeProject,
  existing: readonly ExistingVolume[],
): string[] =>
  configuredVolumes(project).flatMap(({ name, driver, driver_opts, labels = {} }) => {
    const volume = existing.find(({ Name }) => Name === name)
    if (!volume) return []
    if (Object.entries(labels).some(([key, value]) => volume.Labels?.[key] !== value)) return name
    if (!driver && !driver_opts) return []
    const hasDriver = [driver ?? 'local', `${driver}:latest`].includes(volume.Driver)
    return hasDriver && isDeepStrictEqual({ ...volume.Options }, { ...driver_opts }) ? [] : name
  })

export const configuredVolumes = ({ volumes = {} }: ComposeProject) =>
  Object.values(volumes).filter(
    ({ external, driver, driver_opts, labels }) => !external && (driver || driver_opts || labels),
  )
