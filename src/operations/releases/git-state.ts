import { execFile } from 'node:child_process'
import type { GitState } from '../../scheduler/releases/release.ts'
import type { OperationContext } from '../context.ts'

const TIMEOUT_MS = 3_000
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024

/** It takes no lock that another git would trip over, and starts no daemon. */
const STATUS = '--no-optional-locks -c core.fsmonitor=false status --porcelain=v2 --branch'

/** Undefined without git, a repository or a commit, or if git takes too long: a deploy needs none. */
export const readGitState = (
  directory: string,
  { env, signal }: Pick<OperationContext, 'env' | 'signal'>,
  timeoutMs = TIMEOUT_MS,
): Promise<GitState | undefined> =>
  new Promise((resolve) => {
    execFile(
      'git',
      ['-C', directory, ...STATUS.split(' ')],
      { env, signal, timeout: timeoutMs, killSignal: 'SIGKILL', maxBuffer: MAX_OUTPUT_BYTES },
      (error, output) => resolve(error ? undefined : parseStatus(output)),
    )
  })

const parseStatus = (output: string): GitState | undefined => {
  const commit = /^# branch\.oid ([0-9a-f]{40,64})$/m.exec(output)?.[1]
  return commit ? { commit, dirty: /^[^#\n]/m.test(output) } : undefined
}
