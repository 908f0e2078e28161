import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../../lib/files.ts'
import { DockerError } from '../errors.ts'
import { type EngineAddress, parseEngineAddress, type TlsFiles } from './address.ts'

/** An engine from the store of `docker context`, or from docker-machine. */
export type NamedEngine = { name: string; address: EngineAddress; description?: string }

const contextDirectory = (name: string): string => createHash('sha256').update(name).digest('hex')

/** The TLS files that exist in `folder`. */
export const findTlsFiles = (folder: string, verify: boolean): TlsFiles => {
  const ifExists = (name: string) => {
    const file = join(folder, `${name}.pem`)
    return existsSync(file) ? { [name]: file } : {}
  }
  return { ...ifExists('ca'), ...ifExists('cert'), ...ifExists('key'), verify }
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

/** Reads the context `name` from the Docker config directory; undefined if it does not exist. */
export const readContext = (config: string, name: string): Promise<NamedEngine | undefined> =>
  readMeta(config, contextDirectory(name))

/** The engines that could be read, and the errors of the others. */
export type EngineListing = { found: NamedEngine[]; problems: unknown[] }

/** Reads each engine separately, so that a damaged entry does not hide the others. */
export const readEngines = async (
  names: readonly string[],
  read: (name: string) => Promise<NamedEngine | undefined>,
): Promise<EngineListing> => {
  const results = await Promise.allSettled(names.map(read))
  return {
    found: results
      .flatMap((result) => (result.status === 'fulfilled' && result.value ? [result.value] : []))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    problems: results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : [])),
  }
}

/** All contexts, sorted by name. */
export const listContexts = async (config: string): Promise<EngineListing> => {
  const hashes = await readdir(join(config, 'contexts/meta')).catch((): string[] => [])
  return readEngines(hashes, (hash) => readMeta(config, hash))
}

/** The context selected with `docker context use`. */
export const currentContext = async (config: string): Promise<string | undefined> => {
  const file = join(config, 'config.json')
  try {
    const { currentContext: name } = JSON.parse((await readFileIfExists(file)) || '{}')
    return typeof name === 'string' && name !== '' ? name : undefined
  } catch (cause) {
    throw new DockerError('bad-address', `read ${file}`, { cause })
  }
}
