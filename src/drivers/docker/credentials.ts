import { spawn } from 'node:child_process'
import { readFileIfExists } from '../../lib/files.ts'
import { tryParseJson } from '../../lib/json-schemas.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { DockerError } from './errors.ts'

export type { RegistryCredentials }

/** The credentials that `docker login` has saved. A registry only ever receives its own. */
export type CredentialStore = {
  /** The credentials for the registry of an image. */
  forImage(ref: string): Promise<RegistryCredentials | undefined>
  /** The credentials of all registries, which a build needs. */
  all(): Promise<Record<string, RegistryCredentials>>
}

/** The key under which the Docker CLI stores the credentials of Docker Hub. */
const DOCKER_HUB = 'https://index.docker.io/v1/'

type AuthEntry = {
  auth?: string
  username?: string
  password?: string
  identitytoken?: string
}
type DockerConfigFile = {
  auths?: Record<string, AuthEntry>
  credsStore?: string
  credHelpers?: Record<string, string>
}

type RegistryCredentials = { username: string; password: string } | { identitytoken: string }

const HELPER_TIMEOUT_MS = 30_000
/** What helpers print for a registry that they have no credentials for. */
const NO_CREDENTIALS = /credentials not found|no credentials|not logged in/i

/** The registry of an image reference, as the Docker CLI names it. */
export const registryName = (ref: string): string => {
  const [first = '', ...rest] = ref.split('/')
  const isRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost')
  return !isRegistry || /^(index\.)?docker\.io$/.test(first) ? DOCKER_HUB : first
}

/** Older clients wrote `https://HOST/v2/` where current ones write `HOST`. */
const registryHost = (name: string): string => name.replace(/^https?:\/\//, '').replace(/\/.*$/, '')

const decodeAuthEntry = ({ auth = '', username = '', password = '', identitytoken }: AuthEntry) => {
  if (identitytoken) return { identitytoken }
  const text = Buffer.from(auth, 'base64').toString().replace(/\0+$/, '')
  const colon = text.indexOf(':')
  const credentials =
    colon > 0
      ? { username: text.slice(0, colon), password: text.slice(colon + 1) }
      : { username, password }
  return credentials.password === '' ? undefined : credentials
}

const parseConfig = (file: string, text: string): DockerConfigFile => {
  try {
    return JSON.parse(text.replace(/^\uFEFF/, '')) ?? {}
  } catch {
    // The parser's message would quote the file, and with it a password.
    throw new DockerError('denied', `read the logins in ${file}: it is not valid JSON`)
  }
}

/**
 * Reads credentials from the first of `files` that exists, a config.json of the Docker CLI. The file is
 * read on every call, since the user may log in meanwhile. A registry's own credential helper takes
 * precedence over the default helper, and that over an entry in the file.
 */
export const createCredentialStore = (files: readonly string[]): CredentialStore => {
  const readConfig = async (): Promise<DockerConfigFile> => {
    for (const file of files) {
      const text = await readFileIfExists(file)
      if (text !== undefined) return parseConfig(file, text)
    }
    return {}
  }
  const findCredentials = async (
    config: DockerConfigFile,
    registry: string,
  ): Promise<RegistryCredentials | undefined> => {
    const { auths = {}, credsStore, credHelpers = {} } = config
    const helper =
      credHelpers[registry === DOCKER_HUB ? 'docker.io' : registry] ?? credHelpers[registry]
    if (helper || credsStore) return getHelperCredentials(helper || credsStore || '', registry)
    const entry =
      auths[registry] ??
      Object.entries(auths).find(([name]) => registryHost(name) === registryHost(registry))?.[1]
    return entry && decodeAuthEntry(entry)
  }
  return {
    forImage: async (ref) => findCredentials(await readConfig(), registryName(ref)),
    all: async () => {
      const config = await readConfig()
      const { auths = {}, credsStore, credHelpers = {} } = config
      // A failing helper may belong to a registry that this build does not need.
      const ignoreError = () => undefined
      const helperRegistries =
        (credsStore && (await listHelperRegistries(credsStore).catch(ignoreError))) || []
      const names = new Set([
        ...Object.keys(auths),
        ...Object.keys(credHelpers),
        ...helperRegistries,
      ])
      const entries = await Promise.all(
        [...names].map(
          async (name) => [name, await findCredentials(config, name).catch(ignoreError)] as const,
        ),
      )
      return Object.fromEntries(
        entries.flatMap(([name, credentials]) => (credentials ? [[name, credentials]] : [])),
      )
    },
  }
}

/** The engine expects URL-safe base64 with padding. */
export const encodeAuthHeader = (value: unknown): string =>
  Buffer.from(JSON.stringify(value)).toString('base64').replaceAll('+', '-').replaceAll('/', '_')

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

const getHelperCredentials = async (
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

const listHelperRegistries = async (name: string): Promise<string[]> =>
  Object.keys(((await runHelper(name, 'list', '')) as object | undefined) ?? {})
