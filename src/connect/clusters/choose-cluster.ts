// Whether a command goes to a remembered cluster. That never depends on whether an engine answers.
import { existsSync } from 'node:fs'
import { type EngineChoice, listEngines } from '../../drivers/docker/endpoint/resolve.ts'
import { CommandError } from '../../lib/command-error.ts'
import { isClusterName } from '../../spec/compose/cluster-name.ts'
import type { ConnectContext } from '../context.ts'
import { clusterPath, selectionPath } from './config-files.ts'

type ChoiceContext = Pick<ConnectContext, 'env'>

/** The variable that chooses an engine, and so overrides a selected cluster. */
export const findEngineVariable = (env: NodeJS.ProcessEnv): string | undefined =>
  ['DOCKER_HOST', 'DOCKER_CONTEXT'].find((name) => env[name])

/** The cluster's name; undefined for an engine. Throws CommandError if that is unclear. */
export const chooseCluster = async (
  engine: EngineChoice,
  context: ChoiceContext,
): Promise<string | undefined> => {
  const { env } = context
  const { host, context: name } = engine
  if (Object.keys(engine).every((flag) => flag === 'config')) return findSelected(context)
  if (host !== undefined || name === undefined) return undefined
  if (!isClusterName(name) || !existsSync(clusterPath(name, env))) return undefined
  if (!(await listEngines(env)).found.some((each) => each.name === name)) return name
  throw new CommandError('usage', `${name} is both a Docker context and a remembered cluster`, {
    hint: `forget one of them: docker context rm ${name}, or: serfnode context rm ${name}`,
  })
}

const findSelected = async ({ env }: ChoiceContext): Promise<string | undefined> => {
  if (findEngineVariable(env) || !existsSync(selectionPath(env))) return undefined
  const { readDockerContext, readSelection } = await import('./cluster-store.ts')
  const [selection, current] = await Promise.all([readSelection(env), readDockerContext(env)])
  if (!selection || selection.dockerContext === current) return selection?.cluster
  // The user may have changed it, or Docker Desktop when it started or stopped.
  const { cluster } = selection
  throw new CommandError(
    'usage',
    `Docker's context has changed to ${current} since you selected the cluster ${cluster}`,
    {
      hint: `to go on with the cluster: serfnode context use ${cluster}\nto follow Docker: serfnode context use default`,
    },
  )
}
