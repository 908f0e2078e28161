// Runs the worker in a helper container of a host, so that no data passes through the command's machine.
import * as v from 'valibot'
import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { jsonLines } from '../../drivers/docker/transport/json-lines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable, printableLines } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { type AttachedHelper, startAttachedHelper } from '../../runtime/attached-helper.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { BackupSettings } from '../../spec/service/backup.ts'
import { lacksCapability } from '../../spec/versions/capabilities.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { describeUpdates } from '../hosts/host-versions.ts'
import { withImageReports } from '../images/report-images.ts'
import { DEFAULT_DOCKER_SOCKET } from '../run-node/host-path.ts'
import { ensureBackupImage } from './backup-image.ts'
import { readBackupSettings } from './backup-settings.ts'
import { inspectWorkerHost, SECRETS_FOLDER, WORKER_COMMAND } from './worker-container.ts'
import {
  WORKER_RESULTS,
  type WorkerAction,
  WorkerLineSchema,
  type WorkerMessage,
  type WorkerRequests,
  type WorkerResult,
} from './worker-protocol.ts'

export type BackupWorker = <Action extends WorkerAction>(
  action: Action,
  request: WorkerRequests[Action],
) => Promise<WorkerResult<Action>>

export const requireBackupSettings = async (project: LoadedProject): Promise<BackupSettings> => {
  const settings = await readBackupSettings(project)
  if (settings) return settings
  throw new CommandError(
    'usage',
    `${project.name} has no x-serfnode.backup, or its "to" is empty`,
    {
      hint: 'docs/data/backups.md shows how to set it',
    },
  )
}

/** The worker is the program of the host's node. */
export const refuseOldWorker = async (host: HostClient, purpose: string): Promise<void> => {
  const { hosts, self } = await awaitCluster(host)
  const old = hosts.find((each) => each.id === self && lacksCapability(each, 'point-in-time'))
  if (old)
    throw new CommandError('conflict', `the Serfnode on ${old.name} is too old for ${purpose}`, {
      hint: describeUpdates([old]),
    })
}

type RunningWorker = { helper: AttachedHelper; lines: AsyncIterator<unknown> }

/** The containers that wait for a further request, each with its next line. */
export type IdleWorkers = Map<RunningWorker, Promise<IteratorResult<unknown>>>

/** At the end of its input it ends restic, which then removes its lock. */
const endWorker = async ({ helper }: RunningWorker, signal: AbortSignal): Promise<void> =>
  signal.aborted ? helper.detach() : helper.close()

export const endIdleWorkers = async (idle: IdleWorkers, signal: AbortSignal): Promise<void> =>
  void (await Promise.all([...idle.keys()].map((worker) => endWorker(worker, signal))))

/** One that dies or loses its connection meanwhile gets no request. */
const keepIdle = (worker: RunningWorker, idle: IdleWorkers, signal: AbortSignal): void => {
  const next = worker.lines.next()
  const drop = () => (idle.delete(worker) ? endWorker(worker, signal) : undefined)
  idle.set(worker, next)
  next.then(drop, drop)
}

/** Without `idle`, each request has a container of its own. */
export const openWorker = async (
  settings: BackupSettings,
  host: HostClient,
  context: OperationContext,
  idle?: IdleWorkers,
): Promise<BackupWorker> => {
  const { err, signal } = context
  const { socket, base } = await inspectWorkerHost(host)
  const { name: image } = await withImageReports(
    host.docker,
    { isForDeploy: false, context },
    (docker) => ensureBackupImage({ ...settings, docker, base }, createProgress(err), signal),
  )
  const spec = {
    purpose: 'backup',
    image,
    command: WORKER_COMMAND,
    host: {
      NetworkMode: 'bridge',
      Binds: [`${socket}:${DEFAULT_DOCKER_SOCKET}`],
      Tmpfs: { [SECRETS_FOLDER]: 'mode=700' },
    },
  }
  const take = async (): Promise<[RunningWorker, Promise<IteratorResult<unknown>>]> => {
    const [waiting] = idle ?? []
    if (waiting && idle?.delete(waiting[0])) return waiting
    const helper = await startAttachedHelper(host.docker, spec, signal)
    const lines = jsonLines(helper.output, 'read the answer of the backup image')
    return [{ helper, lines }, lines.next()]
  }
  return async (action, request) => {
    const [worker, first] = await take()
    try {
      const message: WorkerMessage = { action, request, settings, prefix: commandPrefix(context) }
      worker.helper.input.write(`${JSON.stringify(message)}\n`)
      for (let next = await first; !next.done; next = await worker.lines.next()) {
        const line = v.parse(WorkerLineSchema, next.value)
        if (line.type === 'error') throw new CommandError('failed', line.text, { hint: line.hint })
        if (line.type === 'result') {
          if (idle && line.stays) keepIdle(worker, idle, signal)
          return v.parse(WORKER_RESULTS[action], line.result)
        }
        err.write(printableLines(line.text))
      }
      throw new CommandError('failed', printable(`${image} has ended without an answer`))
    } finally {
      if (!idle?.has(worker)) await endWorker(worker, signal)
    }
  }
}
