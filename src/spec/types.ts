/** One mount of a child. `source` absent: an anonymous volume, or a folder in memory. */
export type ChildMount = {
  type: 'bind' | 'volume' | 'tmpfs'
  source?: string
  target: string
  read_only: boolean
  /** In Docker's words: `z`, `Z`, `nocopy`, `rshared`, ... */
  options?: string[]
  /** Of a tmpfs: the most bytes, and its rights. */
  size?: number
  mode?: number
}

/** One port a child serves, as the node should publish it. */
export type ChildPort = {
  container: number
  protocol: 'tcp' | 'udp'
  /** The host's port; absent: any free one. */
  host?: number
  /** The host's address to bind; absent: all. */
  address?: string
}

/** `sibling:alias`: `alias` resolves to the own node in its children. */
export type ChildLink = { child: string; alias: string }

/** How the engine finds out whether a child is well; what is absent is as the image has it. Durations in ms. */
export type HealthCheck = {
  /** `['CMD', 'curl', ...]`, `['CMD-SHELL', 'curl ...']`, or `['NONE']`. */
  test?: string[]
  interval?: number
  timeout?: number
  retries?: number
  start_period?: number
  start_interval?: number
}

/** What happens when a child ends; `times`: so many restarts after failures in a row. */
export type RestartPolicy = {
  policy: 'always' | 'unless-stopped' | 'on-failure' | 'no'
  times?: number
}

/** A child is restarted when it has been unhealthy for `after` ms, so often in a row. */
export type UnhealthyRestarts = { after: number; times: number }

/** What must be true of another child before this one starts. */
export type ChildDependency = {
  child: string
  condition: 'service_started' | 'service_healthy' | 'service_completed_successfully'
}

/** A config or secret, as the child gets it before each start. */
export type InjectedFile = { path: string; content: Buffer; uid: number; gid: number; mode: number }

/** A file in a child that is made from the members of the cluster, and made anew when they change. */
export type TemplateSettings = {
  /** In Liquid. */
  text: string
  path: string
  check?: string[]
  signal?: string
  command?: string[]
  /** Ms: at most one change in this time. */
  every: number
  uid: number
  gid: number
  mode: number
}

/** One child as `serfnode.yml` asks for it, checked and filled up. Field names are the YAML keys. */
export type ChildSettings = HostConfigSettings & {
  name: string
  image: string
  /** When to pull: always, when the engine lacks the image, or never. */
  pull: 'always' | 'missing' | 'never'
  command?: string[]
  entrypoint?: string[]
  /** env_file and environment merged, with `serfnode.environment` winning. */
  environment: Record<string, string>
  volumes: ChildMount[]
  /** Names of sibling children; `container:NAME` is any other container of the engine. */
  volumes_from: string[]
  working_dir?: string
  user?: string
  privileged: boolean
  cap_add: string[]
  cap_drop: string[]
  links: ChildLink[]
  depends_on: ChildDependency[]
  restart: RestartPolicy
  /** Absent: as the image has it. */
  healthcheck?: HealthCheck
  restart_unhealthy: UnhealthyRestarts
  /** Roles that must have a live member before this child starts. */
  needs: string[]
  /** Roles this child uses when they are there; declared only. */
  wants: string[]
  ports: ChildPort[]
  expose: ChildPort[]
  stop_signal?: string
  /** Milliseconds between the stop signal and SIGKILL. */
  stop_grace_period?: number
  /** Mount point to options, e.g. `/run` -> `size=64m`. */
  tmpfs: Record<string, string>
  labels: Record<string, string>
  /** Of `configs` and `secrets`. */
  files: InjectedFile[]
  templates: TemplateSettings[]
  read_only: boolean
  init: boolean
  /** Bytes. */
  mem_limit?: number
  cpus?: number
}

/** One handler as `serfnode.yml` asks for it. */
export type HandlerSettings = {
  /** The path as it is written. */
  name: string
  /** Absolute. */
  file: string
  /** What it hears: `user:deploy`, `query:load`, `member-join`, `*`, ... */
  events: string[]
  /** Milliseconds. */
  timeout?: number
  concurrency?: number
  docker_socket?: boolean
}

/** Variables by their names. */
export type Environment = Readonly<Record<string, string | undefined>>

/** Where to look for the cluster: an address, a name to resolve, or a token. */
export type PeerSetting =
  | { type: 'address'; host: string; port: number }
  | { type: 'token'; token: string }

/** Where the HTTP API listens besides its control socket. */
export type ApiSettings = {
  /** What callers may do there; absent: it listens at the control socket only. */
  right?: 'read' | 'events' | 'control'
  /** On loopback; absent: a child has the port. */
  port?: number
  publish?: { host: string; port: number; token: string }
  /** Names by which it is called besides addresses and localhost. */
  hosts: string[]
}

/** All settings of a node after environment, `serfnode.yml` and defaults were merged and checked. */
export type Settings = {
  role: string
  /** The human name (NODE_NAME); absent: made from role and container id. */
  node_name?: string
  cluster: string
  peers: PeerSetting[]
  /** The token's text, from SERFNODE_TOKEN or the file that SERFNODE_TOKEN_FILE names. */
  token?: string
  insecure: boolean
  /** The address to advertise; absent: found out. */
  serf_ip?: string
  serf_port: number
  rpc_port: number
  /** Of the channel between agents. */
  peer_port: number
  /** At which the forwarder answers those of other nodes. */
  forwarder_port: number
  /** At which the forwarder gets, on loopback, what the children send to names. */
  names_port: number
  /** Those of the ports above that the user gave. */
  given_ports: ('serf_port' | 'rpc_port' | 'peer_port')[]
  /** From where the node is to be reached; absent: found out. */
  reach?: 'engine' | 'hosts'
  /** Ms between the end of the names and that of the children. */
  drain: number
  /** The node runs services of Compose files for its host. */
  host: boolean
  /** How many nodes of the role found together; absent: the children do not wait. */
  founders?: number
  /** The address services are told to be at; absent: serf_ip. */
  service_ip?: string
  service_port: number
  api: ApiSettings
  /** Path of the Docker socket candidates in order, as seen in the node. */
  docker_sockets: string[]
  /** Where the host's root is mounted (2015), `/host`. */
  host_prefix: string
  /** Whether the cluster's names are in DNS too. */
  dns: boolean
  /** How long Serf keeps a member that has failed, in ms. */
  reconnect_timeout: number
  log_level: 'debug' | 'info' | 'warn' | 'error'
  /** In start order. */
  children: ChildSettings[]
  /** Besides those in the folder of handlers. */
  handlers: HandlerSettings[]
}

/** What a child may have of its host, under the YAML keys; what is absent is as the engine has it. */
export type HostConfigSettings = {
  /** Bytes. */
  shm_size?: number
  ulimits?: Ulimit[]
  sysctls?: Record<string, string>
  devices?: Device[]
  gpus?: Gpu[]
  group_add?: string[]
  /** In Docker's words: `label=disable`, `seccomp=` with the whole profile. */
  security_opt?: string[]
  logging?: Logging
  /** Names for all children of the node, since they share its hosts file. */
  extra_hosts?: ExtraHost[]
  /** Whom the node's DNS asks for names outside of the cluster. */
  dns?: string[]
}

/** -1 is no limit. */
export type Ulimit = { name: string; soft: number; hard: number }

/** `source` may also be a device in the words of CDI, `vendor.com/class=name`; it has no `target`. */
export type Device = { source: string; target?: string; permissions?: string }

export type Gpu = {
  driver?: string
  /** -1: all. */
  count?: number
  device_ids?: string[]
  capabilities?: string[]
  options?: Record<string, string>
}

export type Logging = { driver?: string; options?: Record<string, string> }

/** `ip` is an address, or `host-gateway`, the address of the host. */
export type ExtraHost = { name: string; ip: string }
