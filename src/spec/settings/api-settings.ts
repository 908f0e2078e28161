import { isIP } from 'node:net'
import type { ApiSettings, ChildSettings } from '../types.ts'
import type { Diagnostics } from '../yaml/config-error.ts'
import { tryReadText } from '../yaml/read-file.ts'
import { absolutePath, boolean, oneOf, parsePort, portNumber } from '../yaml/scalars.ts'
import { scalar } from '../yaml/value-parser.ts'
import { API_PORT, CONSUL_PORT } from './api-ports.ts'
import type { Setting } from './setting.ts'

export type ApiValues = {
  api: 'events' | 'read' | 'control' | 'off'
  api_port: number
  api_publish: { host: string; port: number }
  api_token_file: string
  api_hosts: string[]
  consul: boolean
  consul_port: number
  consul_publish: { host: string; port: number }
  metrics_publish: { host: string; port: number }
}

const listenAddress = scalar({
  expected: 'a port or address:port to listen on, such as 7381 or 0.0.0.0:7381',
  parse: (text) => {
    const [, ipv6, ipv4, digits = ''] =
      /^(?:(?:\[([0-9a-f:.]+)\]|([\d.]+)):)?(\d{1,5})$/i.exec(text) ?? []
    const host = ipv6 ?? ipv4 ?? '0.0.0.0'
    const port = parsePort(digits)
    return port === undefined || isIP(host) === 0 ? undefined : { host, port }
  },
})

const NAME = /^[a-z0-9_](?:[a-z0-9_.-]{0,251}[a-z0-9_])?$/i

const hostNames = scalar({
  expected: 'host names for the API, such as node1.example.org',
  parse: (text) => {
    const words = text.split(/[\s,]+/).filter((word) => word !== '')
    return words.length > 0 && words.every((word) => NAME.test(word)) ? words : undefined
  },
})

/** The settings of the HTTP API. */
export const apiSettings: { readonly [K in keyof ApiValues]: Setting<ApiValues[K]> } = {
  api: {
    variables: ['SERFNODE_API'],
    key: true,
    default: 'events',
    description:
      'What children may do through the HTTP API. `read` only reads, and also refuses `serfnode exec` from other machines. `events` also sends events and queries. `control` also restarts, stops and starts children. `off` allows nothing, and other nodes cannot read this node either. See docs/reference/http-api.md.',
    parser: oneOf(['events', 'read', 'control', 'off']),
  },
  api_port: {
    variables: ['SERFNODE_API_PORT'],
    key: true,
    default: API_PORT,
    description: 'The port of the HTTP API, on loopback only.',
    parser: portNumber(1),
  },
  api_publish: {
    variables: ['SERFNODE_API_PUBLISH'],
    key: true,
    defaultText: 'not published',
    description:
      'A port or `address:port` on which to serve the HTTP API to outside clients. They need the token in `SERFNODE_API_TOKEN_FILE` and get the permissions of `SERFNODE_API`.',
    parser: listenAddress,
  },
  api_token_file: {
    variables: ['SERFNODE_API_TOKEN_FILE'],
    key: false,
    defaultText: 'none',
    description:
      'A file with the token of the published HTTP API: at least 16 characters, without spaces.',
    parser: absolutePath,
  },
  api_hosts: {
    variables: ['SERFNODE_API_HOSTS'],
    key: true,
    defaultText: 'none',
    description:
      'Host names that clients may use for the HTTP API, separated by commas or spaces. IP addresses and `localhost` always work.',
    parser: hostNames,
  },
  consul: {
    variables: ['SERFNODE_CONSUL'],
    key: true,
    default: false,
    defaultText: 'off',
    description:
      "`on` serves Consul's HTTP API and the DNS zone `consul`, with the permissions of `SERFNODE_API`. See docs/reference/consul-api.md.",
    parser: boolean,
  },
  consul_port: {
    variables: ['SERFNODE_CONSUL_PORT'],
    key: true,
    default: CONSUL_PORT,
    description: "The port of Consul's API, on loopback only.",
    parser: portNumber(1),
  },
  consul_publish: {
    variables: ['SERFNODE_CONSUL_PUBLISH'],
    key: true,
    defaultText: 'not published',
    description:
      "A port or `address:port` on which to serve Consul's API to outside clients. They need the token in `SERFNODE_API_TOKEN_FILE`.",
    parser: listenAddress,
  },
  metrics_publish: {
    variables: ['SERFNODE_METRICS_PUBLISH'],
    key: true,
    defaultText: 'not published',
    description:
      'A port or `address:port` on which to serve `/metrics` and nothing else, without a token.',
    parser: listenAddress,
  },
}

type ApiInput = Partial<ApiValues> & { serf_port: number; rpc_port: number }

/** Resolves the settings of the HTTP API and reports conflicts to `diagnostics`. */
export const resolveApiSettings = async (
  values: ApiInput,
  {
    children,
    readFile,
    diagnostics,
  }: {
    children: readonly Pick<ChildSettings, 'name' | 'ports' | 'expose'>[]
    readFile: (path: string) => Promise<string>
    diagnostics: Diagnostics
  },
): Promise<ApiSettings> => {
  const { api = 'events', api_port: port = API_PORT, api_publish, api_hosts = [] } = values
  const { consul, consul_port = CONSUL_PORT, consul_publish, metrics_publish: metrics } = values
  const problem = (message: string): void => diagnostics.problem({ file: 'environment', message })
  const warn = (message: string): void => diagnostics.warning({ file: 'environment', message })
  const token = await readToken(values, { readFile, problem })
  for (const message of [...findPortConflicts(values, children), ...findMissingSettings(values)])
    problem(message)
  if (!api_publish && !consul_publish && values.api_token_file !== undefined) {
    warn('SERFNODE_API_TOKEN_FILE has no effect without SERFNODE_API_PUBLISH')
  }
  const portOwner = findChildOnPort(children, port)
  if (api !== 'off' && portOwner !== undefined) {
    warn(
      `child "${portOwner}" has port ${port}, the port of the HTTP API, so children cannot use the API; choose another SERFNODE_API_PORT`,
    )
  }
  const withToken = (address: ApiValues['api_publish'] | undefined) =>
    address && token !== undefined && { publish: { ...address, token } }
  return {
    hosts: api_hosts,
    ...(api !== 'off' && { right: api, ...(portOwner === undefined && { port }) }),
    ...withToken(api_publish),
    ...(consul && { consul: { port: consul_port, ...withToken(consul_publish) } }),
    ...(metrics && { metrics }),
  }
}

const findPortConflicts = (
  values: ApiInput,
  children: readonly Pick<ChildSettings, 'name' | 'ports' | 'expose'>[],
): string[] => {
  const { api, api_port = API_PORT, consul, consul_port = CONSUL_PORT } = values
  const ports = Object.entries({
    SERFNODE_API_PORT: api === 'off' ? undefined : api_port,
    SERFNODE_API_PUBLISH: values.api_publish?.port,
    SERFNODE_CONSUL_PORT: consul ? consul_port : undefined,
    SERFNODE_CONSUL_PUBLISH: values.consul_publish?.port,
    SERFNODE_METRICS_PUBLISH: values.metrics_publish?.port,
  })
  const taken = new Map([
    [values.serf_port, 'SERF_PORT'],
    [values.rpc_port, 'RPC_PORT'],
  ])
  return ports.flatMap(([name, port]) => {
    if (port === undefined) return []
    const other = taken.get(port)
    taken.set(port, name)
    // A child that has the default port of the API only gets a warning.
    const child = name === 'SERFNODE_API_PORT' ? undefined : findChildOnPort(children, port)
    return [
      ...(other ? [`${name} and ${other} are both ${port}; change one of them`] : []),
      ...(child ? [`${name}: child "${child}" has port ${port}; choose another port`] : []),
    ]
  })
}

const findMissingSettings = (values: ApiInput): string[] => {
  const { api, api_publish, consul, consul_publish, api_token_file } = values
  const withoutApi = (name: string) =>
    `${name} is set although SERFNODE_API is off; remove one of them`
  const withoutToken = (name: string) =>
    `${name} needs a token: set SERFNODE_API_TOKEN_FILE to a file that contains one`
  return [
    api_publish && api === 'off' && withoutApi('SERFNODE_API_PUBLISH'),
    consul && api === 'off' && withoutApi('SERFNODE_CONSUL'),
    api_publish && !api_token_file && withoutToken('SERFNODE_API_PUBLISH'),
    consul_publish && !api_token_file && withoutToken('SERFNODE_CONSUL_PUBLISH'),
    consul_publish &&
      !consul &&
      'SERFNODE_CONSUL_PUBLISH is set although SERFNODE_CONSUL is off; set both or neither',
  ].filter((message) => typeof message === 'string')
}

const findChildOnPort = (
  children: readonly Pick<ChildSettings, 'name' | 'ports' | 'expose'>[],
  port: number,
): string | undefined =>
  children.find(({ ports, expose }) =>
    [...ports, ...expose].some(
      (declared) => declared.container === port && declared.protocol === 'tcp',
    ),
  )?.name

const readToken = async (
  { api_token_file: path }: ApiInput,
  {
    readFile,
    problem,
  }: { readFile: (path: string) => Promise<string>; problem: (message: string) => void },
): Promise<string | undefined> => {
  if (path === undefined) return undefined
  const { text, problem: reason } = await tryReadText(path, readFile)
  const token = text?.trim()
  if (token !== undefined && isApiToken(token)) return token
  const prefix =
    reason === undefined ? `${path} contains no` : `cannot read ${path}: ${reason}; expected a`
  problem(`SERFNODE_API_TOKEN_FILE: ${prefix} token of one word, 16 characters or more`)
  return undefined
}

export const isApiToken = (text: string): boolean => /^[!-~]{16,1024}$/.test(text)
