// Runs restic on one repository.
import { type ChildProcess, spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import * as v from 'valibot'
import { embedScript } from '../../../lib/embed-script.ts'
import { SerfnodeError } from '../../../lib/errors.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { OperationContext } from '../../context.ts'
import { type ResticSnapshot, ResticSnapshotSchema } from '../backup-catalog.ts'

/** A failure of restic or of the storage, as opposed to one of the data's source. */
export class ResticError extends SerfnodeError<
  'no-repository' | 'locked' | 'wrong-password' | 'failed'
> {}

/** restic would try a server that does not answer for a quarter of an hour. */
const OPEN_TIMEOUT_MS = 45_000
/** For restic to remove its lock. */
const KILL_AFTER_MS = 5_000
const MAX_ERROR_LENGTH = 4_000
/** restic groups snapshots by host, and the job moves between hosts. */
const HOST = 'serfnode'
const FEEDER = ['sh', '-c', embedScript('./feed-restic.sh', import.meta.url)]

const RETRY = /retrying after/

const FAILURES: Readonly<Record<number, [ResticError['code'], string]>> = {
  10: [
    'no-repository',
    'there is no repository at the address in x-serfnode.backup.to; the first backup creates it',
  ],
  11: [
    'locked',
    'another program has locked the repository; a lock whose owner has died ends after 30 minutes',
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
  if (command === 'cat')
    return new ResticError('failed', `cannot open the repository: ${cause || 'no answer'}`)
  const outcome = isLate ? 'did not finish in time' : 'has failed'
  return new ResticError('failed', `restic ${command} ${outcome}${cause && `: ${cause}`}`)
}

export type Restic = ReturnType<typeof openRestic>

export const openRestic = (
  access: Access,
  stop: AbortSignal,
  { env, err }: Pick<OperationContext, 'env' | 'err'>,
) => {
  const start = (args: readonly string[], signal = stop) => {
    signal.throwIfAborted()
    const child: ChildProcess = spawn('restic', [...access.options, ...args], {
      env: { ...env, ...access.environment, RESTIC_REPOSITORY: access.repository },
      stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe'],
    })
    let errors = ''
    child.stderr?.setEncoding('utf8').on('data', (data: string) => {
      // It tries again for a long time, so the log says early what it waits for.
      if (RETRY.test(data) && !RETRY.test(errors))
        err.line(printable(`restic tries again: ${explainResticOutput(data, access)}`))
      errors = `${errors}${data}`.slice(-MAX_ERROR_LENGTH)
    })
    const end = (): void => {
      child.kill('SIGINT')
      setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS).unref()
      for (const pipe of child.stdio.slice(3)) pipe?.destroy()
    }
    signal.addEventListener('abort', end)
    const exited = new Promise<void>((resolve, reject) => {
      child.once('error', (cause) =>
        reject(new ResticError('failed', 'cannot run restic', { cause })),
      )
      child.once('close', (code) => {
        signal.removeEventListener('abort', end)
        if (code === 0) resolve()
        else
          reject(toResticError(args[0], code, signal.aborted, explainResticOutput(errors, access)))
      })
    })
    exited.catch(() => {
      // Each caller awaits it, but only after the output.
    })
    return { child, output: child.stdout as Readable, exited, end }
  }

  const run = async (args: readonly string[], signal?: AbortSignal): Promise<string> => {
    const { output, exited } = start(args, signal)
    return (await Promise.all([text(output), exited]))[0]
  }

  return {
    run,

    /** Those of the project, oldest first. Like `read`, it takes no lock, so it works on storage that is full or read-only. */
    list: async (): Promise<ResticSnapshot[]> => {
      await run(['cat', 'config', '--no-lock'], deadlineSignal(OPEN_TIMEOUT_MS, stop))
      const json = await run([
        'snapshots',
        '--no-lock',
        '--json',
        '--host',
        HOST,
        '--tag',
        `project=${access.project}`,
      ])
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
      const { child, output, exited } = start([
        'backup',
        '--json',
        '--quiet',
        '--retry-lock',
        waitsForLock ? '10m' : '10s',
        ...labels,
        '--stdin-from-command',
        '--',
        ...FEEDER,
      ])
      const [data, done] = child.stdio.slice(3) as [Writable, Writable]
      for (const pipe of [data, done]) pipe.on('error', () => {})
      const summary = text(output)
      const feed = async (): Promise<void> => {
        for await (const chunk of source)
          if (await new Promise((resolve) => data.write(chunk, resolve))) return
        done.write('\n')
      }
      const fed = feed().finally(() => [data, done].map((pipe) => pipe.end()))
      // Whichever fails first is the cause. A source that hangs must not hide a failure of restic.
      await Promise.all([fed, exited]).catch(async (error: unknown) => {
        await Promise.allSettled([exited])
        throw stop.aborted ? ((await exited.catch((own: unknown) => own)) ?? error) : error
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
