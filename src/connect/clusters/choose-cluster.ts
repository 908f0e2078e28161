// Whether a command goes to a remembered cluster. That never depends on whether an engine answers.
import { existsSync } from 'node:fs'
import { type EngineChoice, listEngines } from '../../drivers/docker/endpoint/resolve.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { isClusterName } from '../../spec/compose/cluster-name.ts'
import type { ConnectContext } from '../context.ts'
import { clusterPath, selectionPath } from './config-files.ts'

type ChoiceContext = Pick<ConnectContext, 'env' | 'err'>

/** The variable that chooses an engine, and so overrides a selected cluster. */
export const findEngineVariable = (env: NodeJS.ProcessEnv): string | undefined =>
  ['DOCKER_HOST', 'DOCKER_CONTEXT'].find((name) => env[name])

/** The cluster's name; undefined for an engine. Throws CommandError if the selection is damaged. */
export const chooseCluster = async (
  engine: EngineChoice,
  context: ChoiceContext,
): Promise<string | undefined> => {
  const { env } = context
  const { host, context: name } = engine
  if (Object.keys(engine).length === 0) return findSelected(context)
  if (host !== undefined || name === undefined) return undefined
  if (!isClusterName(name) || !existsSync(clusterPath(name, env))) return undefined
  return (await listEngines(env)).found.some((each) => each.name === name) ? undefined : name
}

const findSelected = async ({ env, err }: ChoiceContext): Promise<string | undefined> => {
  if (findEngineVariable(env) || !existsSync(selectionPath(env))) return undefined
  const { clearSelection, readDockerContext, readSelection } = await import('./cluster-store.ts')
  const [selection, current] = await Promise.all([readSelection(env), readDockerContext(env)])
  if (!selection || selection.dockerContext === current) return selection?.cluster
  // For good: Docker Desktop changes the context back when it stops. A read-only HOME warns again.
  await clearSelection(env).catch(() => {})
  const { cluster } = selection
  warn(
    err,
    `Docker's context has changed, so the cluster ${cluster} is no longer selected; to return to it: serfnode context use ${cluster}`,
  )
  return undefined
}
