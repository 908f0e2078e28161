// The entry point for a node's configuration: merges the environment, serfnode.yml and the
// defaults, resolves the children and handlers, and reports all problems at once.

import { posix } from 'node:path'
import { isHostName } from '../../lib/host-name.ts'
import type { ResolveContext } from '../container/child-environment.ts'
import { resolveApiSettings } from '../settings/api-settings.ts'
import { readEnvironment } from '../settings/environment.ts'
import { isTokenLike } from '../settings/peers.ts'
import { type NodeValues, settingList } from '../settings/settings.ts'
import type { Environment, Settings } from '../types.ts'
import { createDiagnostics, type Diagnostics } from '../yaml/config-error.ts'
import { tryReadText } from '../yaml/read-file.ts'
import { quoteValue } from '../yaml/sanitize.ts'
import { report } from '../yaml/yaml-value.ts'
import { checkPorts, usesDnsPort } from './check-ports.ts'
import type { RawChildren } from './children.ts'
import { resolveHandlers } from './handlers.ts'
import { addNodeWideOptions, resolveChild } from './resolve-child.ts'
import { readSerfnodeYml } from './serfnode-yml.ts'
import { applyCompletionPolicies, checkNeeds, orderChildren } from './start-order.ts'

type LoadSettingsOptions = {
  /** The node's environment. If absent, no node is running and only the file is validated. */
  env?: Environment
  /** serfnode.yml, if there is one. */
  file?: { path: string; text: string }
  /** Reads an env_file or the token file. */
  readFile: (path: string) => Promise<string>
  /** Reads a config or secret, which may be binary. Defaults to `readFile`. */
  readBytes?: (path: string) => Promise<Buffer>
  /** Whether a handler file or Docker secret exists. If absent, neither is looked for. */
  isFile?: (path: string) => Promise<boolean>
}

export type LoadedSettings = { settings: Settings; warnings: string[] }

/**
 * Loads all settings of a node. The environment overrides serfnode.yml, which overrides the
 * defaults.
 * @throws ConfigError with every problem found, and no other error.
 */
export const loadSettings = async (options: LoadSettingsOptions): Promise<LoadedSettings> => {
  const { env, file, readFile, isFile } = options
  const diagnostics = createDiagnostics()
  const fromEnv = readEnvironment(env ?? {}, diagnostics)
  const fromFile = file === undefined ? undefined : readSerfnodeYml(file, diagnostics)
  const values: MergedValues = { ...defaults(), ...fromFile?.serfnode, ...fromEnv }
  checkRole(values.role, diagnostics, fromEnv.role === undefined ? file?.path : undefined)
  checkConflicts(values, diagnostics)
  if (fromEnv.docker_name !== undefined && fromEnv.docker_run === undefined) {
    const message = 'DOCKER_NAME has no effect without DOCKER_RUN'
    diagnostics.warning({ file: 'environment', message })
  }
  const token = await readToken(await withDockerSecret(values, options), readFile, diagnostics)
  const context = {
    folder: posix.dirname(file?.path ?? '/'),
    readFile,
    readBytes: options.readBytes ?? (async (path: string) => Buffer.from(await readFile(path))),
    sources: {
      configs: fromFile?.configs ?? new Map(),
      secrets: fromFile?.secrets ?? new Map(),
    },
    ...(env && { env }),
  }
  const children = await loadChildren(withDockerRun(fromFile?.children, values), values, context)
  const api = await resolveApiSettings(values, { children, readFile, diagnostics })
  const handlers = await resolveHandlers(fromFile?.handlers ?? [], context.folder, isFile)
  diagnostics.throwIfAny()
  const taken = [
    ...children.flatMap(containerPorts),
    api.port,
    ...[api.publish, api.consul, api.consul?.publish, api.metrics].map((each) => each?.port),
  ]
  const peer_port = values.peer_port ?? nextFreePort(PEER_PORT, values, taken)
  const forwarder_port = nextFreePort(PROXY_PORT, values, [...taken, peer_port])
  const settings: Settings = {
    role: values.host && fromEnv.role === undefined && !file ? 'host' : values.role,
    ...(values.node_name === undefined ? {} : { node_name: values.node_name }),
    cluster: values.cluster,
    peers: values.peer,
    ...(token === undefined ? {} : { token }),
    insecure: values.insecure,
    ...(values.serf_ip === undefined ? {} : { serf_ip: values.serf_ip }),
    serf_port: values.serf_port,
    rpc_port: values.rpc_port,
    peer_port,
    forwarder_port,
    names_port: nextFreePort(forwarder_port + 1, values, [...taken, peer_port]),
    given_ports: CONFIGURABLE_PORTS.filter(
      (name) => ({ ...fromFile?.serfnode, ...fromEnv })[name] !== undefined,
    ),
    ...(values.founders === undefined ? {} : { founders: values.founders }),
    ...(values.reach === undefined ? {} : { reach: values.reach }),
    ...(values.cluster_bind === undefined ? {} : { cluster_bind: values.cluster_bind }),
    ...(values.service_ip === undefined ? {} : { service_ip: values.service_ip }),
    service_port: values.service_port,
    api,
    docker_sockets: socketCandidates(values),
    host_prefix: values.host_prefix,
    drain: values.drain,
    host: values.host,
    dns: values.dns && !children.some(usesDnsPort),
    reconnect_timeout: values.reconnect_timeout,
    log_level: values.log_level,
    children,
    handlers,
  }
  return { settings, warnings: diagnostics.warnings() }
}

type OptionalSetting =
  | 'node_name'
  | 'token'
  | 'token_file'
  | 'serf_ip'
  | 'service_ip'
  | 'peer_port'
  | 'reach'
  | 'cluster_bind'
  | 'founders'
  | 'docker_socket'
  | 'docker_run'
  | 'api_publish'
  | 'api_token_file'
  | 'api_hosts'
  | 'consul_publish'
  | 'metrics_publish'
type MergedValues = Omit<NodeValues, OptionalSetting> & Partial<Pick<NodeValues, OptionalSetting>>

const CONFIGURABLE_PORTS = ['serf_port', 'rpc_port', 'peer_port'] as const

const EMPTY_LISTS = { peer: [], ports: [], volumes: [], volumes_from: [], environment: [] }

const defaults = (): MergedValues => {
  const withDefault = settingList.filter((setting) => setting.default !== undefined)
  const values = withDefault.map((setting) => [setting.name, setting.default])
  return { ...EMPTY_LISTS, ...Object.fromEntries(values) }
}

/** Appends the child of DOCKER_RUN to those of the file. */
const withDockerRun = (
  raw: RawChildren | undefined,
  { docker_run, docker_name: name }: MergedValues,
): RawChildren | undefined => {
  if (docker_run === undefined) return raw
  const { ordered = false, children = [] } = raw ?? {}
  if (children.some((child) => child.name === name)) {
    report(docker_run.at, `child "${name}" is in serfnode.yml too; choose another DOCKER_NAME`)
    return raw
  }
  return { ordered, children: [...children, { name, at: docker_run.at, raw: docker_run.parsed }] }
}

const loadChildren = async (
  raw: RawChildren | undefined,
  values: MergedValues,
  context: ResolveContext,
): Promise<Settings['children']> => {
  if (raw === undefined) return []
  const extended = raw.children.map((child) => addNodeWideOptions(child, values))
  const children = applyCompletionPolicies(orderChildren({ ...raw, children: extended }))
  checkNeeds(children, values.role)
  checkPorts(children, values)
  const resolved = []
  for (const child of children) resolved.push(await resolveChild(child, values, context))
  return resolved
}

const PEER_PORT = 7947
const PROXY_PORT = 7840

const containerPorts = ({ ports, expose }: Settings['children'][number]): number[] =>
  [...ports, ...expose].map(({ container }) => container)

/** The first port from `from` that neither Serf nor a child uses; children keep their ports. */
const nextFreePort = (
  from: number,
  { serf_port, rpc_port }: MergedValues,
  others: readonly (number | undefined)[],
): number => {
  const taken = new Set([serf_port, rpc_port, ...others])
  let port = from
  while (taken.has(port)) port++
  return port
}

const checkConflicts = (values: MergedValues, diagnostics: Diagnostics): void => {
  const ports = [
    { name: 'SERF_PORT', port: values.serf_port },
    { name: 'RPC_PORT', port: values.rpc_port },
    { name: 'SERFNODE_PEER_PORT', port: values.peer_port },
  ]
  for (const [index, { name, port }] of ports.entries()) {
    const other = ports.slice(index + 1).find((candidate) => candidate.port === port)
    if (port === undefined || !other) continue
    const message = `${name} and ${other.name} are both ${port}; change one of them`
    diagnostics.problem({ file: 'environment', message })
  }
  if (values.token !== undefined && values.token_file !== undefined) {
    const message = 'SERFNODE_TOKEN and SERFNODE_TOKEN_FILE are both set; keep one'
    diagnostics.problem({ file: 'environment', message })
  }
  if (values.insecure && (values.token ?? values.token_file) !== undefined) {
    const message = 'SERFNODE_INSECURE: gossip is not encrypted although a token is set'
    diagnostics.warning({ file: 'environment', message })
  }
}

const checkRole = (role: string, diagnostics: Diagnostics, file = 'environment'): void => {
  if (isHostName(role)) return
  const message = `role ${quoteValue(role)} is not a valid host name: other nodes find it only in the files in /serfnode`
  diagnostics.warning({ file, message })
}

/** Where Docker mounts a secret named `serfnode_token`. It is used without being configured. */
const DOCKER_SECRET = '/run/secrets/serfnode_token'

const withDockerSecret = async (
  values: MergedValues,
  { env, isFile }: Pick<LoadSettingsOptions, 'env' | 'isFile'>,
): Promise<MergedValues> => {
  const isConfigured =
    values.insecure ||
    (values.token ?? values.token_file) !== undefined ||
    values.peer.some(({ type }) => type === 'token')
  if (isConfigured || !env || !(await isFile?.(DOCKER_SECRET))) return values
  return { ...values, token_file: DOCKER_SECRET }
}

const readToken = async (
  { token, token_file }: MergedValues,
  readFile: LoadSettingsOptions['readFile'],
  diagnostics: Diagnostics,
): Promise<string | undefined> => {
  if (token_file === undefined || token !== undefined) return token
  const fail = (reason: string): undefined => {
    diagnostics.problem({ file: 'environment', message: `SERFNODE_TOKEN_FILE: ${reason}` })
  }
  const { text, problem } = await tryReadText(token_file, readFile)
  if (text === undefined) return fail(`cannot read ${token_file}: ${problem}`)
  const content = text.trim()
  if (isTokenLike(content)) return content
  return fail(`${token_file} contains no token, expected the output of "serfnode token"`)
}

const socketCandidates = ({ docker_socket, host_prefix }: MergedValues): string[] => {
  const paths = docker_socket ? [docker_socket] : ['/var/run/docker.sock', '/run/docker.sock']
  // The host's /var/run is often an absolute symlink that would lead back into the container, so
  // try /run first.
  const underPrefix = [...paths].reverse().map((path) => posix.join(host_prefix, path))
  return [...new Set([...paths, ...underPrefix])]
}
