import { spawn } from 'node:child_process'
import { deadlineSignal } from '../../lib/time.ts'

export type RegistryCredentials = { username: string; password: string } | { identitytoken: string }

import { tryParseJson } from '../../lib/json-schemas.ts'
import { DockerError } from './errors.ts'

const HELPER_TIMEOUT_MS = 30_000
/** What helpers print for a registry that they have no credentials for. */
const NO_CREDENTIALS = /credentials not found|no credentials|not logged in/i

/**
 * Runs the credential helper `docker-credential-NAME`: `get` returns the credentials for a registry,
 * `list` all registries that it knows. Its output may be secret, so it never appears in an error.
 */
const runHelper = (name: string, action: 'get' | 'list', input: string): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const program = `docker-credential-${name}`
    const fail = (reason: string, cause?: unknown) => {
      const hint = `docker login needs the same program; try: echo REGISTRY | ${program} get`
      reject(new DockerError('denied', `ask ${program}: ${reason}`, { cause, facts: { hint } }))
    }
    const child = spawn(program, [action], {
      stdio: ['pipe', 'pipe', 'pipe'],
      signal: deadlineSignal(HELPER_TIMEOUT_MS),
    })
    const output = { stdout: '', stderr: '' }
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        output[stream] += text
      })
    }
    child.stdin.on('error', () => {
      // The helper exited without reading; its exit code tells why.
    })
    child.on('error', (error: NodeJS.ErrnoException) => {
      const isTimeout = error.name === 'AbortError'
      if (isTimeout) fail(`no answer within ${HELPER_TIMEOUT_MS / 1000} s`)
      else
        fail(
          error.code === 'ENOENT' ? 'this program is not installed here' : 'it cannot run',
          error,
        )
    })
    child.on('close', (code) => {
      if (code !== 0) {
        if (NO_CREDENTIALS.test(output.stdout + output.stderr)) resolve(undefined)
        else fail(`it exited with code ${code}`)
        return
      }
      const answer = tryParseJson(output.stdout)
      if (answer === undefined) fail('its output is not JSON')
      else resolve(answer)
    })
    child.stdin.end(input)
  })

export const getHelperCredentials = async (
  name: string,
  registry: string,
): Promise<RegistryCredentials | undefined> => {
  const entry = (await runHelper(name, 'get', registry)) as
    | { Username?: unknown; Secret?: unknown }
    | undefined
  if (typeof entry?.Secret !== 'string' || entry.Secret === '') return undefined
  if (entry.Username === '<token>') return { identitytoken: entry.Secret }
  return { username: String(entry.Username ?? ''), password: entry.Secret }
}

export const listHelperRegistries = async (name: string): Promise<string[]> =>
  Object.keys(((await runHelper(name, 'list', '')) as object | undefined) ?? {})
