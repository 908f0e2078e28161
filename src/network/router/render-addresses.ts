import type { RouterLayout } from './router-layout.ts'

/**
 * The input of the `sync-addresses` script. Each line has a kind, an address, and the router's IPv4
 * address on the interface that answers ARP or NDP for it.
 */
export const renderAddresses = ({ uplink, subnets, virtual, remote }: RouterLayout): string[] => [
  ...[uplink, ...subnets].flatMap(({ router, interfaceAt }) =>
    interfaceAt === undefined ? [] : `own ${router} ${interfaceAt}`,
  ),
  ...virtual.flatMap(({ address, subnet }) =>
    subnet ? `virtual ${address} ${subnet.interfaceAt}` : [],
  ),
  ...remote.map(({ address, subnet }) => `remote ${address} ${subnet.interfaceAt ?? '-'}`),
]

/** Pairs of a virtual address and a backend, sorted for `comm`. */
export const renderBackends = ({ virtual }: RouterLayout): string[] =>
  virtual.flatMap(({ address, backends }) => backends.map((to) => `${address} ${to}`)).sort()
