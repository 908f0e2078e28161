// The policies in `x-serfnode`, as `serfnode config` prints them.

export type ComposeSchedule = {
  cron: string
  timezone?: string
  deadline?: string
  timeout?: string
}

/** It has `cpu` or `connections`. */
export type ComposeAutoscale = {
  min: number
  max: number
  cpu?: number
  connections?: number
  scale_down_after?: string
}

/** A URL is empty if its variable is. */
export type ComposeAlerts = {
  webhook?: string[]
  ntfy?: string[]
  slack?: string[]
  heartbeat?: string[]
  heartbeat_interval?: string
  resolve_after?: string
}

export type VolumeExtension = { standby?: ComposeStandby }

export type ComposeStandby = {
  every: string
  host?: string
  max_age?: string
  consistency?: 'pause' | 'stop' | 'hook'
  max_pause?: string
  hook?: { service: string; before: string[]; after?: string[] }
  failover?: { max_loss: string; after?: string }
}

/** `url` has its scheme. `basic_auth` and `certificate` name secrets. */
export type ComposeRoute = {
  url: string
  port?: number
  strip_path?: boolean
  redirect_from?: string[]
  basic_auth?: string
  allow?: string[]
  certificate?: string
}

export type ComposeAcmeDns = {
  provider: string
  environment?: Record<string, string>
  image?: string
  resolvers?: string[]
}
