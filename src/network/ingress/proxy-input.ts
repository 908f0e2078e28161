import type { KeyPair, Route } from '../../spec/ingress/routes.ts'
import type { IngressSettings } from '../../spec/ingress/settings.ts'

/** Everything that the proxy of one host is configured from. */
export type ProxyInput = {
  /** `address` is the service's export address. Without one the service is stopped, and its routes answer 503. */
  routes: readonly (Route & { address: string | undefined })[]
  /** By name, the user's own among them. */
  certificates: ReadonlyMap<string, KeyPair>
  /** Of the ACME account. */
  thumbprint: string | undefined
  settings: IngressSettings
  /** Sources in these ranges stand for a visitor whose address is hidden, such as the router. */
  hiddenRanges: readonly string[]
}
