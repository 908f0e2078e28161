import type { KeyPair, Route } from '../../spec/ingress/routes.ts'
import type { IngressSettings } from '../../spec/ingress/settings.ts'

type RouteService = {
  /** `PROJECT/SERVICE`. */
  owner?: string
  /** Its export address. Without one the service is stopped, and its routes answer 503. */
  address: string | undefined
  /** For `sticky`: an address for each replica, which stays when the replica is replaced. */
  replicas?: readonly { slot: string; address: string }[] | undefined
  /** The addresses of its outdated replicas, if it has any, and of its current ones. */
  releases?: { outdated: string; current: string } | undefined
}

/** Everything that the proxy of one host is configured from. */
export type ProxyInput = {
  routes: readonly (Route & RouteService)[]
  /** By name, the user's own among them. */
  certificates: ReadonlyMap<string, KeyPair>
  /** Of the ACME account. */
  thumbprint: string | undefined
  settings: IngressSettings
  /** Sources in these ranges stand for a visitor whose address is hidden, such as the router. */
  hiddenRanges: readonly string[]
  /** Those of the cluster's hosts, which their containers have too. Only some routes and settings need them. */
  hostAddresses?: readonly string[]
  /** A connection from `source` comes from a container of this host, which counts as `hostAddress`. */
  hairpins?: readonly { source: string; hostAddress: string; isTrusted: boolean }[]
}
