// Takes consistent copies for an export or a standby, and sends the latter to another host.

import type { DockerVolume } from '../../../drivers/docker/client.ts'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { isRetryable } from '../../../lib/errors.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { isCopiedPath, toCopiedName } from '../../../spec/service/copied-paths.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import {
  createCopyVolume,
  removeHelpers,
  removeWithHelpers,
  requirePlainVolume,
  VolumeCopyError,
  type VolumeEngine,
} from './copy-volumes.ts'
import { fillStages } from './fill-stages.ts'
import type { LocalVolumeEngine, QuiesceRequest } from './quiesce.ts'
import { sendStage } from './send-stage.ts'
import { findBase, readSeal, type SentCopies } from './sent-copies.ts'
import { type MountedVolumes, openWorkspace, volumePath, type Workspace } from './workspace.ts'
import { areWritersHealthy, runSuspendedChecks } from './writer-health.ts'

type CopyRequest = QuiesceRequest & { id: string }

const LIST_TIMEOUT_MS = 120_000

const inWorkspace = async <Result>(
  engine: VolumeEngine,
  volumes: MountedVolumes,
  signal: AbortSignal,
  work: (workspace: Workspace) => Promise<Result>,
): Promise<Result> => {
  const workspace = await openWorkspace(engine, volumes, signal)
  return work(workspace).finally(workspace.close)
}

/** Creates a volume of that role on `engine` for each of the local ones. */
const createCopies = (
  local: VolumeEngine,
  engine: VolumeEngine,
  { id, volumes }: CopyRequest,
  role: 'stage' | 'export' | 'standby',
) =>
  Promise.all(
    volumes.map(async (name) => {
      const labels = isCopiedPath(name) ? {} : (await requirePlainVolume(local, name)).Labels
      const copy = copyName(toCopiedName(name), role, id)
      return createCopyVolume(engine.docker, copy, labels)
    }),
  )

const toNames = (volumes: readonly DockerVolume[]): string[] => volumes.map(({ Name }) => Name)

/** Leaves a consistent copy in the export volumes of the request's id. */
export const snapshotVolumes = async (
  engine: LocalVolumeEngine,
  request: CopyRequest,
  signal: AbortSignal,
): Promise<void> => {
  const stages = toNames(await createCopies(engine, engine, request, 'export'))
  try {
    await inWorkspace(engine, { read: request.volumes, write: stages }, signal, (workspace) =>
      fillStages(engine, workspace, request, stages, signal),
    )
  } catch (error) {
    await Promise.allSettled(stages.map((name) => removeWithHelpers(engine.docker, name)))
    throw error
  }
}

/** After a broken connection, the next call keeps what has arrived. */
export const sendStandbyCopy = async (
  local: LocalVolumeEngine & { sentCopies: SentCopies },
  remote: VolumeEngine,
  request: CopyRequest & { service?: string | undefined; isForced?: boolean | undefined },
  signal: AbortSignal,
) => {
  const { id, volumes, method, isForced } = request
  const last = isForced ? undefined : local.sentCopies.get(id)
  // Whatever ends this copy early, the next one reads everything.
  local.sentCopies.delete(id)
  if (!isForced && method.consistency === 'pause') await runSuspendedChecks(local, volumes, signal)
  const noted = await createCopies(local, local, request, 'stage')
  const stages = toNames(noted)
  const standbys = toNames(await createCopies(local, remote, request, 'standby'))
  return inWorkspace(local, { read: volumes, write: stages, noted }, signal, (source) =>
    inWorkspace(remote, { write: standbys }, signal, async (target) => {
      const startedAt = Date.now()
      const base = last && findBase(last, await readSeal(target, standbys), startedAt)
      const previous = await prepareNextCopy(target, standbys)
      // Docker does not start if a power cut has emptied the options of a new volume.
      if (!previous) await target.run('flush', volumePath(standbys[0] ?? ''))
      const { bytes, pauseMs, ...staged } = await fillStages(
        local,
        source,
        request,
        stages,
        signal,
        { base: base?.takenAt },
      )
      const takenAt = Math.max(staged.takenAt, (previous ?? 0) + 1)
      let sentBytes = 0
      try {
        if (previous && !isForced) {
          const copies = standbys.map((name) => `${name}/${previous}`)
          const isEmptied = !(await hasFiles(source, stages)) && (await hasFiles(target, copies))
          // A service may empty its volumes, as a queue does. So may an accident.
          if (isEmptied && !(await areWritersHealthy(local, volumes, signal)))
            throw emptiedError(volumes, request.service)
        }
        // A file that has changed at all is written anew beside its old version.
        const arrivedBytes = await target.size(standbys.map((name) => `${name}/next`))
        await target.assertRoom(standbys[0] ?? '', bytes - arrivedBytes)
        for (const [index, stage] of stages.entries()) {
          const [volume = '', standby = ''] = [volumes[index], standbys[index]]
          await sendStage(
            source,
            target,
            { volume, stage, standby, takenAt, previous },
            (count) => {
              sentBytes += count
            },
          )
        }
      } catch (error) {
        // Half a copy may have filled the disk.
        if (!isRetryable(error)) await keepOnly(target, standbys, previous).catch(() => {})
        throw error
      }
      for (const name of standbys) await target.run('commit', volumePath(name), `${takenAt}`)
      await keepOnly(target, standbys, takenAt)
      const seal = await readSeal(target, standbys)
      local.sentCopies.set(id, { takenAt, seal, verifiedAt: base?.verifiedAt ?? startedAt })
      return { takenAt, pauseMs, sentBytes }
    }),
  )
}

const keepOnly = async (
  workspace: Workspace,
  standbys: readonly string[],
  copy: number | undefined,
): Promise<void> => {
  for (const name of standbys) await workspace.run('keep', volumePath(name), `${copy ?? ''}`)
}

export const REMOVE_SHARED_FILES = embedScript('./remove-shared-files.sh', import.meta.url)

/** Leaves the latest complete copy, whose time it resolves to, and what has arrived of the next. */
const prepareNextCopy = async (
  workspace: Workspace,
  standbys: readonly string[],
): Promise<number | undefined> => {
  const lists = await listCopies(workspace, standbys)
  const latest = findLatestCopy(lists)
  if (lists.flat().some((time) => time !== latest)) await keepOnly(workspace, standbys, latest)
  else
    await workspace.runShell(
      REMOVE_SHARED_FILES,
      ...standbys.map((name) => `${volumePath(name)}/next`),
    )
  return latest
}

const hasFiles = async (workspace: Workspace, folders: readonly string[]): Promise<boolean> => {
  for (const folder of folders)
    if (await workspace.run('has-files', volumePath(folder))) return true
  return false
}

const emptiedError = (volumes: readonly string[], service = 'SERVICE'): VolumeCopyError => {
  const subject = volumes.length > 1 ? 'all volumes are' : `volume ${volumes[0]} is`
  return new VolumeCopyError(`${subject} empty, so the last copy is kept`, {
    steps: [
      {
        text: 'if the data is meant to be empty',
        command: `serfnode volume copy --force ${service}`,
        warning: 'gives up the last copy',
      },
    ],
  })
}

/** The times of the complete copies in each volume. */
const listCopies = (workspace: Workspace, standbys: readonly string[]): Promise<number[][]> =>
  Promise.all(
    standbys.map(async (name) =>
      (await workspace.run('copies', volumePath(name)))
        .split('\n')
        .map(Number)
        .filter((time) => time > 0),
    ),
  )

/** The time of the latest copy that all the standby volumes have. */
const findLatestCopy = (lists: readonly number[][]): number | undefined => {
  const common = lists.flat().filter((time) => lists.every((list) => list.includes(time)))
  return common.length > 0 ? Math.max(...common) : undefined
}

export const findStandbyCopy = async (
  engine: VolumeEngine,
  standbys: readonly string[],
): Promise<number | undefined> => {
  for (const name of standbys)
    if (!(await inspectVolumeIfExists(engine.docker, name))) return undefined
  return inWorkspace(
    engine,
    { read: standbys },
    deadlineSignal(LIST_TIMEOUT_MS),
    async (workspace) => findLatestCopy(await listCopies(workspace, standbys)),
  )
}

/** First ends a transfer that a partition has stalled, which would later delete the copy that is found. */
export const claimStandbyCopy: typeof findStandbyCopy = async (engine, standbys) => {
  for (const name of standbys) await removeHelpers(engine.docker, name)
  return findStandbyCopy(engine, standbys)
}
