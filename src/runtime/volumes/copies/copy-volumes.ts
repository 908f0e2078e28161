// Creates the volumes that hold copies, and exchanges them for the real ones. Docker cannot rename a
// volume, so a helper renames its folder into a new one. That takes no time and no room.

import { posix } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { PRUNE_EXEMPTION } from '../../../drivers/docker/api/volumes.ts'
import type { Docker, DockerVolume } from '../../../drivers/docker/client.ts'
import type { ContainerInspect, ContainerSummary } from '../../../drivers/docker/container-types.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { SerfnodeError } from '../../../lib/errors.ts'
import type { NextStep } from '../../../lib/steps.ts'
import { deadlineSignal, pause } from '../../../lib/time.ts'
import { mountsEntry } from '../../../spec/service/copied-paths.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import { runAttachedHelper } from '../../attached-helper.ts'
import { LABEL } from '../../labels.ts'
import { ignoreNotFound } from '../../remove-container.ts'
import { anchorVolume, removeAnchors } from '../anchors/anchor-container.ts'

/** The code is that of the HTTP API. It is `retryable` if only a connection has broken. */
export class VolumeCopyError extends SerfnodeError<'conflict'> {
  constructor(message: string, options?: { retryable?: boolean; steps?: NextStep[] }) {
    super('conflict', message, options)
  }
}

/** A host's engine, with the Serfnode image that it has. */
export type VolumeEngine = { name: string; docker: Docker; image: string }

const HELPER_TIMEOUT_MS = 120_000
const REMOVE_ATTEMPTS = 20
const REMOVE_RETRY_MS = 100

/** Its data is a folder of the engine, and no share, device or plugin. */
export const isPlainVolume = ({ Name, Driver, Options, Mountpoint }: DockerVolume): boolean =>
  Driver === 'local' &&
  (Object.keys(Options ?? {}).length === 0 || isDeepStrictEqual(Options, PRUNE_EXEMPTION)) &&
  Mountpoint.endsWith(`/${Name}/_data`)

export const requirePlainVolume = async (
  { docker, name: host }: VolumeEngine,
  name: string,
): Promise<DockerVolume> => {
  const volume = await inspectVolumeIfExists(docker, name)
  if (!volume) throw new VolumeCopyError(`volume ${name} is gone from ${host}`)
  if (isPlainVolume(volume)) return volume
  const kind = volume.Driver === 'local' ? 'driver_opts' : `the driver ${volume.Driver}`
  throw new VolumeCopyError(
    `volume ${name} on ${host} has ${kind}; see "Folders and other drivers" in docs/reference/volumes.md`,
  )
}

/** The copy does not get the labels themselves, or Compose would take it for the project's volume. */
export const createCopyVolume = (
  docker: Docker,
  name: string,
  labels: Record<string, string>,
): Promise<DockerVolume> =>
  docker.createVolume(name, {
    labels: { [LABEL.copyOf]: JSON.stringify(labels) },
    survivesPrune: true,
  })

export const originalLabels = ({ Labels }: DockerVolume): Record<string, string> => {
  try {
    return { ...JSON.parse(Labels[LABEL.copyOf] ?? '{}') }
  } catch {
    return {}
  }
}

/** The containers that mount one of the volumes, other than our helpers. */
export const listVolumeUsers = async (
  docker: Docker,
  volumes: readonly string[],
): Promise<ContainerSummary[]> =>
  (await docker.listContainers({ all: true })).filter(
    ({ Mounts, Labels }) =>
      !Labels[LABEL.helper] &&
      Mounts.some((mount) => volumes.some((entry) => mountsEntry(mount, entry))),
  )

export const mayWrite = ({ Mounts }: ContainerSummary, volumes: readonly string[]): boolean =>
  Mounts.some((mount) => mount.RW && volumes.some((entry) => mountsEntry(mount, entry)))

export const listWriters = async (
  docker: Docker,
  volumes: readonly string[],
): Promise<ContainerSummary[]> =>
  (await listVolumeUsers(docker, volumes)).filter(
    (container) => hasProcess(container) && mayWrite(container, volumes),
  )

/** The containers that mount one of the volumes for writing, whether or not they run. */
export const inspectWriters = async (
  docker: Docker,
  volumes: readonly string[],
  inspect = (id: string) => docker.inspectContainer(id),
): Promise<ContainerInspect[]> => {
  const users = (await listVolumeUsers(docker, volumes)).filter((each) => mayWrite(each, volumes))
  return Promise.all(users.map(({ Id }) => inspect(Id)))
}

export const hasProcess = ({ State }: ContainerSummary): boolean =>
  ['running', 'paused', 'restarting'].includes(State)

export const inUseError = ({ Names }: ContainerSummary, host: string): VolumeCopyError =>
  new VolumeCopyError(
    `the container ${Names[0]?.slice(1)} on ${host} uses the volume; remove that container`,
  )

/** Runs a script in the engine's folder of volumes, in which `volume` is. */
export const runAmongVolumes = (
  { docker, image }: VolumeEngine,
  { Mountpoint }: DockerVolume,
  {
    script,
    args,
    isReadOnly = false,
  }: { script: string; args: readonly string[]; isReadOnly?: boolean },
): Promise<string> => {
  const mount = {
    Type: 'bind',
    Source: posix.join(Mountpoint, '../..'),
    Target: '/volumes',
    ReadOnly: isReadOnly,
  } as const
  const command = ['env', '-C', mount.Target, 'sh', '-ec', script, 'sh', ...args]
  const spec = {
    purpose: 'volumes',
    image,
    command,
    host: { Mounts: [mount], CapAdd: ['DAC_OVERRIDE', 'FOWNER'] },
  }
  return runAttachedHelper(docker, spec, deadlineSignal(HELPER_TIMEOUT_MS))
}

/** Fails for a folder on which the user has mounted a disk, or that is a link. */
export const assertRenamable = async (
  engine: VolumeEngine,
  volumes: readonly DockerVolume[],
): Promise<void> => {
  if (volumes[0])
    await runAmongVolumes(engine, volumes[0], {
      script: embedScript('./assert-renamable.sh', import.meta.url),
      args: volumes.map(({ Name }) => Name),
      isReadOnly: true,
    })
}

export const RENAME = embedScript('./rename-folder.sh', import.meta.url)
export const INSTALL = embedScript('./note-rename.sh', import.meta.url) + RENAME

/** Renames the volume to its superseded name, if it exists. */
export const setAsideVolume = async (
  engine: VolumeEngine,
  name: string,
  handoverId: string,
): Promise<void> => {
  const { docker } = engine
  if (!(await inspectVolumeIfExists(docker, name))) return
  const volume = await requirePlainVolume(engine, name)
  const users = await listVolumeUsers(docker, [name])
  const foreign = users.find(
    (container) => hasProcess(container) || !container.Labels[LABEL.replica],
  )
  if (foreign) throw inUseError(foreign, engine.name)
  // Those of finished jobs and stopped replicas. Their host remembers how they have ended.
  for (const { Id } of users) await ignoreNotFound(docker.removeContainer(Id))
  const superseded = await createCopyVolume(
    docker,
    copyName(name, 'superseded', handoverId),
    volume.Labels,
  )
  await anchorVolume(engine, superseded)
  await runAmongVolumes(engine, volume, {
    script: RENAME,
    args: [`${name}/_data`, `${superseded.Name}/_data`],
  })
  await removeWithHelpers(docker, name)
}

/** Gives `name` to the data of a copy, or of a folder in it. */
export const installVolume = async (
  engine: VolumeEngine,
  name: string,
  {
    handoverId,
    source,
    folder,
    service,
  }: {
    handoverId: string
    source: string
    folder?: string | undefined
    service?: string | undefined
  },
): Promise<void> => {
  const { docker } = engine
  const [existing, copy] = await Promise.all([
    inspectVolumeIfExists(docker, name),
    inspectVolumeIfExists(docker, source),
  ])
  const hasBegun = existing?.Labels[LABEL.handover] === handoverId
  if (!copy && hasBegun) return
  if (!copy) throw new VolumeCopyError(`the copy ${source} is gone from ${engine.name}`)
  if (!hasBegun) await setAsideVolume(engine, name, handoverId)
  const volume = await docker.createVolume(name, {
    labels: { ...originalLabels(copy), [LABEL.handover]: handoverId },
  })
  await anchorVolume(engine, volume, service)
  const from = posix.join(source, '_data', folder ?? '')
  await runAmongVolumes(engine, copy, {
    script: INSTALL,
    args: [from, `${name}/_data`, `${source}/installing`],
  })
  await removeWithHelpers(docker, source)
}

/** The helper of a host that has died would keep the volume for more than a minute. */
export const removeWithHelpers = async (docker: Docker, name: string): Promise<void> => {
  for (let attempt = 1; ; attempt++) {
    try {
      return await ignoreNotFound(docker.removeVolume(name))
    } catch (error) {
      if (!isDockerError(error, 'conflict') || attempt === REMOVE_ATTEMPTS) throw error
    }
    await removeHelpers(docker, name)
    await removeAnchors(docker, ({ volume }) => volume === name)
    await pause(REMOVE_RETRY_MS)
  }
}

/** Those that work on the volume. Its anchor stays. */
export const removeHelpers = async (docker: Docker, volume: string): Promise<void> => {
  const helpers = await docker.listContainers({ all: true, labels: [LABEL.helper] })
  const users = helpers.filter(
    ({ Mounts, Labels }) => !Labels[LABEL.anchorOf] && Mounts.some(({ Name }) => Name === volume),
  )
  // That fails for one that is removing itself.
  await Promise.allSettled(users.map(({ Id }) => docker.removeContainer(Id, { force: true })))
}
