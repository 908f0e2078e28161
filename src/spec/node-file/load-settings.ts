import { posix } from 'node:path'
import type { ResolveContext } from '../container/child-environment.ts'
import { resolveApiSettings } from '../settings/api-settings.ts'
import { readEnvironment } from '../settings/environment.ts'
import { isTokenLike } from '../settings/peers.ts'
import { type NodeValues, settingList } from '../settings/settings.ts'
import type { Environment, Settings } from '../types.ts'
import { createDiagnostics, type Diagnostics } from '../yaml/config-error.ts'
import { tryReadText } from '../yaml/read-file.ts'
import { quoteValue } from '../yaml/sanitize.ts'
import { isHostName } from '../yaml/scalars.ts'
import { report } from '../yaml/yaml-value.ts'
import { checkPorts, usesDnsPort } from './check-ports.ts'
import type { RawChildren } from './children.ts'
import { resolveHandlers } from './handlers.ts'
import { addNodeWideOptions, resolveChild } from './resolve-child.ts'
import { readSerfnodeYml } from './serfnode-yml.ts'
import { applyCompletionPolicies, checkNeeds, orderChildren } from './start-order.ts'

export type LoadSettingsOptions = {
  /** The node's environment; absent: there is no node yet, only the file is checked. */
  env?: Environment
  /** serfnode.yml, when there is one. */
  file?: { path: string; text: string }
  /** Reads an env_file or the token's file. */
  readFile: (path: string) => Promise<string>
  /** Reads a config or secret, which may be no text; absent: as `readFile`. */
  readBytes?: (path: string) => Promise<Buffer>
  /** Whether a file is there, a handler's or a secret of Docker's; absent: none is looked for. */
  isFile?: (path: string) => Promise<boolean>
}

export type LoadedSettings = { settings: Settings; warnings: string[] }

/**
 * All settings of a node: the environment beats serfnode.yml beats the defaults.
 * @throws ConfigError naming everything that is wrong; nothing else.
 */
export const loadSettings = async (options: LoadSettingsOptions): Promise<LoadedSettings> => {
  const { env, file, readFile, isFile } = options
  const findings = createDiagnostics()
  const given = readEnvironment(env ?? {}, findings)
  const written = file === undefined ? undefined : readSerfnodeYml(file, findings)
  const values: Values = { ...defaults(), ...written?.serfnode, ...given }
  checkRole(values.role, findings, given.role === undefined ? file?.path : undefined)
  checkTogether(values, findings)
  if (given.docker_name !== undefined && given.docker_run === undefined) {
    const message = 'DOCKER_NAME has no effect without DOCKER_RUN'
    findings.warning({ file: 'environment', message })
  }
  const token = await readToken(await withDockerSecret(values, options), readFile, findings)
  const around = {
    folder: posix.dirname(file?.path ?? '/'),
    readFile,
    readBytes: options.readBytes ?? (async (path: string) => Buffer.from(await readFile(path))),
    sources: {
      configs: written?.configs ?? new Map(),
      secrets: written?.secrets ?? new Map(),
    },
    ...(env && { env }),
  }
  const children = await loadChildren(withDockerRun(written?.children, values), values, around)
  const api = await resolveApiSettings(values, { children, readFile, findings })
  const handlers = await resolveHandlers(written?.handlers ?? [], around.folder, isFile)
  findings.throwIfAny()
  const taken = [...children.flatMap(portsOf), api.port, api.publish?.port]
  const peer_port = values.peer_port ?? freePort(PEER_PORT, values, taken)
  const forwarder_port = freePort(FORWARDER_PORT, values, [...taken, peer_port])
  const settings: Settings = {
    role: values.host && given.role === undefined && !file ? 'host' : values.role,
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
    names_port: freePort(forwarder_port + 1, values, [...taken, peer_port]),
    given_ports: OWN_PORTS.filter(
      (name) => ({ ...written?.serfnode, ...given })[name] !== undefined,
    ),
    ...(values.founders === undefined ? {} : { founders: values.founders }),
    ...(values.reach === undefined ? {} : { reach: values.reach }),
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
  return { settings, warnings: findings.warnings() }
}

type Optional =
  | 'node_name'
  | 'token'
  | 'token_file'
  | 'serf_ip'
  | 'service_ip'
  | 'peer_port'
  | 'reach'
  | 'founders'
  | 'docker_socket'
  | 'docker_run'
  | 'api_publish'
  | 'api_token_file'
  | 'api_hosts'
type Values = Omit<NodeValues, Optional> & Partial<Pick<NodeValues, Optional>>

const OWN_PORTS = ['serf_port', 'rpc_port', 'peer_port'] as const

const NO_LISTS = { peer: [], ports: [], volumes: [], volumes_from: [], environment: [] }

const defaults = (): Values => {
  const given = settingList.filter((setting) => setting.default !== undefined)
  const values = given.map((setting) => [setting.name, setting.default])
  return { ...NO_LISTS, ...Object.fromEntries(values) }
}

/** The children of the file, and after them the one of DOCKER_RUN. */
const withDockerRun = (
  written: RawChildren | undefined,
  { docker_run, docker_name: name }: Values,
): RawChildren | undefined => {
  if (docker_run === undefined) return written
  const { ordered = false, children = [] } = written ?? {}
  if (children.some((child) => child.name === name)) {
    report(docker_run.at, `child "${name}" is in serfnode.yml too; give another DOCKER_NAME`)
    return written
  }
  return { ordered, children: [...children, { name, at: docker_run.at, written: docker_run.is }] }
}

const loadChildren = async (
  written: RawChildren | undefined,
  values: Values,
  around: ResolveContext,
): Promise<Settings['children']> => {
  if (written === undefined) return []
  const added = written.children.map((child) => addNodeWideOptions(child, values))
  const children = applyCompletionPolicies(orderChildren({ ...written, children: added }))
  checkNeeds(children, values.role)
  checkPorts(children, values)
  const complete = []
  for (const child of children) complete.push(await resolveChild(child, values, around))
  return complete
}

const PEER_PORT = 7947
const FORWARDER_PORT = 7840

const portsOf = ({ ports, expose }: Settings['children'][number]): number[] =>
  [...ports, ...expose].map(({ container }) => container)

/** The children share the network, and were there first. */
const freePort = (
  from: number,
  { serf_port, rpc_port }: Values,
  others: readonly (number | undefined)[],
): number => {
  const taken = new Set([serf_port, rpc_port, ...others])
  let port = from
  while (taken.has(port)) port++
  return port
}

const checkTogether = (values: Values, findings: Diagnostics): void => {
  const ports = [
    { name: 'SERF_PORT', port: values.serf_port },
    { name: 'RPC_PORT', port: values.rpc_port },
    { name: 'SERFNODE_PEER_PORT', port: values.peer_port },
  ]
  for (const [at, { name, port }] of ports.entries()) {
    const other = ports.slice(at + 1).find((one) => one.port === port)
    if (port === undefined || !other) continue
    const message = `${name} and ${other.name} are both ${port}; choose another for one`
    findings.problem({ file: 'environment', message })
  }
  if (values.token !== undefined && values.token_file !== undefined) {
    const message = 'SERFNODE_TOKEN and SERFNODE_TOKEN_FILE are both given; keep one'
    findings.problem({ file: 'environment', message })
  }
  if (values.insecure && (values.token ?? values.token_file) !== undefined) {
    const message = 'SERFNODE_INSECURE: gossip is not encrypted although a token is given'
    findings.warning({ file: 'environment', message })
  }
}

const checkRole = (role: string, findings: Diagnostics, file = 'environment'): void => {
  if (isHostName(role)) return
  const message = `role ${quoteValue(role)} is not a valid host name: other nodes find it only in the files in /serfnode`
  findings.warning({ file, message })
}

/** Where Docker puts the secret of this name: it need not be named again. */
const DOCKER_SECRET = '/run/secrets/serfnode_token'

const withDockerSecret = async (
  values: Values,
  { env, isFile }: Pick<LoadSettingsOptions, 'env' | 'isFile'>,
): Promise<Values> => {
  const isGiven =
    values.insecure ||
    (values.token ?? values.token_file) !== undefined ||
    values.peer.some(({ type }) => type === 'token')
  if (isGiven || !env || !(await isFile?.(DOCKER_SECRET))) return values
  return { ...values, token_file: DOCKER_SECRET }
}

const readToken = async (
  { token, token_file }: Values,
  readFile: LoadSettingsOptions['readFile'],
  findings: Diagnostics,
): Promise<string | undefined> => {
  if (token_file === undefined || token !== undefined) return token
  const fail = (what: string): undefined => {
    findings.problem({ file: 'environment', message: `SERFNODE_TOKEN_FILE: ${what}` })
  }
  const { text, problem } = await tryReadText(token_file, readFile)
  if (text === undefined) return fail(`cannot read ${token_file}: ${problem}`)
  const found = text.trim()
  if (isTokenLike(found)) return found
  return fail(`${token_file} holds no token, expected the output of "serfnode token"`)
}

const socketCandidates = ({ docker_socket, host_prefix }: Values): string[] => {
  const paths = docker_socket ? [docker_socket] : ['/var/run/docker.sock', '/run/docker.sock']
  // The host's /var/run is often an absolute link, which would lead back into the container.
  const below = [...paths].reverse().map((path) => posix.join(host_prefix, path))
  return [...new Set([...paths, ...below])]
}
