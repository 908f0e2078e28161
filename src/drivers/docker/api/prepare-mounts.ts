// Makes the mounts of a create request fit the engine. It ignores options that it does not know, and
// would mount something else than was asked for.

import type { ContainerCreate, MountSpec } from '../container-types.ts'
import { DockerError } from '../errors.ts'
import type { EngineConnection } from '../transport/connection.ts'

type MountFeature = {
  name: string
  docker: number
  apiMinor: number
  isUsedBy(mount: MountSpec): unknown
}

const MOUNT_FEATURES: readonly MountFeature[] = [
  {
    name: 'a mount of type image',
    docker: 28,
    apiMinor: 48,
    isUsedBy: ({ Type }) => Type === 'image',
  },
  {
    name: "a volume's subpath",
    docker: 26,
    apiMinor: 45,
    isUsedBy: (mount) => mount.VolumeOptions?.Subpath,
  },
  {
    name: 'a bind mount with recursive: readonly',
    docker: 25,
    apiMinor: 44,
    isUsedBy: (mount) => mount.BindOptions?.ReadOnlyForceRecursive,
  },
]

/** Says which of the mounts an engine with this API version cannot make, if any. */
export const findUnsupportedMount = (
  mounts: readonly MountSpec[],
  apiVersion: string,
): string | undefined => {
  const [major = 0, minor = 0] = apiVersion.split('.').map(Number)
  const feature = MOUNT_FEATURES.find(
    ({ apiMinor, isUsedBy }) => major === 1 && minor < apiMinor && mounts.some(isUsedBy),
  )
  return (
    feature &&
    `${feature.name} needs Docker ${feature.docker} or later, and this engine has API ${apiVersion}`
  )
}

/** Rejects mounts that the engine lacks, and turns those with `Relabel` into binds. */
export const prepareMounts = async (
  engine: EngineConnection,
  operation: string,
  body: ContainerCreate,
): Promise<ContainerCreate> => {
  const { Mounts = [], Binds } = body.HostConfig ?? {}
  if (Mounts.length === 0) return body
  const problem = findUnsupportedMount(Mounts, await engine.apiVersion())
  if (problem) throw new DockerError('bad-request', `${operation}: ${problem}`)
  const relabelled = Mounts.filter(({ Relabel }) => Relabel)
  if (relabelled.length === 0) return body
  for (const mount of relabelled) await createVolume(engine, mount)
  const HostConfig = {
    ...body.HostConfig,
    Binds: [...(Binds ?? []), ...relabelled.map(formatBind)],
    Mounts: Mounts.filter(({ Relabel }) => !Relabel),
  }
  return { ...body, HostConfig }
}

/** For a bind, the engine would create the volume without its labels and driver. */
const createVolume = async (
  { json, writeTimeoutMs }: EngineConnection,
  { Source, VolumeOptions: { Labels, DriverConfig } = {} }: MountSpec,
): Promise<void> => {
  await json({
    operation: `create volume ${Source}`,
    method: 'POST',
    path: '/volumes/create',
    json: { Name: Source, Labels, Driver: DriverConfig?.Name, DriverOpts: DriverConfig?.Options },
    timeoutMs: writeTimeoutMs,
  })
}

const formatBind = ({ Source, Target, ReadOnly, Relabel, VolumeOptions }: MountSpec): string => {
  const options = [ReadOnly ? 'ro' : 'rw', Relabel, VolumeOptions?.NoCopy && 'nocopy']
  return `${Source}:${Target}:${options.filter(Boolean).join(',')}`
}
