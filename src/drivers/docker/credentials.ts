import { readFileIfExists } from '../../lib/files.ts'
import { getHelperCredentials, listHelperRegistries } from './credential-helper.ts'
import { DockerError } from './errors.ts'

/** The logins that `docker login` has kept; what a registry does not ask for is never sent there. */
export type CredentialStore = {
  /** For the registry of an image. */
  forImage(ref: string): Promise<RegistryCredentials | undefined>
  /** For each registry, as a build needs them. */
  all(): Promise<Record<string, RegistryCredentials>>
}

/** Under this name Docker's client keeps the login of Docker Hub. */
const HUB = 'https://index.docker.io/v1/'

type Entry = {
  auth?: string
  username?: string
  password?: string
  identitytoken?: string
}
type ConfigFile = {
  auths?: Record<string, Entry>
  credsStore?: string
  credHelpers?: Record<string, string>
}

/** The registry of an image's name, as Docker's client calls it. */
export const registryName = (ref: string): string => {
  const [first = '', ...rest] = ref.split('/')
  const isRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost')
  return !isRegistry || /^(index\.)?docker\.io$/.test(first) ? HUB : first
}

/** Older clients wrote `https://HOST/v2/` where today's write `HOST`. */
const hostIn = (name: string): string => name.replace(/^https?:\/\//, '').replace(/\/.*$/, '')

const loginIn = ({ auth = '', username = '', password = '', identitytoken }: Entry) => {
  if (identitytoken) return { identitytoken }
  const text = Buffer.from(auth, 'base64').toString().replace(/\0+$/, '')
  const colon = text.indexOf(':')
  const login =
    colon > 0
      ? { username: text.slice(0, colon), password: text.slice(colon + 1) }
      : { username, password }
  return login.password === '' ? undefined : login
}

const parse = (file: string, text: string): ConfigFile => {
  try {
    return JSON.parse(text.replace(/^\uFEFF/, '')) ?? {}
  } catch {
    // The parser would quote the text, and so a login.
    throw new DockerError('denied', `read the logins in ${file}: it is not valid JSON`)
  }
}

/**
 * The logins in the first of `files` that is there, a config.json of Docker's client. It is read anew for each
 * question: somebody may log in meanwhile. A registry has a credential helper of its own, or that of all, or
 * an entry in the file.
 */
export const createCredentialStore = (files: readonly string[]): CredentialStore => {
  const read = async (): Promise<ConfigFile> => {
    for (const file of files) {
      const text = await readFileIfExists(file)
      if (text !== undefined) return parse(file, text)
    }
    return {}
  }
  const loginTo = async (
    config: ConfigFile,
    registry: string,
  ): Promise<RegistryCredentials | undefined> => {
    const { auths = {}, credsStore, credHelpers = {} } = config
    const helper = credHelpers[registry === HUB ? 'docker.io' : registry] ?? credHelpers[registry]
    if (helper || credsStore) return getHelperCredentials(helper || credsStore || '', registry)
    const entry =
      auths[registry] ??
      Object.entries(auths).find(([name]) => hostIn(name) === hostIn(registry))?.[1]
    return entry && loginIn(entry)
  }
  return {
    forImage: async (ref) => loginTo(await read(), registryName(ref)),
    all: async () => {
      const config = await read()
      const { auths = {}, credsStore, credHelpers = {} } = config
      // A helper that fails may be that of a registry which this build does not need.
      const none = () => undefined
      const kept = (credsStore && (await listHelperRegistries(credsStore).catch(none))) || []
      const names = new Set([...Object.keys(auths), ...Object.keys(credHelpers), ...kept])
      const found = await Promise.all(
        [...names].map(async (name) => [name, await loginTo(config, name).catch(none)] as const),
      )
      return Object.fromEntries(found.flatMap(([name, login]) => (login ? [[name, login]] : [])))
    },
  }
}

/** A header of the engine, which reads it as base64 for addresses, with its padding. */
export const encodeAuthHeader = (value: unknown): string =>
  Buffer.from(JSON.stringify(value)).toString('base64').replaceAll('+', '-').replaceAll('/', '_')

/** How a registry knows who asks. */
export type RegistryCredentials = { username: string; password: string } | { identitytoken: string }
