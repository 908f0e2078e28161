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
