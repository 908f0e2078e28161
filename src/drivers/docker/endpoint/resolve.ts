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

/** The flags of the docker command with these names. For one that is absent, the environment decides. */
export type EngineChoice = {
  host?: string
  context?: string
  tls?: boolean
  tlsverify?: boolean
  tlscacert?: string
  tlscert?: string
  tlskey?: string
}

/** The context that is not in the store but comes from the environment. */
export const DEFAULT_CONTEXT = 'default'
const DEFAULT_TLS_ADDRESS = 'tcp://localhost:2376'

/** The configuration directories of the Docker CLI and docker-machine. */
export const getConfigFolders = (env: NodeJS.ProcessEnv): { config: string; machines: string } => {
  const dockerHome = join(env['HOME'] || homedir(), '.docker')
  return {
    config: env['DOCKER_CONFIG'] || dockerHome,
    machines: env['MACHINE_STORAGE_PATH'] || join(dockerHome, 'machine'),
  }
}

/** The active context, by the rules of the Docker CLI: flags, then variables, then its config file. */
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

/** The address from a flag or `DOCKER_HOST`, with the TLS files that flags or variables name. */
const resolveAddress = (
  { host, tlsverify, tlscacert: ca, tlscert: cert, tlskey: key, ...choice }: EngineChoice,
  env: NodeJS.ProcessEnv,
): EngineAddress | undefined => {
  const verify = tlsverify ?? Boolean(env['DOCKER_TLS_VERIFY'])
  // Even `--tlsverify=false` turns TLS on.
  const isTls = verify || tlsverify === false || (choice.tls ?? Boolean(env['DOCKER_TLS']))
  const text = host || env['DOCKER_HOST'] || (isTls ? DEFAULT_TLS_ADDRESS : undefined)
  if (text === undefined) return undefined
  const address = parseEngineAddress(text)
  if (address.type !== 'tcp' || !isTls) return address
  const folder = env['DOCKER_CERT_PATH'] || getConfigFolders(env).config
  const tls = {
    ...findTlsFiles(folder, verify),
    ...(ca && { ca }),
    ...(cert && { cert }),
    ...(key && { key }),
  }
  if (tls.ca) return { ...address, tls }
  throw new DockerError('bad-address', `${text} with TLS: there is no ${join(folder, 'ca.pem')}`, {
    facts: { hint: 'DOCKER_CERT_PATH names the folder of ca.pem, cert.pem and key.pem' },
  })
}

/** Resolves the engine to use. `defaultSocket` applies if nothing names one. Throws `bad-address`. */
export const resolveEngine = async (
  choice: EngineChoice,
  env: NodeJS.ProcessEnv,
  defaultSocket: () => string,
): Promise<NamedEngine> => {
  const name = await contextName(choice, env)
  if (name === DEFAULT_CONTEXT) {
    // DOCKER_HOST applies even if the default context is requested by name.
    return {
      name,
      address: resolveAddress(choice, env) ?? { type: 'unix', path: defaultSocket() },
    }
  }
  const { config, machines } = getConfigFolders(env)
  const engine = (await readContext(config, name)) ?? (await readMachine(machines, name))
  if (engine) return engine
  const location = existsSync(config) ? config : `${config}, which does not exist`
  throw new DockerError('bad-address', `there is no context ${name} in ${location}`, {
    facts: {
      hint: 'serfnode context ls lists them; docker context create NAME --docker host=ssh://USER@HOST\nfor a cluster: serfnode context add USER@HOST',
    },
  })
}

/** All named engines: Docker's contexts, then docker-machine machines that no context shadows. */
export const listEngines = async (env: NodeJS.ProcessEnv): Promise<EngineListing> => {
  const { config, machines } = getConfigFolders(env)
  const [contexts, legacyMachines] = await Promise.all([
    listContexts(config),
    listMachines(machines),
  ])
  const isShadowed = (name: string) => contexts.found.some((context) => context.name === name)
  return {
    found: [...contexts.found, ...legacyMachines.found.filter(({ name }) => !isShadowed(name))],
    problems: [...contexts.problems, ...legacyMachines.problems],
  }
}
