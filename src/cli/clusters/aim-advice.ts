// Advice is written as `serfnode down`, also by nodes. On a machine that remembers clusters, that line may
// go to another cluster than the command that printed it, so it gets the flag that chooses the same one.
import { existsSync } from 'node:fs'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { clustersFolder, selectionPath } from '../../connect/clusters/config-files.ts'
import type { ConnectContext } from '../../connect/context.ts'
import { contextName } from '../../drivers/docker/endpoint/resolve.ts'
import { restyle, type Screen } from '../../lib/terminal/screen.ts'

export type AimAdvice = (text: string) => string

/** The commands that have the same effect through any host. */
const CLUSTER_COMMAND =
  /(?<![\w/-])serfnode(?= (up|upgrade|down|start|stop|restart|scale|rollback|history|promote|move|volume|rebalance|ps|logs|explain|doctor|what-if|jobs|alerts|compose|keys replace-secret|host (add(?! --new)|address|ls|rm|drain|undrain|label|set))\b)/g
const UPGRADE_COMMAND = /(?<=with:? )serfnode(?= upgrade\b)/g
const ON_ANOTHER_MACHINE = /\brun (there|on [^:;]+): $/
/** `-H` may name the very host that is lost by then. */
const AFTER_A_LOSS = /\bafter a loss run: $/

export const createAimAdvice = async ({
  engine,
  env,
}: Pick<ConnectContext, 'engine' | 'env'>): Promise<AimAdvice> => {
  const bypassesSelection =
    !engine.cluster && !engine.host && !engine.context && existsSync(selectionPath(env))
  const prefix = commandPrefix({ engine: bypassesSelection ? await toFlags(env) : engine })
  const commands = existsSync(clustersFolder(env)) ? CLUSTER_COMMAND : UPGRADE_COMMAND
  const exceptions = engine.cluster ? [ON_ANOTHER_MACHINE] : [ON_ANOTHER_MACHINE, AFTER_A_LOSS]
  return (text) =>
    text.replace(commands, (word, ...rest) =>
      exceptions.some((pattern) => pattern.test(text.slice(0, rest.at(-2)))) ? word : prefix,
    )
}

const toFlags = async (env: NodeJS.ProcessEnv): Promise<ConnectContext['engine']> =>
  env['DOCKER_HOST'] ? { host: env['DOCKER_HOST'] } : { context: await contextName({}, env) }

export const withAimedAdvice = (screen: Screen, aim: AimAdvice): Screen =>
  Object.assign(restyle(screen, {}), {
    // A row that is redrawn in place has been cut to the terminal's width.
    write: (text: string) => screen.write(REDRAW.test(text) ? text : aim(text)),
    line: (text = '') => screen.line(aim(text)),
  })

const REDRAW = /\r|\[\d*[AHJK]/
