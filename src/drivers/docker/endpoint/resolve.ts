import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { DockerError } from '../errors.ts'
import { type EngineAddress, parseEngineAddress } from './address.ts'
import {
  currentContext,
  type EngineListing,
  findTlsFiles,
  listContexts,
  type NamedEngine,
  readContext,
} from './contexts.ts'
import { listMachines, readMachine } from './machines.ts'

/** What a command line says of the engine; nothing of it means: see the environment. */
export type EngineChoice = { host?: string; context?: string }

/** The context that is no entry of the store, but what the environment says. */
export const DEFAULT_CONTEXT = 'default'
const TLS_BY_DEFAULT = 'tcp://localhost:2376'

/** Where Docker's client and docker-machine keep what they know. */
export const getConfigFolders = (env: NodeJS.ProcessEnv): { config: string; machines: string } => {
  const usual = join(env['HOME'] || homedir(), '.docker')
  return {
    config: env['DOCKER_CONFIG'] || usual,
    machines: env['MACHINE_STORAGE_PATH'] || join(usual, 'machine'),
  }
}

/** Which context holds, by the rules of Docker's client: flags, then variables, then its own file. */
export const contextName = async (
  { host, context }: EngineChoice,
  env: NodeJS.ProcessEnv,
): Promise<string> => {
  if (host !== undefined && context !== undefined) {
    throw new DockerError('bad-address', '--host and --context both name an engine: give one')
  }
  if (context !== undefined) return context
  if (host !== undefined || env['DOCKER_HOST']) return DEFAULT_CONTEXT
  return (
    env['DOCKER_CONTEXT'] || (await currentContext(getConfigFolders(env).config)) || DEFAULT_CONTEXT
  )
}

/** The address that a flag or variable names, with the certificates that the environment adds. */
const addressOf = (host: string | undefined, env: NodeJS.ProcessEnv): EngineAddress | undefined => {
  const isTls = Boolean(env['DOCKER_TLS_VERIFY'] || env['DOCKER_TLS'])
  const text = host || env['DOCKER_HOST'] || (isTls ? TLS_BY_DEFAULT : undefined)
  if (text === undefined) return undefined
  const address = parseEngineAddress(text)
  if (address.type !== 'tcp' || !isTls) return address
  const folder = env['DOCKER_CERT_PATH'] || getConfigFolders(env).config
  const tls = findTlsFiles(folder, Boolean(env['DOCKER_TLS_VERIFY']))
  if (tls.ca) return { ...address, tls }
  throw new DockerError('bad-address', `${text} by TLS: there is no ${join(folder, 'ca.pem')}`, {
    facts: { hint: 'DOCKER_CERT_PATH names the folder of ca.pem, cert.pem and key.pem' },
  })
}

/**
 * The engine that is meant; `usual` is where it is when nobody says anything. Throws `bad-address`.
 */
export const resolveEngine = async (
  choice: EngineChoice,
  env: NodeJS.ProcessEnv,
  usual: () => string,
): Promise<NamedEngine> => {
  const name = await contextName(choice, env)
  if (name === DEFAULT_CONTEXT) {
    // Whoever asks for the default context by name still gets what DOCKER_HOST says.
    return { name, address: addressOf(choice.host, env) ?? { type: 'unix', path: usual() } }
  }
  const { config, machines } = getConfigFolders(env)
  const found = (await readContext(config, name)) ?? (await readMachine(machines, name))
  if (found) return found
  const where = existsSync(config) ? config : `${config}, which is not there`
  throw new DockerError('bad-address', `there is no context ${name} in ${where}`, {
    facts: {
      hint: 'serfnode context ls lists them; docker context create NAME --docker host=ssh://USER@HOST',
    },
  })
}

/** All engines with a name: Docker's contexts, then old machines that no context hides. */
export const listEngines = async (env: NodeJS.ProcessEnv): Promise<EngineListing> => {
  const { config, machines } = getConfigFolders(env)
  const [ours, old] = await Promise.all([listContexts(config), listMachines(machines)])
  const isHidden = (name: string) => ours.found.some((one) => one.name === name)
  return {
    found: [...ours.found, ...old.found.filter(({ name }) => !isHidden(name))],
    problems: [...ours.problems, ...old.problems],
  }
}
