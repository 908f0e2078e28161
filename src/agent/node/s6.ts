import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { S6_SERVICES_DIR } from './paths.ts'

const run = promisify(execFile)
const ANSWER_MS = 5_000

/** Tells the supervisor of a service what to do, in the words of s6-svc; some of them wait. */
export const controlService = async (
  service: string,
  args: readonly string[],
  withinMs = ANSWER_MS,
): Promise<void> => {
  await run('s6-svc', [...args, `${S6_SERVICES_DIR}/${service}`], { timeout: withinMs })
}

/** What the supervisor of a service knows of it: `up`, `wantedup` or `pid`, as text. */
export const readServiceState = async (
  service: string,
  field: 'up' | 'wantedup' | 'pid',
): Promise<string> => {
  const line = ['-o', field, `${S6_SERVICES_DIR}/${service}`]
  const { stdout } = await run('s6-svstat', line, { timeout: ANSWER_MS })
  return stdout.trim()
}
