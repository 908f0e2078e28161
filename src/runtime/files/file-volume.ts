// A file volume holds the configs and secrets that are mounted into one container. The container
// has each file as a bind mount from the volume's directory on the host. It also mounts the volume
// itself, so that the engine counts the volume as in use. That mount is always read-only: a
// container that could replace a file with a link would get any path of the host at its next start.

import { randomBytes } from 'node:crypto'
import { posix } from 'node:path'
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { DockerVolume } from '../../drivers/docker/api/volumes.ts'
import type {
  ContainerCreate,
  MountPoint,
  MountSpec,
} from '../../drivers/docker/container-types.ts'
import { withHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { stableHash } from '../../lib/hash.ts'
import { normalizeMountPath } from '../../spec/container/mount-path.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { removeVolumeIfFree } from '../volumes/remove-volume.ts'

export type FileVolumeDocker = Pick<
  RuntimeDocker,
  'createContainer' | 'inspectContainer' | 'removeContainer' | 'writeFiles'
>

/** `directory` is on the engine's host. */
export type FileVolume = { name: string; directory: string }

/** File volumes are known by their name, because Podman drops the labels of a mount's volume. */
const VOLUME_NAME = /serfnode-files-[0-9a-f]{16}/
/** The value of the helper label on a container through which a file volume is written. */
const FILE_WRITER = 'files'
const WRITER_DIR = '/.serfnode-files'
/** An older writer was left behind by a process that was killed. */
const MAX_WRITER_AGE_MS = 300_000

export const newFileVolumeName = (): string => `serfnode-files-${randomBytes(8).toString('hex')}`

export const isFileVolume = (name: string): boolean => VOLUME_NAME.exec(name)?.[0] === name

/** Whether this is the mount of a file volume, or of a file in one. */
export const isFileMount = ({ Source }: Pick<MountPoint, 'Source'>): boolean =>
  VOLUME_NAME.test(Source)

/**
 * Writes files into the volume `name`, which is created if needed. The engine writes only through a
 * container, so one is created from `image` and never started. It keeps the volume in use until
 * `use` has finished.
 */
export const writeFileVolume = async <Result>(
  docker: FileVolumeDocker,
  { name, image, files }: { name: string; image: string; files: readonly FileToWrite[] },
  use: (volume: FileVolume) => Promise<Result>,
): Promise<Result> => {
  const config: ContainerCreate = {
    Image: image,
    Entrypoint: ['never-started'],
    Labels: { [LABEL.helper]: FILE_WRITER },
    HostConfig: { NetworkMode: 'none', Mounts: [volumeMount(name, WRITER_DIR)] },
  }
  const onRemoveError = (): void => {
    // `removeUnusedFileVolumes` removes it later.
  }
  return withHelper(docker, { config, removesVolumes: true, onRemoveError }, async (id) => {
    const stored = files.map((file) => ({ ...file, name: storedName(file) }))
    await docker.writeFiles(id, WRITER_DIR, stored)
    const { Mounts } = await docker.inspectContainer(id)
    const directory = Mounts.find(({ Name }) => Name === name)?.Source
    if (!directory) throw new Error(`the engine reports no directory for volume ${name}`)
    return use({ name, directory })
  })
}

/** The mounts that give a container these files of the volume. */
export const fileMounts = (
  { name, directory }: FileVolume,
  files: readonly FileToWrite[],
  { isReadOnly }: { isReadOnly: boolean },
): MountSpec[] => [
  // The target is unique, because `volumes_from` passes these mounts on.
  { ...volumeMount(name, `/.${name}`), ReadOnly: true },
  ...files.map(
    (file): MountSpec => ({
      Type: 'bind',
      Source: posix.join(directory, storedName(file)),
      Target: `/${file.name}`,
      ...(isReadOnly && { ReadOnly: true }),
    }),
  ),
]

const volumeMount = (name: string, target: string): MountSpec => ({
  Type: 'volume',
  Source: name,
  Target: target,
  VolumeOptions: { NoCopy: true },
})

const storedName = ({ name }: FileToWrite): string => stableHash(normalizeMountPath(name))

/** Removes the file volume of a removed container that had these labels, if it had one. */
export const removeFileVolume = async (
  docker: Pick<RuntimeDocker, 'removeVolume'>,
  { [LABEL.files]: name = '' }: Readonly<Record<string, string>>,
): Promise<void> => {
  if (isFileVolume(name)) await removeVolumeIfFree(docker, name)
}

/**
 * Removes those of `volumes` that are file volumes of containers that someone else has removed.
 * Resolves to their names. Without a file volume among them, the engine is not called.
 */
export const removeUnusedFileVolumes = async (
  docker: Pick<RuntimeDocker, 'listContainers' | 'removeContainer' | 'removeVolume'>,
  volumes: readonly DockerVolume[],
): Promise<string[]> => {
  const names = volumes.map(({ Name }) => Name).filter(isFileVolume)
  if (names.length === 0) return []
  const used = new Set<string | undefined>()
  for (const { Id, Labels, Created, Mounts } of await docker.listContainers({ all: true })) {
    const isStaleWriter =
      Labels[LABEL.helper] === FILE_WRITER && Date.now() - Created * 1000 > MAX_WRITER_AGE_MS
    if (isStaleWriter) await docker.removeContainer(Id, { force: true, volumes: true })
    else for (const { Name } of Mounts) used.add(Name)
  }
  const removed: string[] = []
  for (const name of names) {
    if (!used.has(name) && (await removeVolumeIfFree(docker, name))) removed.push(name)
  }
  return removed
}
