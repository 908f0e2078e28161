import { existsSync } from 'node:fs'
import { contextName } from '../../drivers/docker/endpoint/resolve.ts'
import { shellQuote } from '../../lib/strings.ts'
import type { ConnectContext } from '../context.ts'
import { selectionPath } from './config-files.ts'

/** How printed advice begins, so that it acts where this command did: `serfnode -c shop`. */
export const commandPrefix = ({ engine }: Pick<ConnectContext, 'engine'>): string => {
  const { host, context } = engine.advised ?? engine
  if (host !== undefined) return `serfnode -H ${shellQuote(host)}`
  return context === undefined ? 'serfnode' : `serfnode -c ${shellQuote(context)}`
}

/** A command that bypasses the selected cluster, as by DOCKER_HOST, names its engine in advice all the same. */
export const withAdvisedTarget = async (
  engine: ConnectContext['engine'],
  env: NodeJS.ProcessEnv,
): Promise<ConnectContext['engine']> => {
  if (engine.cluster || engine.host || engine.context || !existsSync(selectionPath(env)))
    return engine
  const host = env['DOCKER_HOST']
  return { ...engine, advised: host ? { host } : { context: await contextName({}, env) } }
}
