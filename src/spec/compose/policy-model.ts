// The policies in `x-serfnode`, as `serfnode config` prints them.
import type { DatabaseType, KeepPolicy } from '../service/backup.ts'
import type { AlertFormat } from '../service/policies.ts'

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
export type ComposeAlerts = { [Key in AlertFormat | 'heartbeat']?: string[] } & {
  heartbeat_interval?: string
  resolve_after?: string
}

/** `to` is empty if its variable is. */
export type ComposeBackup = {
  to: string
  cron?: string
  timezone?: string
  keep?: KeepPolicy | 'all'
  environment?: Record<string, string>
  secrets?: string[]
  options?: string[]
  exclude?: string[]
  rehearse?: string
  timeout?: string
}

/** It has `type`, or `dump` and `restore`. */
export type ComposeDump = {
  type?: DatabaseType
  dump?: string[]
  restore?: string[]
  replaces?: string[]
  omits?: string[]
  external?: boolean
}

/** `extensions` has the names that `CREATE EXTENSION` takes. */
export type ComposeDatabase = { owner: string; password: string; extensions?: string[] }

export type VolumeExtension = { standby?: ComposeStandby; replicated?: boolean }

export type ComposeStandby = {
  every: string
  host?: string
  max_age?: string
  consistency?: 'pause' | 'stop' | 'hook'
  max_pause?: string
  hook?: { service: string; before: string[]; after?: string[] }
  failover?: { max_loss: string; after?: string }
}

/** `url` has its scheme, two keys name secrets, and one a file. The others of `ROUTE_KEYS` are in their stored form. */
export type ComposeRoute = {
  url: string
  port?: number
  basic_auth?: string
  certificate?: string
  outage_page?: string
}

export type ComposeAcmeDns = {
  provider: string
  environment?: Record<string, string>
  image?: string
  resolvers?: string[]
}
