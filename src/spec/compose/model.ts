// A Compose project in the canonical form that `docker compose config --format json` prints: every
// value is in its long syntax, host paths are absolute, and a key with an empty value is absent.

import type {
  ComposeBlkioConfig,
  ComposeBuild,
  ComposeBytes,
  ComposeCommand,
  ComposeDependency,
  ComposeDeploy,
  ComposeDevice,
  ComposeDeviceRequest,
  ComposeDuration,
  ComposeEnvFile,
  ComposeFileReference,
  ComposeHealthcheck,
  ComposeHook,
  ComposeMount,
  ComposeNetworkAttachment,
  ComposePort,
  ComposePreStartHook,
  ComposeUlimits,
  ComposeVariables,
  ComposeWatchRule,
  ProjectExtension,
  ServiceExtension,
  StringMap,
  SubnetPoolSetting,
} from './model-parts.ts'
import type { VolumeExtension } from './policy-model.ts'

export type * from './model-parts.ts'

export type ComposeService = {
  annotations?: StringMap
  attach?: boolean
  blkio_config?: ComposeBlkioConfig
  build?: ComposeBuild
  cap_add?: readonly string[]
  cap_drop?: readonly string[]
  cgroup?: 'host' | 'private'
  cgroup_parent?: string
  command?: ComposeCommand
  configs?: readonly ComposeFileReference[]
  container_name?: string
  cpu_count?: number
  cpu_percent?: number
  cpu_period?: number
  cpu_quota?: number
  cpu_rt_period?: number
  cpu_rt_runtime?: number
  cpu_shares?: number
  cpus?: number
  cpuset?: string
  credential_spec?: { config?: string; file?: string; registry?: string }
  /** Includes the services that `links`, `volumes_from` and the `service:` modes name. */
  depends_on?: Readonly<Record<string, ComposeDependency>>
  deploy?: ComposeDeploy
  develop?: { watch?: readonly ComposeWatchRule[] }
  device_cgroup_rules?: readonly string[]
  devices?: readonly ComposeDevice[]
  dns?: readonly string[]
  dns_opt?: readonly string[]
  dns_search?: readonly string[]
  domainname?: string
  entrypoint?: ComposeCommand
  /** Absent once the files have been read into `environment`. */
  env_file?: readonly ComposeEnvFile[]
  environment?: ComposeVariables
  /** Each is like `80`, `53/udp` or `8000-8010`. */
  expose?: readonly string[]
  external_links?: readonly string[]
  /** Each is `name=address`. */
  extra_hosts?: readonly string[]
  gpus?: readonly ComposeDeviceRequest[]
  group_add?: readonly string[]
  healthcheck?: ComposeHealthcheck
  hostname?: string
  image?: string
  init?: boolean
  ipc?: string
  isolation?: string
  /** Absolute paths. */
  label_file?: readonly string[]
  labels?: StringMap
  links?: readonly string[]
  logging?: { driver?: string; options?: StringMap }
  mac_address?: string
  mem_limit?: ComposeBytes
  mem_reservation?: ComposeBytes
  mem_swappiness?: ComposeBytes
  memswap_limit?: ComposeBytes
  models?: Readonly<Record<string, { endpoint_var?: string; model_var?: string } | null>>
  network_mode?: string
  networks?: Readonly<Record<string, ComposeNetworkAttachment | null>>
  oom_kill_disable?: boolean
  oom_score_adj?: number
  pid?: string
  pids_limit?: number
  platform?: string
  ports?: readonly ComposePort[]
  post_start?: readonly ComposeHook[]
  pre_start?: readonly ComposePreStartHook[]
  pre_stop?: readonly ComposeHook[]
  privileged?: boolean
  profiles?: readonly string[]
  provider?: { type: string; options?: Readonly<Record<string, readonly string[]>> }
  /** `always`, `never`, `missing`, `build`, `refresh`, `daily`, `weekly`, or like `every_1d12h`. */
  pull_policy?: string
  /** A period such as `1d12h`, in the units `w`, `d`, `h`, `m` and `s`. */
  pull_refresh_after?: string
  read_only?: boolean
  /** `no`, `always`, `unless-stopped`, `on-failure`, or like `on-failure:3`. */
  restart?: string
  runtime?: string
  scale?: number
  secrets?: readonly ComposeFileReference[]
  security_opt?: readonly string[]
  shm_size?: ComposeBytes
  stdin_open?: boolean
  stop_grace_period?: ComposeDuration
  stop_signal?: string
  storage_opt?: StringMap
  sysctls?: StringMap
  /** Each is `PATH` or `PATH:OPTIONS`. */
  tmpfs?: readonly string[]
  tty?: boolean
  ulimits?: ComposeUlimits
  use_api_socket?: boolean
  user?: string
  userns_mode?: string
  uts?: string
  volumes?: readonly ComposeMount[]
  volumes_from?: readonly string[]
  working_dir?: string
  'x-serfnode'?: ServiceExtension
}

/** What all top-level resources have. `name` is the name that the engine knows. */
type ComposeResource = { name: string; external?: boolean; labels?: StringMap }

export type ComposeVolume = ComposeResource & {
  driver?: string
  driver_opts?: StringMap
  'x-serfnode'?: VolumeExtension
}

export type ComposeNetwork = ComposeResource & {
  driver?: string
  driver_opts?: StringMap
  attachable?: boolean
  enable_ipv4?: boolean
  enable_ipv6?: boolean
  internal?: boolean
  ipam?: {
    driver?: string
    config?: readonly {
      subnet?: string
      ip_range?: string
      gateway?: string
      aux_addresses?: StringMap
    }[]
    options?: StringMap
  }
  'x-serfnode'?: SubnetPoolSetting
}

/** The IPv4 range from which networks without a subnet get one. A network's overrides the project's. */

export type ComposeConfig = ComposeResource & {
  /** An absolute path. */
  file?: string
  /** The name of the variable that has the content. */
  environment?: string
  content?: string
  template_driver?: string
}

export type ComposeSecret = Omit<ComposeConfig, 'content'> & {
  driver?: string
  driver_opts?: StringMap
}

export type ComposeModel = {
  name?: string
  model: string
  context_size?: number
  runtime_flags?: readonly string[]
}

export type ComposeProject = {
  name: string
  services: Readonly<Record<string, ComposeService>>
  networks?: Readonly<Record<string, ComposeNetwork>>
  volumes?: Readonly<Record<string, ComposeVolume>>
  configs?: Readonly<Record<string, ComposeConfig>>
  secrets?: Readonly<Record<string, ComposeSecret>>
  models?: Readonly<Record<string, ComposeModel>>
  'x-serfnode'?: ProjectExtension
}
