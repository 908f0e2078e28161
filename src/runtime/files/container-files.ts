// Gives a container its configs and secrets. A file is copied into the container's own layer, where
// it needs nothing else and is removed with the container. If the root is read-only or the target
// lies in a mount, it is mounted from a file volume instead.
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { ContainerCreate, MountPoint } from '../../drivers/docker/container-types.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { isCopyUseless, listMounts } from '../../spec/container/file-targets.ts'
import { isWithin, normalizeMountPath } from '../../spec/container/mount-path.ts'
import type { ReplicaFile } from '../../spec/service/service-spec.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import {
  type FileVolume,
  type FileVolumeDocker,
  fileMounts,
  newFileVolumeName,
  removeFileVolume,
  writeFileVolume,
} from './file-volume.ts'

type FilesDocker = FileVolumeDocker & Pick<RuntimeDocker, 'inspectImage' | 'removeVolume'>

type FilePlan = { copied: FileToWrite[]; mounted: FileToWrite[] }

/** By path from the root, as the functions below take them. */
export const toFilesToWrite = (files: readonly ReplicaFile[]): FileToWrite[] =>
  files.map(({ path, content, uid, gid, mode }) => ({
    name: path.replace(/^\/+/, ''),
    content: Buffer.from(content, 'base64'),
    uid,
    gid,
    mode,
  }))

/** Like `createContainer`. Call `removeFileVolume` when the container has been removed. */
export const createContainerWithFiles = async (
  docker: FilesDocker,
  name: string,
  body: ContainerCreate,
  files: readonly FileToWrite[],
): ReturnType<FilesDocker['createContainer']> => {
  if (files.length === 0) return docker.createContainer(name, body)
  const { copied, mounted } = planFiles(files, body, await findImplicitMounts(docker, body))
  const create = async (complete: ContainerCreate) => {
    const created = await docker.createContainer(name, complete)
    await copyFiles(docker, created.Id, copied).catch(async (error: unknown) => {
      await docker.removeContainer(created.Id, { force: true, volumes: true })
      throw error
    })
    return created
  }
  if (mounted.length === 0) return create(body)
  const request = { name: newFileVolumeName(), image: body.Image, files: mounted }
  return writeFileVolume(docker, request, (volume) =>
    create(withFileMounts(body, volume, mounted)),
  ).catch(async (error: unknown) => {
    await removeFileVolume(docker, { [LABEL.files]: request.name })
    throw error
  })
}

/** Replaces a container's files. If it is running, it sees a mounted one after its next start. */
export const updateContainerFiles = async (
  docker: FileVolumeDocker,
  id: string,
  files: readonly FileToWrite[],
): Promise<void> => {
  if (files.length === 0) return
  const { Image, Config, Mounts } = await docker.inspectContainer(id)
  const name = Config.Labels[LABEL.files]
  const { copied, mounted } = planUpdate(files, Mounts, name)
  await copyFiles(docker, id, copied)
  if (name !== undefined && mounted.length > 0) {
    await writeFileVolume(docker, { name, image: Image, files: mounted }, async () => {})
  }
}

/**
 * Of two files with one target the later wins. As in Compose, a mount at exactly the target wins
 * over the file.
 */
export const planFiles = (
  files: readonly FileToWrite[],
  { HostConfig = {} }: Pick<ContainerCreate, 'HostConfig'>,
  implicitMounts: readonly string[],
): FilePlan => {
  const targets = [...listMounts(HostConfig).map(({ target }) => target), ...implicitMounts]
  const byPath = new Map(files.map((file) => [normalizeMountPath(file.name), file]))
  for (const target of targets) byPath.delete(normalizeMountPath(target))
  const needsMount = ({ name }: FileToWrite): boolean =>
    isCopyUseless(HostConfig, name) || targets.some((target) => isWithin(name, target))
  const given = [...byPath.values()]
  return { copied: given.filter((file) => !needsMount(file)), mounted: given.filter(needsMount) }
}

/** Each file is delivered the way that was chosen when the container was created. */
const planUpdate = (
  files: readonly FileToWrite[],
  mounts: readonly MountPoint[],
  volume: string | undefined,
): FilePlan => {
  const sources = new Map(mounts.map((m) => [normalizeMountPath(m.Destination), m.Source]))
  const sourceOf = ({ name }: FileToWrite) => sources.get(normalizeMountPath(name))
  return {
    copied: files.filter((file) => sourceOf(file) === undefined),
    mounted: files.filter((file) => volume !== undefined && sourceOf(file)?.includes(volume)),
  }
}

/** The targets of the image's volumes, and of those that come from other containers. */
const findImplicitMounts = async (
  docker: Pick<FilesDocker, 'inspectImage' | 'inspectContainer'>,
  { Image, Volumes, HostConfig }: ContainerCreate,
): Promise<string[]> => {
  const sources = (HostConfig?.VolumesFrom ?? []).map((source) => source.split(':')[0] ?? '')
  const [image, containers] = await Promise.all([
    docker.inspectImage(Image),
    Promise.all(sources.map((source) => inspectIfExists(docker, source))),
  ])
  return [
    ...Object.keys({ ...image?.Config.Volumes, ...Volumes }),
    ...containers.flatMap((other) => other?.Mounts ?? []).map(({ Destination }) => Destination),
  ]
}

/** A mounted file is as writable as a copy would be. */
const withFileMounts = (
  { Labels, HostConfig = {}, ...body }: ContainerCreate,
  volume: FileVolume,
  files: readonly FileToWrite[],
): ContainerCreate => {
  const mounts = fileMounts(volume, files, { isReadOnly: HostConfig.ReadonlyRootfs === true })
  return {
    ...body,
    Labels: { ...Labels, [LABEL.files]: volume.name },
    HostConfig: { ...HostConfig, Mounts: [...(HostConfig.Mounts ?? []), ...mounts] },
  }
}

const copyFiles = async (
  docker: Pick<FilesDocker, 'writeFiles'>,
  id: string,
  files: FileToWrite[],
): Promise<void> => {
  if (files.length > 0) await docker.writeFiles(id, '/', files)
}
