// Runs restic on one repository.
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import * as v from 'valibot'
import { SerfnodeError } from '../../../lib/errors.ts'
import { deadlineSignal, pause, waitAtMost } from '../../../lib/time.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { OperationContext } from '../../context.ts'
import { type ResticSnapshot, ResticSnapshotSchema } from '../backup-catalog.ts'
import { FEEDER, feedRestic } from './feed-restic.ts'
import { createFaultReader, type ResticFault } from './restic-faults.ts'

/** A failure of restic or of the storage, as opposed to one of the data's source. */
export class ResticError extends SerfnodeError<
  'no-repository' | 'locked' | 'wrong-password' | ResticFault
> {}

/** restic would try a server that does not answer for a quarter of an hour. */
const OPEN_TIMEOUT_MS = 45_000
/** Each start of restic spends half a second on its key, so only one that is this late gets help. */
const LATE_MS = 3_000
/** How long a storage may stall or fail, while a dump holds its locks. */
const PATIENCE_MS = 180_000
/** For restic to remove its lock. */
const KILL_AFTER_MS = 5_000
/** For a source to clean up. One that hangs does so at its next chunk. */
const SOURCE_END_MS = 1_000
const MAX_ERROR_LENGTH = 4_000
/** restic groups snapshots by host, and the job moves between hosts. */
const HOST = 'serfnode'

const RETRY = /retrying after/

const FAILURES: Readonly<Record<number, [ResticError['code'], string]>> = {
  10: [
    'no-repository',
    'there is no repository at the address in x-serfnode.backup.to, or it has lost its file config; in a new project, the command backup now creates one',
  ],
  11: [
    'locked',
    'another program has locked the repository; a lock whose owner has died ends after 30 minutes, if the key may delete it',
  ],
  12: ['wrong-password', 'RESTIC_PASSWORD is not the password of the repository'],
}

const SummarySchema = v.object({
  snapshot_id: v.string(),
  total_bytes_processed: v.number(),
  data_added_packed: v.number(),
})

type Access = Pick<BackupSettings, 'project' | 'repository' | 'environment' | 'options'>

/** The last of restic's messages that names a cause, without the secrets that it was given. */
export const explainResticOutput = (
  output: string,
  { repository, environment }: Omit<Access, 'project' | 'options'>,
): string => {
  const lines = output.split('\n').map((line) => {
    const json = v.safeParse(
      v.pipe(v.string(), v.parseJson(), v.object({ message: v.string() })),
      line,
    )
    return (json.success ? json.output.message : line).split('\n')[0]?.trim() ?? ''
  })
  const causes = lines.filter(
    (line) => /error|fatal|failed|unable/i.test(line) && !/context canceled/.test(line),
  )
  const secrets = [
    ...Object.entries(environment).flatMap(([name, value]) =>
      /PASS|SECRET|KEY|TOKEN|SAS/.test(name) ? value : [],
    ),
    ...(/:\/\/[^:/]*:(.+)@/.exec(repository)?.slice(1) ?? []),
  ].filter(Boolean)
  // For SFTP, restic itself knows only that ssh has ended.
  const ofSsh = lines.findLast((line) => line.startsWith('subprocess ssh:'))
  const cause = ofSsh ?? causes.at(-1) ?? lines.findLast(Boolean) ?? ''
  return secrets.reduce(
    (masked, secret) => masked.replaceAll(secret, '***'),
    cause.replace(/^Fatal: |^.*retrying after \S+ /, ''),
  )
}

const toResticError = (
  command: string | undefined,
  code: number | null,
  isLate: boolean,
  cause: string,
): ResticError => {
  const known = FAILURES[code ?? 0]
  if (known) return new ResticError(...known)
  if (command === 'cat' || command === 'snapshots')
    return new ResticError('failed', `cannot open the repository: ${cause || 'no answer'}`)
  const outcome = isLate ? 'did not finish in time' : 'has failed'
  return new ResticError('failed', `restic ${command} ${outcome}${cause && `: ${cause}`}`)
}

const describeFault = (fault: ResticFault, command: string | undefined, cause: string): string =>
  fault === 'lock-expired'
    ? `restic cannot renew its lock; for a part that takes over 22 minutes, the key must be allowed to delete in locks/: ${cause}`
    : `restic ${command} has failed: ${cause}`

const toUnreadableError = (causes: readonly string[]): ResticError =>
  new ResticError(
    'unreadable',
    `a backup may be missing, because ${causes.length} of the files in snapshots/ cannot be read; delete from the storage those that are damaged for good: ${causes.slice(0, 3).join('; ').replaceAll('Ignoring ', '')}`,
  )

export type Restic = ReturnType<typeof openRestic>

export const openRestic = (
  access: Access,
  stop: AbortSignal,
  { env, err }: Pick<OperationContext, 'env' | 'err'>,
  patienceMs = PATIENCE_MS,
  lateMs = LATE_MS,
) => {
  let hasOpened = false
  const start = (args: readonly string[], signal = stop) => {
    signal.throwIfAborted()
    const child: ChildProcess = spawn('restic', [...access.options, ...args], {
      env: { ...env, ...access.environment, RESTIC_REPOSITORY: access.repository },
      stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe'],
    })
    const end = (): void => {
      child.kill('SIGINT')
      setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS).unref()
      for (const pipe of child.stdio.slice(3)) pipe?.destroy()
    }
    signal.addEventListener('abort', end)
    let failure: unknown
    const fail = (error: unknown): void => {
      if (failure) return
      failure = error
      end()
    }
    const giveUp = (fault: ResticFault, cause: string): void =>
      fail(new ResticError(fault, describeFault(fault, args[0], cause)))
    let errors = ''
    const unreadable: string[] = []
    const readFault = createFaultReader(args[0], patienceMs)
    createInterface({ input: child.stderr as Readable }).on('line', (line) => {
      const [fault, cause] = [readFault(line, performance.now()), explainResticOutput(line, access)]
      if (fault === 'unreadable') unreadable.push(cause)
      else if (fault) giveUp(fault, cause)
      // It tries again for a long time, so the log says early what it waits for.
      else if (RETRY.test(line) && !RETRY.test(errors)) err.line(`restic tries again: ${cause}`)
      errors = `${errors}${line}\n`.slice(-MAX_ERROR_LENGTH)
    })
    const exited = new Promise<void>((resolve, reject) => {
      child.once('error', (cause) =>
        reject(new ResticError('failed', 'cannot run restic', { cause })),
      )
      child.once('close', (code) => {
        signal.removeEventListener('abort', end)
        hasOpened ||= code === 0
        if (failure) reject(failure)
        else if (code !== 0)
          reject(toResticError(args[0], code, signal.aborted, explainResticOutput(errors, access)))
        else if (unreadable.length > 0) reject(toUnreadableError(unreadable))
        else resolve()
      })
    })
    exited.catch(() => {
      // Each caller awaits it, but only after the output.
    })
    return { child, output: child.stdout as Readable, exited, end, fail, giveUp }
  }

  const run = async (args: readonly string[], signal?: AbortSignal): Promise<string> => {
    const { output, exited } = start(args, signal)
    return (await Promise.all([text(output), exited]))[0]
  }

  const open = (signal: AbortSignal) =>
    run(['cat', 'config', '--no-lock'], deadlineSignal(OPEN_TIMEOUT_MS, signal))

  /** Runs `help` beside a command that is late, and fails the command with its error. The result calls that off. */
  const helpIfLate = (
    { exited, fail }: ReturnType<typeof start>,
    help: (signal: AbortSignal) => Promise<unknown>,
  ): (() => void) => {
    const needless = new AbortController()
    const [signal, callOff] = [AbortSignal.any([stop, needless.signal]), () => needless.abort()]
    exited.then(callOff, callOff)
    pause(lateMs, signal)
      .then(() => help(signal))
      .catch((error: unknown) => signal.aborted || fail(error))
    return callOff
  }

  return {
    run,

    /**
     * Those of the project, oldest first. Like `read`, it takes no lock, so it works on storage that is full or read-only.
     * It fails if a snapshot cannot be read, since that may be the newest. `skipsUnreadable` makes that a warning.
     */
    list: async ({ skipsUnreadable = false } = {}): Promise<ResticSnapshot[]> => {
      const listing = start([
        'snapshots',
        '--no-lock',
        '--json',
        '--host',
        HOST,
        '--tag',
        `project=${access.project}`,
      ])
      helpIfLate(listing, open)
      const json = await text(listing.output)
      await listing.exited.catch((error: ResticError) => {
        if (!skipsUnreadable || error.code !== 'unreadable') throw error
        err.line(error.message)
      })
      return v.parse(v.array(ResticSnapshotSchema), JSON.parse(json))
    },

    /** restic checks the hash of all that it reads. Without its cache, all comes from the storage. */
    async *read({ snapshot, file }: { snapshot: string; file: string }): AsyncGenerator<Buffer> {
      const { output, exited, end } = start([
        'dump',
        '--no-lock',
        '--no-cache',
        snapshot,
        `/${file}`,
      ])
      try {
        yield* output
        await exited
      } finally {
        end()
      }
    },

    /** If `source` fails, no snapshot is made, and its error is thrown. */
    store: async (
      file: string,
      tags: readonly string[],
      source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
      { waitsForLock = true }: { waitsForLock?: boolean } = {},
    ) => {
      const labels = [
        '--host',
        HOST,
        ...tags.flatMap((tag) => ['--tag', tag]),
        '--stdin-filename',
        file,
      ]
      const backup = start([
        'backup',
        '--json',
        '--quiet',
        // Looking for a parent, restic would fail at any snapshot that it cannot read.
        '--force',
        '--retry-lock',
        waitsForLock ? '10m' : '10s',
        ...labels,
        '--stdin-from-command',
        '--',
        ...FEEDER,
      ])
      const { child, output, exited, giveUp } = backup
      const onAsked = helpIfLate(backup, async (signal) => {
        if (!hasOpened) await open(signal)
        // It removes only the locks of programs that have died. If it cannot, the backup says what hinders it.
        await Promise.allSettled([run(['unlock'], signal)])
      })
      const summary = text(output)
      const onStall = () => giveUp('failed', 'the storage has stopped taking data')
      const fed = feedRestic(child, source, { patienceMs, onAsked, onStall })
      // Whichever fails first is the cause. A source that hangs must not hide a failure of restic.
      await Promise.all([fed, exited]).catch(async (error: unknown) => {
        const wasEnded = child.killed
        await Promise.allSettled([exited, waitAtMost(fed, SOURCE_END_MS)])
        if (wasEnded) await exited
        throw error
      })
      const stored = v.parse(
        SummarySchema,
        JSON.parse((await summary).trim().split('\n').at(-1) ?? ''),
      )
      return {
        snapshot: stored.snapshot_id,
        bytes: stored.total_bytes_processed,
        sentBytes: stored.data_added_packed,
      }
    },
  }
}
