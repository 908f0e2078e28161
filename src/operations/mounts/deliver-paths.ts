// Sends the copies of project files, and the first content of data folders, to the hosts.

import { randomBytes } from 'node:crypto'
import { realpath } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { pack } from 'tar-stream'
import type { HostEngine } from '../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { stableHash } from '../../lib/hash.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { closeManagedRoot } from '../../runtime/migrations/close-managed-root.ts'
import { MANAGED_ROOT, MANAGED_ROOT_MOUNTS } from '../../runtime/mounts/managed-root.ts'
import { type ArchiveSource, packHostPath, runWriter } from '../../runtime/mounts/path-helper.ts'
import { CONTENT, findStoredCopy } from '../../runtime/mounts/stored-copies.ts'
import { storeCopy } from '../../runtime/mounts/transfer-copy.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { packPath } from '../copy/pack-path.ts'
import { COMMIT, STAGE } from './fill-scripts.ts'
import { describePathWarnings, type ObservedMounts } from './judge-mounts.ts'
import type { MountDeps } from './mount-deps.ts'
import { type MountPlan, notesFolder, type PathFacts, scanOn } from './path-facts.ts'
import type { FolderStep } from './plan-data-folder.ts'
import { planAfterFailedCopy } from './plan-project-file.ts'

export type DeliveryDeps = Pick<MountDeps, 'engines' | 'progress' | 'context'>

/** Returns the plans as they were carried out: a path that a host has can be deployed without its copy. */
export const deliverPaths = async (
  project: LoadedProject,
  { plans, steps }: ObservedMounts,
  facts: PathFacts,
  deps: DeliveryDeps,
): Promise<MountPlan[]> => {
  const { context, progress } = deps
  const delivered: MountPlan[] = []
  for (const plan of plans) delivered.push(await deliverCopy(plan, facts, deps))
  for (const { docker, hostId = '' } of deps.engines)
    if (scanOn(facts, hostId, MANAGED_ROOT).isOpen) await closeManagedRoot(docker, context.signal)
  for (const step of steps) await applyFolderStep(step, facts, deps)
  progress.done()
  const changed = delivered.filter((plan) => !plans.includes(plan))
  for (const text of describePathWarnings(project, changed)) warn(context.err, text)
  return delivered
}

const deliverCopy = async (
  plan: MountPlan,
  facts: PathFacts,
  deps: DeliveryDeps,
): Promise<MountPlan> => {
  const { mount, result } = plan
  try {
    await sendCopy(plan, facts, deps)
    return plan
  } catch (error) {
    deps.context.signal.throwIfAborted()
    const obstacle = `could not be copied (${describeError(error)})`
    if (result.hosts.length > 0) return planAfterFailedCopy(plan, obstacle, facts)
    throw new CommandError('failed', `${mount.path} ${obstacle}`, {
      hint: 'nothing was deployed; repeat the command',
    })
  }
}

async function* packLocalPath(path: string): AsyncGenerator<Buffer> {
  yield* packPath(await realpath(path), CONTENT, () => {
    // A socket or device is of no use on another machine.
  })
}

const packEmptyFolder: ArchiveSource = () => {
  const tar = pack()
  tar.entry({ name: CONTENT, type: 'directory', mode: 0o755 })
  tar.finalize()
  return Readable.from(tar)
}

const findEngine = ({ engines }: DeliveryDeps, id: string): HostEngine => {
  const engine = engines.find(({ hostId }) => hostId === id)
  if (!engine)
    throw new CommandError('conflict', 'the hosts have changed meanwhile; repeat the command')
  return engine
}

const reportBytes =
  (step: string, total: number | undefined, { progress }: DeliveryDeps) =>
  (bytes: number): void => {
    const [sent, all] = [Math.floor(bytes / 1e6), Math.ceil((total ?? 0) / 1e6)]
    const amount =
      total === undefined ? `${sent - (sent % 100)} MB` : `${Math.min(sent, all)} of ${all} MB`
    progress.update(all < 10 && sent < 100 ? step : `${step} (${amount})`)
  }

/** One host is enough: the others fetch it from there. */
const sendCopy = async (
  { mount, result, copyFrom }: MountPlan,
  facts: PathFacts,
  deps: DeliveryDeps,
): Promise<void> => {
  const { copy: hash, source, path } = result
  if (!hash || !copyFrom) return
  for (const id of facts.hosts.keys())
    if (await findStoredCopy(findEngine(deps, id).docker, hash)) return
  const { docker, host } = findEngine(
    deps,
    typeof copyFrom === 'object' ? copyFrom.hostId : facts.self,
  )
  const input: ArchiveSource = (signal) => {
    if (copyFrom === 'empty') return packEmptyFolder(signal)
    return copyFrom === 'local' ? packLocalPath(mount.source) : packHostPath(docker, source, signal)
  }
  const step =
    copyFrom === 'local' ? `sending ${path} to ${host}` : `copying ${path} for other hosts`
  const onBytes = reportBytes(step, facts.local.get(mount.source)?.bytes, deps)
  await storeCopy(docker, { hash, input, onBytes }, deps.context.signal)
}

const applyFolderStep = async (
  { hostId, note, fillFrom }: FolderStep,
  facts: PathFacts,
  deps: DeliveryDeps,
): Promise<void> => {
  const { docker, host } = findEngine(deps, hostId)
  const { signal, err } = deps.context
  const mounts = MANAGED_ROOT_MOUNTS
  const prefix = `${notesFolder(facts.project)}/${stableHash(note.path)}`
  const stage = fillFrom ? `${prefix}-incoming.${randomBytes(4).toString('hex')}` : ''
  try {
    if (fillFrom) {
      const onBytes = reportBytes(
        `sending ${note.path} to ${host}`,
        facts.local.get(fillFrom)?.bytes,
        deps,
      )
      const input = () => packLocalPath(fillFrom)
      await runWriter(
        docker,
        {
          script: STAGE,
          args: [MANAGED_ROOT, `${prefix}-incoming`, stage],
          mounts,
          input,
          onBytes,
        },
        signal,
      )
    }
    const args = [MANAGED_ROOT, `${prefix}.json`, JSON.stringify(note), stage, note.source]
    await runWriter(docker, { script: COMMIT, args, mounts }, signal)
  } catch (error) {
    signal.throwIfAborted()
    throw new CommandError(
      'failed',
      `cannot set up ${note.path} on ${host}: ${describeError(error)}`,
      {
        hint: `nothing was deployed; if Docker cannot write to ${MANAGED_ROOT} there, mount an absolute path of that host`,
      },
    )
  }
  deps.progress.done()
  if (fillFrom && !err.hidesProgress)
    err.line(
      `filled ${note.source} on ${host} from ${note.path}; it is data, and is not sent again; if it is only read, mount it with :ro`,
    )
}
