import { existsSync } from 'node:fs'
import { contextName } from '../../drivers/docker/endpoint/resolve.ts'
import { shellQuote } from '../../lib/strings.ts'
import type { ConnectContext } from '../context.ts'
import { selectionPath } from './config-files.ts'

const PREFIX_VARIABLE = 'SERFNODE_COMMAND_PREFIX'

/** How printed advice begins, so that it acts where this command did: `serfnode -c shop`. */
export const commandPrefix = ({ engine }: Pick<ConnectContext, 'engine'>): string => {
  const { prefix, host, context } = engine
  if (prefix !== undefined) return prefix
  if (host !== undefined) return `serfnode -H ${shellQuote(host)}`
  return context === undefined ? 'serfnode' : `serfnode -c ${shellQuote(context)}`
}

/** For the environment of a command that is forwarded into a node. */
export const toPrefixVariable = (context: Pick<ConnectContext, 'engine'>): string =>
  `${PREFIX_VARIABLE}=${commandPrefix(context)}`

/**
 * Advice names the engine even though no flag did, if the command was forwarded into a node, or if it
 * has bypassed the selected cluster, as by DOCKER_HOST.
 */
export const withCommandPrefix = async (
  engine: ConnectContext['engine'],
  env: NodeJS.ProcessEnv,
): Promise<ConnectContext['engine']> => {
  if (engine.cluster || engine.host || engine.context) return engine
  if (env[PREFIX_VARIABLE]) return { ...engine, prefix: env[PREFIX_VARIABLE] }
  if (!existsSync(selectionPath(env))) return engine
  const host = env['DOCKER_HOST']
  const flags = host ? { host } : { context: await contextName({}, env) }
  return { ...engine, prefix: commandPrefix({ engine: flags }) }
}
