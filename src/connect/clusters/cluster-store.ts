// The clusters that this machine remembers, one file for each, and which of them is selected.
import { existsSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import * as v from 'valibot'
import { currentContext } from '../../drivers/docker/endpoint/contexts.ts'
import { DEFAULT_CONTEXT, getConfigFolders } from '../../drivers/docker/endpoint/resolve.ts'
import { CommandError } from '../../lib/command-error.ts'
import { isClusterName } from '../../spec/compose/cluster-name.ts'
import { clusterPath, clustersFolder, saveConfigFile, selectionPath } from './config-files.ts'
import { parseLogin } from './ssh-logins.ts'

const LoginSchema = v.pipe(
  v.string(),
  v.check((text) => parseLogin(text) !== undefined),
)

const NameSchema = v.pipe(v.string(), v.check(isClusterName))

const RememberedHostSchema = v.object({
  id: v.string(),
  name: v.string(),
  login: LoginSchema,
  /** The cluster's record when `login` was chosen. A new record replaces even a typed login. */
  recorded: v.optional(LoginSchema),
  /** The user gave `login` on this machine, so it may be an alias of ~/.ssh/config. */
  isTyped: v.optional(v.boolean()),
  /** The path of a private key. */
  key: v.optional(v.string()),
})

const RememberedClusterSchema = v.object({
  name: NameSchema,
  id: v.string(),
  /** In the order of attempts: the host that answered last is the first. */
  hosts: v.pipe(v.array(RememberedHostSchema), v.minLength(1)),
  /** This machine's account on the hosts, if it is not the recorded one. */
  user: v.optional(v.string()),
})

const SelectionSchema = v.object({
  cluster: NameSchema,
  /** Docker's current context at that time. After a change, the user has to choose again. */
  dockerContext: v.string(),
})

export type RememberedHost = v.InferOutput<typeof RememberedHostSchema>
export type RememberedCluster = v.InferOutput<typeof RememberedClusterSchema>
export type ClusterSelection = v.InferOutput<typeof SelectionSchema>

const readConfigFile = async <T>(
  path: string,
  schema: v.GenericSchema<unknown, T>,
  hint: string,
): Promise<T | undefined> => {
  if (!existsSync(path)) return undefined
  try {
    return v.parse(schema, JSON.parse(await readFile(path, 'utf8')))
  } catch (cause) {
    throw new CommandError('configuration', `read ${path}`, { cause, hint })
  }
}

/** Throws CommandError `configuration` if its file is damaged. */
export const readCluster = async (
  name: string,
  env: NodeJS.ProcessEnv,
): Promise<RememberedCluster | undefined> => {
  if (!isClusterName(name)) return undefined
  const schema = v.object({ ...RememberedClusterSchema.entries, name: v.literal(name) })
  const hint = 'write it anew from any host of the cluster: serfnode context add USER@HOST'
  return readConfigFile(clusterPath(name, env), schema, hint)
}

export const saveCluster = (cluster: RememberedCluster, env: NodeJS.ProcessEnv): Promise<void> =>
  saveConfigFile(clusterPath(cluster.name, env), cluster)

export const listClusterNames = async (env: NodeJS.ProcessEnv): Promise<string[]> =>
  (await readdir(clustersFolder(env)).catch((): string[] => []))
    .flatMap((file) => /^(.+)\.json$/.exec(file)?.[1] ?? [])
    .filter(isClusterName)
    .sort()

export const readSelection = (env: NodeJS.ProcessEnv): Promise<ClusterSelection | undefined> =>
  readConfigFile(
    selectionPath(env),
    SelectionSchema,
    'select again: serfnode context use NAME, or: serfnode context use default',
  )

export const readDockerContext = async (env: NodeJS.ProcessEnv): Promise<string> =>
  (await currentContext(getConfigFolders(env).config)) ?? DEFAULT_CONTEXT

/** Makes it the target of commands that name no engine. */
export const selectCluster = async (cluster: string, env: NodeJS.ProcessEnv): Promise<void> =>
  saveConfigFile(selectionPath(env), { cluster, dockerContext: await readDockerContext(env) })

export const clearSelection = (env: NodeJS.ProcessEnv): Promise<void> =>
  rm(selectionPath(env), { force: true })

/** Also ends its selection. Resolves to whether this machine knew it. */
export const forgetCluster = async (name: string, env: NodeJS.ProcessEnv): Promise<boolean> => {
  if (!(await listClusterNames(env)).includes(name)) return false
  // A damaged selection is reported by the commands that need it.
  const selection = await readSelection(env).catch(() => undefined)
  if (selection?.cluster === name) await clearSelection(env)
  await rm(clusterPath(name, env))
  return true
}

export const unknownClusterError = (name: string): CommandError =>
  new CommandError('not-found', `this machine remembers no cluster ${name}`, {
    hint: 'list them with: serfnode context ls; connect to one with: serfnode context add USER@HOST',
  })

export const requireCluster = async (
  name: string,
  env: NodeJS.ProcessEnv,
): Promise<RememberedCluster> => {
  const cluster = await readCluster(name, env)
  if (!cluster) throw unknownClusterError(name)
  return cluster
}

/** How a command reaches this very host, for advice. */
export const describeLogin = ({ login = 'USER@ADDRESS', key }: Partial<RememberedHost> = {}) =>
  `-H ssh://${login}${key ? `, with the key ${key} in your ssh agent` : ''}`
