import { existsSync, lstatSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { findEngineVariable } from '../../connect/clusters/choose-cluster.ts'
import { readSelection, selectCluster } from '../../connect/clusters/cluster-store.ts'
import { selectionPath } from '../../connect/clusters/config-files.ts'
import type { ConnectContext } from '../../connect/context.ts'
import { defaultSocketPath } from '../../connect/engine/default-socket.ts'
import { getConfigFolders, listEngines } from '../../drivers/docker/endpoint/resolve.ts'

const ENGINE_PROGRAMS = ['dockerd', 'podman', 'colima', 'orb', 'rdctl']

/** An engine that is stopped counts too: it leaves a dangling link, a context, a folder or its program. */
export const hasOwnEngine = async (
  env: NodeJS.ProcessEnv,
  socket = defaultSocketPath(env),
): Promise<boolean> => {
  const { found, problems } = await listEngines(env)
  const programs = (env['PATH']?.split(delimiter) ?? []).flatMap((folder) =>
    ENGINE_PROGRAMS.map((name) => join(folder, name)),
  )
  return (
    found.length + problems.length > 0 ||
    lstatSync(socket, { throwIfNoEntry: false }) !== undefined ||
    [join(getConfigFolders(env).config, 'desktop'), ...programs].some(existsSync)
  )
}

/**
 * Selects a cluster that was just remembered, if commands have no other target on this machine, and
 * says how to use it. Resolves to the beginning of such a command: `serfnode` or `serfnode -c NAME`.
 */
export const offerSelection = async (
  name: string,
  { env, err }: Pick<ConnectContext, 'env' | 'err'>,
  hasEngine = hasOwnEngine,
): Promise<string> => {
  const isOverridden = findEngineVariable(env) !== undefined
  if (!isOverridden && !existsSync(selectionPath(env)) && !(await hasEngine(env)))
    await selectCluster(name, env)
  // A damaged selection is reported by the commands that need it.
  const selection = await readSelection(env).catch(() => undefined)
  if (!isOverridden && selection?.cluster === name) {
    err.line(`commands on this machine now go to the cluster ${name}`)
    return 'serfnode'
  }
  err.line(
    `use it for one command with: serfnode -c ${name} ps, or for all: serfnode context use ${name}`,
  )
  return `serfnode -c ${name}`
}
