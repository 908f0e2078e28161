import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import { S6_SERVICES_DIR } from './paths.ts'

const run = promisify(execFile)
const TIMEOUT_MS = 5_000

const isSupervised = (service: string): boolean => existsSync(`${S6_SERVICES_DIR}/${service}`)

/** A service that not every node needs gets its supervisor only now. */
export const startService = async (service: string): Promise<void> => {
  if (isSupervised(service)) return controlService(service, ['-u'])
  const folder = `${S6_SERVICES_DIR}/.on-demand/${service}`
  await run('s6-svlink', [S6_SERVICES_DIR, folder], { timeout: TIMEOUT_MS })
}

/** Runs s6-svc with `args` on a service. Some of its options wait for the result. */
export const controlService = async (
  service: string,
  args: readonly string[],
  timeoutMs = TIMEOUT_MS,
): Promise<void> => {
  if (!isSupervised(service)) return
  await run('s6-svc', [...args, `${S6_SERVICES_DIR}/${service}`], { timeout: timeoutMs })
}

/** Reads one field of a service's state from s6-svstat. Empty if it has never been started. */
export const readServiceState = async (
  service: string,
  field: 'up' | 'wantedup' | 'pid',
): Promise<string> => {
  if (!isSupervised(service)) return ''
  const args = ['-o', field, `${S6_SERVICES_DIR}/${service}`]
  const { stdout } = await run('s6-svstat', args, { timeout: TIMEOUT_MS })
  return stdout.trim()
}

/** Begins what `docker stop` would. The container's restart policy then applies. */
export const stopContainer = async (): Promise<void> => {
  const options = { detached: true, stdio: 'ignore' } as const
  const script = spawn(`${S6_SERVICES_DIR}/.s6-svscan/SIGTERM`, options)
  script.unref()
  await once(script, 'spawn')
}
