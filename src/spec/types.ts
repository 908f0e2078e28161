// The configuration of a node after parsing and validation, as the rest of the program sees it.
// Field names are the keys of serfnode.yml.

import type { ComposeService } from './compose/model.ts'

/** A mount of a child. Anonymous volumes and tmpfs mounts have no `source`. */
export type ChildMount = {
  type: 'bind' | 'volume' | 'tmpfs'
  source?: string
  target: string
  read_only: boolean
  /** Docker's mount options: `z`, `Z`, `nocopy`, `rshared`, ... */
  options?: string[]
  /** For tmpfs: the size limit in bytes, and the permission bits. */
  size?: number
  mode?: number
}

/** A port that a child listens on, and how the node should publish it. */
export type ChildPort = {
  container: number
  protocol: 'tcp' | 'udp'
  /** The host port; any free port if absent. */
  host?: number
  /** The host address to bind; all addresses if absent. */
  address?: string
}

/** `sibling:alias`: inside the children, `alias` resolves to the local node. */
export type ChildLink = { child: string; alias: string }

/** A Docker health check. Absent fields keep the image's values. Durations are in milliseconds. */
export type HealthCheck = {
  /** `['CMD', 'curl', ...]`, `['CMD-SHELL', 'curl ...']`, or `['NONE']`. */
  test?: string[]
  interval?: number
  timeout?: number
  retries?: number
  start_period?: number
  start_interval?: number
}

/** What happens when a child exits. `times` limits the restarts after consecutive failures. */
export type RestartPolicy = {
  policy: 'always' | 'unless-stopped' | 'on-failure' | 'no'
  times?: number
  /** With `on-failure`: it may be a script, so only a kill from outside counts. An older host ignores this. */
  kills_only?: true
}

/** Restart a child that has been unhealthy for `after` ms, at most `times` times in a row. */
export type UnhealthyRestarts = { after: number; times: number }

/** A condition that another child must meet before this one starts. */
export type ChildDependency = {
  child: string
  condition: 'service_started' | 'service_healthy' | 'service_completed_successfully'
}

/** A config or secret of a child. */
export type InjectedFile = {
  path: string
  content: Buffer
  /** The file in the node from which the content is read again before each start. */
  source?: string
  uid: number
  gid: number
  mode: number
}

/** A file in a child that is rendered from the cluster's members, and again when they change. */
export type TemplateSettings = {
  /** The Liquid source. */
  text: string
  path: string
  check?: string[]
  signal?: string
  command?: string[]
  /** The minimum interval between two updates, in milliseconds. */
  every: number
  uid: number
  gid: number
  mode: number
}

/** A child as declared in serfnode.yml, validated and with defaults applied. */
export type ChildSettings = SharedOptions & {
  name: string
  image: string
  pull: 'always' | 'missing' | 'never'
  command?: string[]
  entrypoint?: string[]
  /** `env_file`, `environment` and `serfnode.environment` merged; later ones win. */
  environment: Record<string, string>
  volumes: ChildMount[]
  /** Names of sibling children, or `container:NAME` for any other container on the engine. */
  volumes_from: string[]
  working_dir?: string
  user?: string
  privileged: boolean
  cap_add: string[]
  cap_drop: string[]
  links: ChildLink[]
  depends_on: ChildDependency[]
  restart: RestartPolicy
  /** The image's health check applies if absent. */
  healthcheck?: HealthCheck
  restart_unhealthy: UnhealthyRestarts
  /** Roles that must have a live member before this child starts. */
  needs: string[]
  /** Roles or services that this child uses if they exist. */
  wants: SoftDependency[]
  ports: ChildPort[]
  expose: ChildPort[]
  stop_signal?: string
  /** Milliseconds between the stop signal and SIGKILL. */
  stop_grace_period?: number
  /** Mount point to options, e.g. `/run` -> `size=64m`. */
  tmpfs: Record<string, string>
  labels: Record<string, string>
  /** From `configs` and `secrets`. */
  files: InjectedFile[]
  templates: TemplateSettings[]
  read_only: boolean
  init: boolean
  /** Bytes. */
  mem_limit?: number
  cpus?: number
  /** Bytes. */
  shm_size?: number
  group_add?: string[]
  /** In Docker's syntax: `label=disable`, or `seccomp=` followed by the whole profile. */
  security_opt?: string[]
  /** These apply to all children of the node, because they share its hosts file. */
  extra_hosts?: ExtraHost[]
  /** Upstream servers of the node's DNS, for names outside the cluster. */
  dns?: string[]
}

/** A role or service that a child uses if it exists. `wait`: how long to wait for it, in milliseconds. */
export type SoftDependency = { name: string; wait: number }

/** A handler as declared in serfnode.yml. */
export type HandlerSettings = {
  /** The path as written in the file. */
  name: string
  /** The absolute path. */
  file: string
  /** The events that it receives: `user:deploy`, `query:load`, `member-join`, `*`, ... */
  events: string[]
  /** Milliseconds. */
  timeout?: number
  concurrency?: number
  docker_socket?: boolean
}

/** Environment variables by name. */
export type Environment = Readonly<Record<string, string | undefined>>

/** Where to look for the cluster: an address, a name to resolve, or a token. */
export type PeerSetting =
  | { type: 'address'; host: string; port: number }
  | { type: 'token'; token: string }

/** Where the HTTP API listens in addition to its control socket. */
export type ApiSettings = {
  /** What callers may do. If absent, the API listens on the control socket only. */
  right?: 'read' | 'events' | 'control'
  /** The loopback port; absent if a child uses it. */
  port?: number
  publish?: { host: string; port: number; token: string }
  /** Consul's API, if it is on. */
  consul?: { port: number; publish?: { host: string; port: number; token: string } }
  /** Serves only `/metrics`, without a token. */
  metrics?: { host: string; port: number }
  /** Accepted host names, in addition to IP addresses and localhost. */
  hosts: string[]
}

/** All settings of a node: the environment, serfnode.yml and the defaults, merged and validated. */
export type Settings = {
  role: string
  /** The display name (NODE_NAME); derived from the role and the container id if absent. */
  node_name?: string
  cluster: string
  peers: PeerSetting[]
  /** The token's text, from SERFNODE_TOKEN or the file that SERFNODE_TOKEN_FILE names. */
  token?: string
  insecure: boolean
  /** The address to advertise; detected if absent. */
  serf_ip?: string
  serf_port: number
  rpc_port: number
  /** The port of the channel between agents. */
  peer_port: number
  /** The port on which the proxy accepts connections from other nodes' proxies. */
  forwarder_port: number
  /** The loopback port on which the proxy receives the children's connections to service names. */
  names_port: number
  /** Which of the ports above the user set explicitly. */
  given_ports: ('serf_port' | 'rpc_port' | 'peer_port')[]
  /** From where the node must be reachable; detected if absent. */
  reach?: 'engine' | 'hosts'
  /** Where the cluster's ports listen on the host; depends on the host if absent. */
  cluster_bind?: 'address' | 'all'
  /** Milliseconds between withdrawing the node's names and stopping its children. */
  drain: number
  /** Whether the node runs Compose services for its host. */
  host: boolean
  /** How many nodes of this role bootstrap together. If absent, the children do not wait. */
  founders?: number
  /** The address advertised for services; `serf_ip` if absent. */
  service_ip?: string
  service_port: number
  api: ApiSettings
  /** Paths inside the node at which to look for the Docker socket, in order. */
  docker_sockets: string[]
  /** Where the host's root directory is mounted, `/host` by default (from Serfnode 2015). */
  host_prefix: string
  /** Whether the cluster's names are also served by DNS. */
  dns: boolean
  /** How long Serf keeps a failed member, in milliseconds. */
  reconnect_timeout: number
  log_level: 'debug' | 'info' | 'warn' | 'error'
  /** In start order. */
  children: ChildSettings[]
  /** In addition to those found in the `handlers` folder. */
  handlers: HandlerSettings[]
}

/** The options of a child that have the same form as those of a Compose service. */
export type SharedOptions = Pick<
  ComposeService,
  | 'annotations'
  | 'blkio_config'
  | 'cgroup'
  | 'cgroup_parent'
  | 'cpu_period'
  | 'cpu_quota'
  | 'cpu_rt_period'
  | 'cpu_rt_runtime'
  | 'cpu_shares'
  | 'cpuset'
  | 'device_cgroup_rules'
  | 'devices'
  | 'gpus'
  | 'logging'
  | 'mem_reservation'
  | 'mem_swappiness'
  | 'memswap_limit'
  | 'oom_kill_disable'
  | 'oom_score_adj'
  | 'pids_limit'
  | 'runtime'
  | 'storage_opt'
  | 'sysctls'
  | 'ulimits'
>

/** `ip` is an IP address, or `host-gateway` for the address of the host. */
export type ExtraHost = { name: string; ip: string }
