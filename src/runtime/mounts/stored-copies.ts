// A host keeps each copy of a project's file or folder in a volume that is named after the hash of
// its content. A second, empty volume marks it as complete.

import type { DockerVolume } from '../../drivers/docker/api/volumes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { inspectVolumeIfExists } from '../../drivers/docker/inspect.ts'
import { removeVolumeIfFree } from '../volumes/remove-volume.ts'

const VOLUME_NAME = /^serfnode-mount-([0-9a-f]{32})(-complete)?$/

/** The name of the file or folder within the volume, and within the archive that fills it. */
export const CONTENT = 'content'

export const copyVolumeName = (hash: string): string => `serfnode-mount-${hash}`

export const copyMarkerName = (hash: string): string => `${copyVolumeName(hash)}-complete`

export const isMountCopyVolume = (name: string): boolean => VOLUME_NAME.test(name)

/** The path of a complete copy on the engine's host. */
export const findStoredCopy = async (
  docker: Pick<Docker, 'inspectVolume'>,
  hash: string,
): Promise<string | undefined> => {
  const volume = await inspectVolumeIfExists(docker, copyVolumeName(hash))
  const isComplete = volume && (await inspectVolumeIfExists(docker, copyMarkerName(hash)))
  return isComplete ? `${volume.Mountpoint}/${CONTENT}` : undefined
}

/** The hashes of the copies among these volumes, complete or not. */
export const listStoredCopies = (volumes: readonly DockerVolume[]): string[] => [
  ...new Set(volumes.flatMap(({ Name }) => VOLUME_NAME.exec(Name)?.[1] ?? [])),
]

/** Resolves to false if a container uses it. */
export const removeStoredCopy = async (
  docker: Pick<Docker, 'inspectVolume' | 'removeVolume'>,
  hash: string,
): Promise<boolean> => {
  await removeVolumeIfFree(docker, copyVolumeName(hash))
  if (await inspectVolumeIfExists(docker, copyVolumeName(hash))) return false
  await removeVolumeIfFree(docker, copyMarkerName(hash))
  return true
}
