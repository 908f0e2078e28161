// What `planRouter` must know about this host, besides the topology.
import type { LegacyBackends } from '../migrations/proxied-replicas.ts'
import type { AddressesByKey } from './assign-addresses.ts'
import type { LinkAddresses } from './link-addresses.ts'

/** A role, a service on the legacy network, or the node's API. Its connections go through the node's proxy. */
export type ProxyTarget = {
  /** `role NAME`, or `PROJECT/SERVICE`. */
  key: string
  /** Absent for a role. */
  project?: string
  /** In lower case, each ending in `.serf`. */
  names: readonly string[]
  /** Its address on the router's uplink. */
  address: string
  /** If present, these networks reach it, internal ones too, and no others. */
  networks?: readonly string[]
}

/** By network name, then by the key of a service or of a proxy target. */
export type ExportAddresses = Readonly<Record<string, AddressesByKey>>

export type RouterContext = {
  /** By name: the ids of the Docker networks that exist on this host. */
  dockerIds: ReadonlyMap<string, string>
  links: LinkAddresses
  exports: ExportAddresses
  proxyTargets: readonly ProxyTarget[]
  legacyBackends: LegacyBackends
  /** The host can set its port table, which brings the answers to outsiders back to the router. */
  hasPortTable?: boolean
  /** Services and roles also have names that end in `.service.consul`. */
  hasConsulNames?: boolean
}
