import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../../lib/files.ts'
import { DockerError } from '../errors.ts'
import { type EngineAddress, parseEngineAddress, type TlsFiles } from './address.ts'

/** An engine with a name, in the store that `docker context` keeps. */
export type NamedEngine = { name: string; address: EngineAddress; description?: string }

const hashOf = (name: string): string => createHash('sha256').update(name).digest('hex')

/** The certificates in `folder`; those that are not there are left out. */
export const findTlsFiles = (folder: string, verify: boolean): TlsFiles => {
  const path = (name: string) => {
    const file = join(folder, `${name}.pem`)
    return existsSync(file) ? { [name]: file } : {}
  }
  return { ...path('ca'), ...path('cert'), ...path('key'), verify }
}

const parseMeta = (text: string, tlsFolder: string): NamedEngine => {
  const { Name, Metadata, Endpoints } = JSON.parse(text)
  const { Host, SkipTLSVerify } = Endpoints.docker
  const address = parseEngineAddress(String(Host || 'unix://'))
  const tls = findTlsFiles(tlsFolder, SkipTLSVerify !== true)
  const isTls = address.type === 'tcp' && (!tls.verify || tls.ca || tls.cert)
  const description = Metadata?.Description
  return {
    name: String(Name),
    address: isTls ? { ...address, tls } : address,
    ...(typeof description === 'string' && description !== '' && { description }),
  }
}

const readMeta = async (config: string, hash: string): Promise<NamedEngine | undefined> => {
  const file = join(config, 'contexts/meta', hash, 'meta.json')
  const text = await readFileIfExists(file)
  if (text === undefined) return undefined
  try {
    return parseMeta(text, join(config, 'contexts/tls', hash, 'docker'))
  } catch (cause) {
    throw new DockerError('bad-address', `read the context in ${file}`, { cause })
  }
}

/** The context `name` of the store below Docker's folder `config`; undefined when there is none. */
export const readContext = (config: string, name: string): Promise<NamedEngine | undefined> =>
  readMeta(config, hashOf(name))

/** What could be read, and why the rest could not. */
export type EngineListing = { found: NamedEngine[]; problems: unknown[] }

/** One that is damaged must not hide the others. */
export const readEngines = async (
  names: readonly string[],
  read: (name: string) => Promise<NamedEngine | undefined>,
): Promise<EngineListing> => {
  const all = await Promise.allSettled(names.map(read))
  return {
    found: all
      .flatMap((one) => (one.status === 'fulfilled' && one.value ? [one.value] : []))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    problems: all.flatMap((one) => (one.status === 'rejected' ? [one.reason] : [])),
  }
}

/** All contexts by name. */
export const listContexts = async (config: string): Promise<EngineListing> => {
  const hashes = await readdir(join(config, 'contexts/meta')).catch((): string[] => [])
  return readEngines(hashes, (hash) => readMeta(config, hash))
}

/** What `docker context use` has chosen. */
export const currentContext = async (config: string): Promise<string | undefined> => {
  const file = join(config, 'config.json')
  try {
    const { currentContext: name } = JSON.parse((await readFileIfExists(file)) || '{}')
    return typeof name === 'string' && name !== '' ? name : undefined
  } catch (cause) {
    throw new DockerError('bad-address', `read ${file}`, { cause })
  }
}
