import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../../lib/files.ts'
import { DockerError } from '../errors.ts'
import { parseEngineAddress } from './address.ts'
import { type EngineListing, findTlsFiles, type NamedEngine, readEngines } from './contexts.ts'

const TLS_PORT = 2376
const MACHINE_NAME = /^[a-zA-Z0-9][\w.-]*$/

/**
 * Reads a machine that the retired `docker-machine` created; undefined if it does not exist. Its
 * certificates are next to its config.json.
 */
export const readMachine = async (
  store: string,
  name: string,
): Promise<NamedEngine | undefined> => {
  if (!MACHINE_NAME.test(name)) return undefined
  const folder = join(store, 'machines', name)
  const file = join(folder, 'config.json')
  const text = await readFileIfExists(file)
  if (text === undefined) return undefined
  try {
    const { Driver, DriverName } = JSON.parse(text)
    const { IPAddress, URL: url } = Driver
    if (!IPAddress && !url) throw new Error('it has no address: the machine never came up')
    const address = parseEngineAddress(url || `tcp://${IPAddress}:${TLS_PORT}`)
    const tls = findTlsFiles(folder, true)
    return {
      name,
      address: address.type === 'tcp' && tls.ca ? { ...address, tls } : address,
      ...(typeof DriverName === 'string' && { description: `docker-machine, ${DriverName}` }),
    }
  } catch (cause) {
    throw new DockerError('bad-address', `read the machine in ${file}`, { cause })
  }
}

/** All machines, sorted by name. */
export const listMachines = async (store: string): Promise<EngineListing> => {
  const names = await readdir(join(store, 'machines')).catch((): string[] => [])
  return readEngines(names, (name) => readMachine(store, name))
}
