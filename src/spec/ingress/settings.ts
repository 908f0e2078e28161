// The settings of ingress that `serfnode host set` stores, after parsing.

export type IngressSettings = {
  /** Undefined for Let's Encrypt, and then the cluster signs local names itself. */
  acmeDirectory?: string
  /** PEM: the authority that has signed the certificate of the directory's server. */
  acmeCa?: string
  acmeEmail?: string
  /** What each host publishes. */
  ports: { http: number; https: number }
  hasIpv6: boolean
  /** IPv4. */
  floatingAddress?: string
  /** Load balancers in front of the hosts, and how they pass the visitor's address on. */
  trustedProxies?: { ranges: readonly string[]; via: 'x-forwarded-for' | 'proxy-protocol' }
}
