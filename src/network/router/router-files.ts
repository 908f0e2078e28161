import { renderWireGuardConfig } from '../tunnel/wireguard-config.ts'
import { renderNftables } from './render-nftables.ts'
import { renderUnbound } from './render-unbound.ts'
import type { RouterConfig } from './router-config.ts'
import { type RouterLayout, type RouterUplink, toRouterLayout } from './router-layout.ts'

/** By name. The router keeps them, and needs nothing else after a restart. */
export type RouterFiles = Readonly<Record<string, string>>

export const renderRouterFiles = (config: RouterConfig, uplink: RouterUplink): RouterFiles => {
  const layout = toRouterLayout(config, uplink)
  const dnsFiles = Object.entries(renderUnbound(config.views, layout, uplink.node))
  return {
    'rules.nft': toText(renderNftables(layout, uplink.allowsTable)),
    addresses: toText(renderAddresses(layout)),
    backends: toText(renderBackends(layout)),
    ...Object.fromEntries(dnsFiles.map(([name, lines]) => [name, toText(lines)])),
    'wg0.conf': renderWireGuardConfig(config.tunnel),
  }
}

/** The input of the `apply` script: the files that differ from those that the router has. */
export const packChangedFiles = (files: RouterFiles, saved: RouterFiles): string =>
  Object.entries(files)
    .filter(([name, text]) => text !== saved[name])
    .map(([name, text]) => `#file ${name}\n${text}`)
    .join('')
    .concat('#end\n')

const toText = (lines: readonly string[]): string => [...lines, ''].join('\n')

/**
 * The input of the `sync-addresses` script. Each line has a kind, an address, and the router's IPv4
 * address on the interface that answers ARP or NDP for it.
 */
const renderAddresses = ({ uplink, subnets, virtual, remote }: RouterLayout): string[] => [
  ...[uplink, ...subnets].flatMap(({ router, interfaceAt }) =>
    interfaceAt === undefined ? [] : `own ${router} ${interfaceAt}`,
  ),
  ...virtual.flatMap(({ address, subnet }) =>
    subnet ? `virtual ${address} ${subnet.interfaceAt}` : [],
  ),
  ...remote.map(({ address, subnet }) => `remote ${address} ${subnet.interfaceAt ?? '-'}`),
]

/** Pairs of a virtual address and a backend, sorted for `comm`. */
const renderBackends = ({ virtual }: RouterLayout): string[] =>
  virtual.flatMap(({ address, backends }) => backends.map((to) => `${address} ${to}`)).sort()
