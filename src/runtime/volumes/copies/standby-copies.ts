// Takes consistent copies for an export or a standby, and sends the latter to another host.
import { deadlineSignal } from '../../../lib/time.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import {
  createCopyVolume,
  findVolume,
  removeHelpers,
  removeWithHelpers,
  requirePlainVolume,
  VolumeCopyError,
  type VolumeEngine,
} from './copy-volumes.ts'
import { fillStages } from './fill-stages.ts'
import type { LocalVolumeEngine, QuiesceRequest } from './quiesce.ts'
import {
  type MountedVolumes,
  openWorkspace,
  transfer,
  volumePath,
  type Workspace,
} from './workspace.ts'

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

/** Creates a volume of that role on `engine` for each of the local ones, and resolves to their names. */
const createCopies = (
  local: VolumeEngine,
  engine: VolumeEngine,
  { id, volumes }: CopyRequest,
  role: 'stage' | 'export' | 'standby',
) =>
  Promise.all(
    volumes.map(async (name) => {
      const { Labels } = await requirePlainVolume(local, name)
      return (await createCopyVolume(engine.docker, copyName(name, role, id), Labels)).Name
    }),
  )

/** Leaves a consistent copy in the export volumes of the request's id. */
export const snapshotVolumes = async (
  engine: LocalVolumeEngine,
  request: CopyRequest,
  signal: AbortSignal,
): Promise<void> => {
  const stages = await createCopies(engine, engine, request, 'export')
  try {
    await inWorkspace(engine, { read: request.volumes, write: stages }, signal, (workspace) =>
      fillStages(engine, workspace, request, stages, signal),
    )
  } catch (error) {
    await Promise.allSettled(stages.map((name) => removeWithHelpers(engine.docker, name)))
    throw error
  }
}

export const sendStandbyCopy = async (
  local: LocalVolumeEngine,
  remote: VolumeEngine,
  request: CopyRequest,
  signal: AbortSignal,
) => {
  const stages = await createCopies(local, local, request, 'stage')
  const standbys = await createCopies(local, remote, request, 'standby')
  return inWorkspace(local, { read: request.volumes, write: stages }, signal, (source) =>
    inWorkspace(remote, { write: standbys }, signal, async (target) => {
      const keepOnly = async (copy: number | undefined): Promise<void> => {
        for (const name of standbys) await target.run('keep', volumePath(name), `${copy ?? ''}`)
      }
      const previous = await findLatestCopy(target, standbys)
      await keepOnly(previous)
      const { bytes, pauseMs, ...staged } = await fillStages(local, source, request, stages, signal)
      const takenAt = Math.max(staged.takenAt, (previous ?? 0) + 1)
      let sentBytes = 0
      try {
        // A file that has changed at all is written anew beside its old version.
        await target.assertRoom(standbys[0] ?? '', bytes)
        for (const [index, name] of request.volumes.entries()) {
          const [from, to] = [volumePath(stages[index] ?? ''), volumePath(standbys[index] ?? '')]
          if (
            previous &&
            !(await source.run('has-files', from)) &&
            (await target.run('has-files', `${to}/${previous}`))
          )
            throw new VolumeCopyError(`volume ${name} is empty, so its last copy is kept`)
          const options = previous ? ['--checksum', `--link-dest=${to}/${previous}`] : []
          await transfer(source, target, ['last', from, `${to}/next`, ...options], (count) => {
            sentBytes += count
          })
        }
      } catch (error) {
        // Half a copy may have filled the disk.
        await keepOnly(previous).catch(() => {})
        throw error
      }
      for (const name of standbys) await target.run('commit', volumePath(name), `${takenAt}`)
      await keepOnly(takenAt)
      return { takenAt, pauseMs, sentBytes }
    }),
  )
}

/** The time of the latest copy that all the standby volumes have. */
const findLatestCopy = async (
  workspace: Workspace,
  standbys: readonly string[],
): Promise<number | undefined> => {
  const lists = await Promise.all(
    standbys.map(async (name) =>
      (await workspace.run('copies', volumePath(name))).split('\n').map(Number),
    ),
  )
  const common = lists
    .flat()
    .filter((time) => time > 0 && lists.every((list) => list.includes(time)))
  return common.length > 0 ? Math.max(...common) : undefined
}

export const findStandbyCopy = async (
  engine: VolumeEngine,
  standbys: readonly string[],
): Promise<number | undefined> => {
  for (const name of standbys) if (!(await findVolume(engine.docker, name))) return undefined
  return inWorkspace(engine, { read: standbys }, deadlineSignal(LIST_TIMEOUT_MS), (workspace) =>
    findLatestCopy(workspace, standbys),
  )
}

/** First ends a transfer that a partition has stalled, which would later delete the copy that is found. */
export const claimStandbyCopy: typeof findStandbyCopy = async (engine, standbys) => {
  for (const name of standbys) await removeHelpers(engine.docker, name)
  return findStandbyCopy(engine, standbys)
}
