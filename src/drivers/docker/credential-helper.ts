import { spawn } from 'node:child_process'
import type { RegistryCredentials } from './credentials.ts'
import { DockerError } from './errors.ts'

const HELPER_MS = 30_000
/** What a helper says of a registry that it has no login for. */
const NONE = /credentials not found|no credentials|not logged in/i

/**
 * Asks a credential helper of Docker's client, the program `docker-credential-NAME`: `get` for the login of
 * a registry, `list` for all registries that it knows. Its answers are never part of an error.
 */
const ask = (name: string, verb: 'get' | 'list', input: string): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const program = `docker-credential-${name}`
    const fail = (why: string, cause?: unknown) => {
      const hint = `docker login needs the same program; try: echo REGISTRY | ${program} get`
      reject(new DockerError('denied', `ask ${program}: ${why}`, { cause, facts: { hint } }))
    }
    const child = spawn(program, [verb], {
      stdio: ['pipe', 'pipe', 'pipe'],
      signal: AbortSignal.timeout(HELPER_MS),
    })
    const said = { stdout: '', stderr: '' }
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        said[stream] += text
      })
    }
    child.stdin.on('error', () => {
      // It ended without reading; its exit code says how.
    })
    child.on('error', (error: NodeJS.ErrnoException) => {
      const isLate = error.name === 'AbortError'
      if (isLate) fail(`no answer within ${HELPER_MS / 1000} s`)
      else
        fail(
          error.code === 'ENOENT' ? 'this program is not installed here' : 'it cannot run',
          error,
        )
    })
    child.on('close', (code) => {
      if (code !== 0) {
        if (NONE.test(said.stdout + said.stderr)) resolve(undefined)
        else fail(`it exited with code ${code}`)
        return
      }
      try {
        resolve(JSON.parse(said.stdout))
      } catch {
        fail('its answer is not JSON')
      }
    })
    child.stdin.end(input)
  })

export const getHelperCredentials = async (
  name: string,
  registry: string,
): Promise<RegistryCredentials | undefined> => {
  const found = (await ask(name, 'get', registry)) as
    | { Username?: unknown; Secret?: unknown }
    | undefined
  if (typeof found?.Secret !== 'string' || found.Secret === '') return undefined
  if (found.Username === '<token>') return { identitytoken: found.Secret }
  return { username: String(found.Username ?? ''), password: found.Secret }
}

export const listHelperRegistries = async (name: string): Promise<string[]> =>
  Object.keys(((await ask(name, 'list', '')) as object | undefined) ?? {})
