import { dockerRun } from '../container/docker-run.ts'
import type { KeyValueEntry } from '../container/key-values.ts'
import { ports } from '../container/ports.ts'
import {
  CHILD_NAME,
  environmentPairs,
  type RawChild,
  roleName,
  volumesFrom,
} from '../container/raw-child.ts'
import { volume } from '../container/volumes.ts'
import type { ChildMount, ChildPort, PeerSetting } from '../types.ts'
import { absolutePath, boolean, count, duration, matching, oneOf } from '../yaml/scalars.ts'
import { type Located, listOf, located } from '../yaml/value-parser.ts'
import { type AddressValues, addressSettings } from './address-settings.ts'
import { type ApiValues, apiSettings } from './api-settings.ts'
import { peers, peersWithoutTokens } from './peers.ts'
import { nodeName, plainName, type Setting, socketPath, token } from './setting.ts'

/** The values of a node's settings, before its children are resolved. */
export type NodeValues = ApiValues &
  AddressValues & {
    role: string
    peer: PeerSetting[]
    cluster: string
    node_name: string
    token: string
    token_file: string
    insecure: boolean
    founders: number
    drain: number
    host: boolean
    ports: Located<ChildPort[]>[]
    volumes: Located<ChildMount>[]
    volumes_from: Located<string>[]
    environment: KeyValueEntry[]
    docker_run: Located<Partial<RawChild>>
    docker_name: string
    host_prefix: string
    docker_socket: string
    dns: boolean
    reconnect_timeout: number
    log_level: 'debug' | 'info' | 'warn' | 'error'
  }

/**
 * Every setting of a node. Parsing, the help, the JSON Schema and docs/reference/serfnode-yml.md
 * derive from this table.
 */
const settings: { readonly [K in keyof NodeValues]: Setting<NodeValues[K]> } = {
  role: {
    variables: ['ROLE'],
    key: true,
    default: 'no_role',
    description:
      'The name under which other nodes discover this one, such as `web`. It may contain spaces.',
    parser: roleName,
  },
  peer: {
    variables: ['PEER'],
    key: peersWithoutTokens,
    defaultText: 'none',
    description:
      'Where to find the cluster: `host[:port]`, a DNS name, the name of a container on the same engine, or a token. Separate several with commas or spaces. Tokens are not allowed in serfnode.yml.',
    parser: peers,
  },
  cluster: {
    variables: ['SERFNODE_CLUSTER'],
    key: true,
    default: 'default',
    description:
      'The name of the cluster. Nodes with the same cluster name on one Docker engine find each other.',
    parser: plainName,
  },
  node_name: {
    variables: ['NODE_NAME'],
    key: true,
    defaultText: 'role and container id; in a Docker Swarm service, the task slot',
    description:
      "The node's display name, which is also the prefix of its member name. `{host}` expands to the host's name, so `db-{host}` is stable on a given host.",
    parser: nodeName,
  },
  token: {
    variables: ['SERFNODE_TOKEN'],
    key: false,
    defaultText: 'none',
    description:
      'The cluster token, as printed by `serfnode token`. Prefer `SERFNODE_TOKEN_FILE`: anybody who can inspect the container can read its variables.',
    parser: token,
  },
  token_file: {
    variables: ['SERFNODE_TOKEN_FILE'],
    key: false,
    defaultText: '/run/secrets/serfnode_token, if it exists',
    description: 'A file that contains the token, such as a Docker secret.',
    parser: absolutePath,
  },
  insecure: {
    variables: ['SERFNODE_INSECURE'],
    key: true,
    default: false,
    description: '`1` disables encryption. Anybody who can reach the gossip port can then join.',
    parser: boolean,
  },
  ...addressSettings,
  founders: {
    variables: ['SERFNODE_FOUNDERS'],
    key: true,
    defaultText: 'none',
    description:
      'The number of nodes of this role that bootstrap a database cluster together. Their children wait until all have joined, and one node is chosen to initialize the cluster. See docs/nodes/leaders.md.',
    parser: count(99),
  },
  host: {
    variables: ['SERFNODE_HOST'],
    key: false,
    default: false,
    description:
      '`1` makes the node run Compose services on its host. `serfnode up` starts such a node. See docs/reference/hosts.md.',
    parser: boolean,
  },
  drain: {
    variables: ['SERFNODE_DRAIN'],
    key: true,
    default: 1_000,
    defaultText: '1s',
    description:
      "How long to wait between withdrawing the node's names and stopping its children, when the node is stopped or drained.",
    parser: duration,
  },
  ports: {
    variables: ['APP_PORTS'],
    yaml: true,
    key: true,
    defaultText: 'none',
    description: 'Added to the `ports` of every child. The variable takes a YAML list.',
    parser: listOf(located(ports), { allowSingle: true }),
  },
  volumes: {
    variables: ['APP_VOLUMES'],
    yaml: true,
    key: true,
    defaultText: 'none',
    description:
      "Added to the `volumes` of every child, replacing a child's mount at the same path. The variable takes a YAML list.",
    parser: listOf(located(volume), { allowSingle: true }),
  },
  volumes_from: {
    variables: ['APP_VOLUMES_FROM'],
    yaml: true,
    key: true,
    defaultText: 'none',
    description:
      'Added to the `volumes_from` of every child except the one named. The variable takes a YAML list.',
    parser: listOf(located(volumesFrom), { allowSingle: true }),
  },
  environment: {
    variables: [],
    key: true,
    defaultText: 'none',
    description: "Environment variables for every child. They override the child's own.",
    parser: environmentPairs,
  },
  docker_run: {
    variables: ['DOCKER_RUN'],
    key: false,
    defaultText: 'none',
    description:
      'An additional child in `docker run` syntax: options, image and command. It starts after the children in serfnode.yml and is managed like them.',
    parser: located(dockerRun),
  },
  docker_name: {
    variables: ['DOCKER_NAME'],
    key: false,
    default: 'app_docker_run',
    description: 'The name of the child in `DOCKER_RUN`.',
    parser: matching("the name of a child: letters, digits, '_', '.' and '-'", CHILD_NAME),
  },
  ...apiSettings,
  host_prefix: {
    variables: ['HOST_PREFIX'],
    key: false,
    default: '/host',
    description: "Where the host's root directory is mounted, if it is (`-v /:/host`).",
    parser: absolutePath,
  },
  docker_socket: {
    variables: ['DOCKER_SOCKET'],
    key: false,
    defaultText: '/var/run or /run/docker.sock',
    description: 'The path of the Docker socket. The node also looks for it under `HOST_PREFIX`.',
    parser: socketPath,
  },
  dns: {
    variables: ['SERFNODE_DNS'],
    key: true,
    default: true,
    description:
      "`false` or `off` disables DNS, leaving the cluster's names in the hosts file only. DNS is also disabled if a child listens on port 53.",
    parser: boolean,
  },
  reconnect_timeout: {
    variables: ['SERFNODE_RECONNECT_TIMEOUT'],
    key: true,
    default: 86_400_000,
    defaultText: '24h',
    description:
      'How long Serf keeps a failed member in its member list. Nodes keep trying to reach the member after that.',
    parser: duration,
  },
  log_level: {
    variables: ['SERFNODE_LOG_LEVEL'],
    key: true,
    default: 'info',
    description:
      "The minimum level to log: `debug`, `info`, `warn` or `error`. `debug` includes Serf's own log.",
    parser: oneOf(['debug', 'info', 'warn', 'error']),
  },
}

/** The settings table as a list. */
export const settingList: readonly (Setting<unknown> & { name: keyof NodeValues })[] =
  Object.entries<Setting<never>>(settings as never).map(([name, setting]) => ({
    ...(setting as Setting<unknown>),
    name: name as keyof NodeValues,
  }))
