import {
  CHILD_NAME,
  environmentPairs,
  type RawChild,
  roleName,
  volumesFrom,
} from '../container/child-keys.ts'
import { dockerRun } from '../container/docker-run.ts'
import type { KeyValueEntry } from '../container/key-values.ts'
import { ports } from '../container/ports.ts'
import { volume } from '../container/volumes.ts'
import type { ChildMount, ChildPort, PeerSetting } from '../types.ts'
import {
  absolutePath,
  address,
  boolean,
  count,
  duration,
  matching,
  oneOf,
  portNumber,
} from '../yaml/scalars.ts'
import { type Located, listOf, located } from '../yaml/value-parser.ts'
import { type ApiValues, apiSettings } from './api-settings.ts'
import { peers, peersWithoutTokens } from './peers.ts'
import type { Setting } from './setting.ts'
import { nodeName, plainName, socketPath, token } from './setting.ts'

/** The settings of a node as they are merged, before children are completed. */
export type NodeValues = ApiValues & {
  role: string
  peer: PeerSetting[]
  cluster: string
  node_name: string
  token: string
  token_file: string
  insecure: boolean
  serf_ip: string
  serf_port: number
  rpc_port: number
  service_ip: string
  service_port: number
  peer_port: number
  reach: 'engine' | 'hosts'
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

/** Every setting, declared once, for merging, `--help`, the JSON Schema and docs/reference/serfnode-yml.md. */
export const settings: { readonly [K in keyof NodeValues]: Setting<NodeValues[K]> } = {
  role: {
    variables: ['ROLE'],
    key: true,
    default: 'no_role',
    meaning: 'The name by which other nodes find this one, such as `web`. Spaces are allowed.',
    shape: roleName,
  },
  peer: {
    variables: ['PEER'],
    key: peersWithoutTokens,
    otherwise: 'none',
    meaning:
      'Where to find the cluster: `host[:port]`, a DNS name, the name of a container on this engine, or a token. Separate several by commas or spaces. A token is not allowed in serfnode.yml.',
    shape: peers,
  },
  cluster: {
    variables: ['SERFNODE_CLUSTER'],
    key: true,
    default: 'default',
    meaning: 'The name of the cluster. Nodes of one cluster on one Docker engine find each other.',
    shape: plainName,
  },
  node_name: {
    variables: ['NODE_NAME'],
    key: true,
    otherwise: 'role and container id; in a service of Docker Swarm its place there',
    meaning:
      "The node's name for people. Its member name begins with it. `{host}` is replaced by the name of the host: `db-{host}` is the same name on the same host for ever.",
    shape: nodeName,
  },
  token: {
    variables: ['SERFNODE_TOKEN'],
    key: false,
    otherwise: 'none',
    meaning:
      "The cluster's token, the output of `serfnode token`. `SERFNODE_TOKEN_FILE` is safer, because anybody who may inspect the container can read its variables.",
    shape: token,
  },
  token_file: {
    variables: ['SERFNODE_TOKEN_FILE'],
    key: false,
    otherwise: '/run/secrets/serfnode_token, if it is there',
    meaning: 'A file that holds the token, such as a Docker secret.',
    shape: absolutePath,
  },
  insecure: {
    variables: ['SERFNODE_INSECURE'],
    key: true,
    default: false,
    meaning: '`1` turns encryption off: anybody who reaches the port can join.',
    shape: boolean,
  },
  serf_ip: {
    variables: ['SERF_IP', 'IP'],
    key: true,
    otherwise: "the container's own",
    meaning:
      'The address that the node advertises to other members. It must be reachable from them.',
    shape: address,
  },
  serf_port: {
    variables: ['SERF_PORT'],
    key: true,
    default: 7946,
    meaning: 'The port for gossip, TCP and UDP.',
    shape: portNumber(1),
  },
  rpc_port: {
    variables: ['RPC_PORT'],
    key: true,
    default: 7373,
    meaning: "The port for Serf's RPC, on loopback only.",
    shape: portNumber(1),
  },
  service_ip: {
    variables: ['SERVICE_IP'],
    key: true,
    otherwise: 'as SERF_IP',
    meaning: "The address at which other nodes use this node's services.",
    shape: address,
  },
  service_port: {
    variables: ['SERVICE_PORT'],
    key: true,
    default: 0,
    meaning: 'A port to advertise with the service; 0 means none.',
    shape: portNumber(0),
  },
  peer_port: {
    variables: ['SERFNODE_PEER_PORT'],
    key: true,
    otherwise: '7947, or the next port that no child has',
    meaning:
      'The TCP port for the encrypted channel between agents. See docs/internals/peer-channel.md.',
    shape: portNumber(1),
  },
  reach: {
    variables: ['SERFNODE_REACH'],
    key: true,
    otherwise: 'automatic',
    meaning:
      'From where others can connect to the node: `engine`, only from its own Docker engine, or `hosts`, from every host of the cluster. See docs/operate/networking.md.',
    shape: oneOf(['engine', 'hosts']),
  },
  founders: {
    variables: ['SERFNODE_FOUNDERS'],
    key: true,
    otherwise: 'none',
    meaning:
      'How many nodes of this role create a database cluster together. Their children wait for each other, and one of them is chosen to initialize it. See docs/nodes/leaders.md.',
    shape: count(99),
  },
  host: {
    variables: ['SERFNODE_HOST'],
    key: false,
    default: false,
    meaning:
      '`1`: the node runs the services of Compose files on its host. `serfnode up` starts such a node. See docs/guides/compose-apps.md.',
    shape: boolean,
  },
  drain: {
    variables: ['SERFNODE_DRAIN'],
    key: true,
    default: 1_000,
    otherwise: '1s',
    meaning:
      'When a node is stopped or drained, its names are removed first. Its children are stopped after this delay.',
    shape: duration,
  },
  ports: {
    variables: ['APP_PORTS'],
    yaml: true,
    key: true,
    otherwise: 'none',
    meaning: 'Added to `ports` of every child. The variable holds a YAML list.',
    shape: listOf(located(ports), { orOne: true }),
  },
  volumes: {
    variables: ['APP_VOLUMES'],
    yaml: true,
    key: true,
    otherwise: 'none',
    meaning:
      'Added to `volumes` of every child. It wins if a child mounts the same path. The variable holds a YAML list.',
    shape: listOf(located(volume), { orOne: true }),
  },
  volumes_from: {
    variables: ['APP_VOLUMES_FROM'],
    yaml: true,
    key: true,
    otherwise: 'none',
    meaning: 'Added to `volumes_from` of every other child. The variable holds a YAML list.',
    shape: listOf(located(volumesFrom), { orOne: true }),
  },
  environment: {
    variables: [],
    key: true,
    otherwise: 'none',
    meaning: 'Variables for every child. They win over those of a child.',
    shape: environmentPairs,
  },
  docker_run: {
    variables: ['DOCKER_RUN'],
    key: false,
    otherwise: 'none',
    meaning:
      'One more child, written as for `docker run`: options, an image, its command. It starts after the children in serfnode.yml and works like them.',
    shape: located(dockerRun),
  },
  docker_name: {
    variables: ['DOCKER_NAME'],
    key: false,
    default: 'app_docker_run',
    meaning: 'The name of the child in `DOCKER_RUN`.',
    shape: matching("the name of a child: letters, digits, '_', '.' and '-'", CHILD_NAME),
  },
  ...apiSettings,
  host_prefix: {
    variables: ['HOST_PREFIX'],
    key: false,
    default: '/host',
    meaning: "The folder in which the host's root is mounted, if it is (`-v /:/host`).",
    shape: absolutePath,
  },
  docker_socket: {
    variables: ['DOCKER_SOCKET'],
    key: false,
    otherwise: '/var/run or /run/docker.sock',
    meaning: "Docker's socket. It is looked for at this path and below `HOST_PREFIX`.",
    shape: socketPath,
  },
  dns: {
    variables: ['SERFNODE_DNS'],
    key: true,
    default: true,
    meaning:
      '`false` or `off`: the names of the cluster are only in the hosts file, not in DNS. DNS turns itself off when a child has port 53.',
    shape: boolean,
  },
  reconnect_timeout: {
    variables: ['SERFNODE_RECONNECT_TIMEOUT'],
    key: true,
    default: 86_400_000,
    otherwise: '24h',
    meaning:
      'How long Serf itself keeps a failed member in its list. Nodes try to reach the member for longer.',
    shape: duration,
  },
  log_level: {
    variables: ['SERFNODE_LOG_LEVEL'],
    key: true,
    default: 'info',
    meaning:
      "The least important messages to log: `debug`, `info`, `warn` or `error`. `debug` also shows Serf's own log.",
    shape: oneOf(['debug', 'info', 'warn', 'error']),
  },
}

/** The table as a list. */
export const settingList: readonly (Setting<unknown> & { name: keyof NodeValues })[] =
  Object.entries<Setting<never>>(settings as never).map(([name, setting]) => ({
    ...(setting as Setting<unknown>),
    name: name as keyof NodeValues,
  }))
