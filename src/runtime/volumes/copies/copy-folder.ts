// Copies a folder of this host into an incoming volume: most of it while its services run.
import type { ContainerSummary } from '../../../drivers/docker/container-types.ts'
import { pause } from '../../../lib/time.ts'
import { type FolderConversion, findSubpath } from '../../../spec/service/folder-conversion.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import { LABEL } from '../../labels.ts'
import { ignoreNotFound } from '../../remove-container.ts'
import { createCopyVolume, hasProcess, VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'
import { stageLive } from './fill-stages.ts'
import { assertReplaceable } from './move-volumes.ts'
import { FINGERPRINT } from './read-folder.ts'
import { FOLDER_PATH, openWorkspace, volumePath, type Workspace } from './workspace.ts'

type FolderCopySteps = {
  stopUsers(): Promise<void>
  onProgress(copiedBytes: number, totalBytes: number): void
}

const PROGRESS_INTERVAL_MS = 5_000

/** Resolves to the folder's fingerprint, once the copy is on the disk. */
export const copyFolder = async (
  engine: VolumeEngine,
  conversion: FolderConversion,
  { stopUsers, onProgress }: FolderCopySteps,
  signal: AbortSignal,
): Promise<string> => {
  const { source } = conversion
  const writers = await listFolderWriters(engine, source)
  assertNoneRuns(
    engine,
    writers.filter((each) => !isHeld(each, conversion)),
  )
  const incoming = await createIncoming(engine, conversion)
  const workspace = await openWorkspace(engine, { folder: source, write: [incoming] }, signal)
  try {
    await copyLive(workspace, incoming, onProgress)
    await stopUsers()
    await removeStoppedReplicas(engine, conversion)
    const fingerprint = await workspace.runShell(FINGERPRINT, FOLDER_PATH)
    await workspace.run('restage', FOLDER_PATH, volumePath(incoming), 'last')
    await workspace.run('flush', volumePath(incoming))
    if (fingerprint === (await workspace.runShell(FINGERPRINT, FOLDER_PATH))) return fingerprint
    throw new VolumeCopyError(
      `another program on ${engine.name} writes to ${source}; stop it first`,
    )
  } finally {
    await workspace.close()
  }
}

const createIncoming = async (
  engine: VolumeEngine,
  { id, project, source, volume, key }: FolderConversion,
): Promise<string> => {
  const labels = { 'com.docker.compose.project': project, 'com.docker.compose.volume': key }
  const copy = await createCopyVolume(engine.docker, copyName(volume, 'incoming', id), labels)
  if (findSubpath(source, copy.Mountpoint) !== undefined)
    throw new VolumeCopyError(`${source} contains Docker's own volumes; keep the mount`)
  await assertReplaceable(engine, [volume], [copy.Name])
  return copy.Name
}

const copyLive = async (
  workspace: Workspace,
  incoming: string,
  onProgress: FolderCopySteps['onProgress'],
): Promise<void> => {
  const totalBytes = Number(await workspace.run('size', FOLDER_PATH))
  await workspace.assertRoom(incoming, totalBytes)
  const ended = new AbortController()
  const report = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      onProgress(await workspace.size([incoming]), totalBytes)
      await pause(PROGRESS_INTERVAL_MS, ended.signal)
    }
  }
  const copying = stageLive(workspace, [[FOLDER_PATH, volumePath(incoming)]])
  await Promise.all([copying.finally(() => ended.abort()), report()])
  onProgress(totalBytes, totalBytes)
}

const listFolderWriters = async ({ docker }: VolumeEngine, folder: string) =>
  (await docker.listContainers({ all: true })).filter(({ Mounts }) =>
    Mounts.some(
      ({ Type, Source = '', RW }) =>
        Type === 'bind' && RW && findSubpath(folder, Source) !== undefined,
    ),
  )

const isHeld = ({ Labels }: ContainerSummary, { project, mounts }: FolderConversion): boolean =>
  mounts.some(({ service }) => Labels[LABEL.replica]?.startsWith(`${project}/${service}/`))

const assertNoneRuns = ({ name }: VolumeEngine, writers: readonly ContainerSummary[]): void => {
  const writer = writers.find(hasProcess)?.Names[0]?.slice(1)
  if (writer)
    throw new VolumeCopyError(
      `the container ${writer} on ${name} may write to the folder; stop it first`,
    )
}

/** Those of finished jobs and stopped replicas could be started without their host. It remembers how they have ended. */
const removeStoppedReplicas = async (engine: VolumeEngine, { source }: FolderConversion) => {
  const writers = await listFolderWriters(engine, source)
  assertNoneRuns(engine, writers)
  for (const { Id, Labels } of writers)
    if (Labels[LABEL.replica]) await ignoreNotFound(engine.docker.removeContainer(Id))
}
