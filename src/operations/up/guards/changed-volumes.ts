// The engine mounts a volume that exists as it is, whatever driver, options and labels the file has now.
import { isDeepStrictEqual } from 'node:util'
import type { DockerVolume } from '../../../drivers/docker/api/volumes.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { type Screen, warn } from '../../../lib/terminal/screen.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'

type ExistingVolume = Pick<DockerVolume, 'Name' | 'Driver' | 'Options'> &
  Partial<Pick<DockerVolume, 'Labels'>>

/** Checks this engine only, and only if the file configures a volume. */
export const warnOfChangedVolumes = async (
  docker: Docker,
  project: ComposeProject,
  err: Screen,
): Promise<void> => {
  if (configuredVolumes(project).length === 0) return
  for (const name of findChangedVolumes(project, await docker.listVolumes())) {
    const hint = `undo that change to keep its data; applying it means to take ${project.name} down and delete that data with: docker volume rm ${name}`
    warn(err, `volume ${name} keeps its old driver, driver_opts and labels; ${hint}`)
  }
}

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

const configuredVolumes = ({ volumes = {} }: ComposeProject) =>
  Object.values(volumes).filter(
    ({ external, driver, driver_opts, labels }) => !external && (driver || driver_opts || labels),
  )
