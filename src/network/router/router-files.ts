import { renderWireGuardConfig } from '../tunnel/wireguard-config.ts'
import { renderAddresses, renderBackends } from './render-addresses.ts'
import { renderNftables } from './render-nftables.ts'
import { renderUnbound } from './render-unbound.ts'
import type { RouterConfig } from './router-config.ts'
import { type RouterUplink, toRouterLayout } from './router-layout.ts'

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
