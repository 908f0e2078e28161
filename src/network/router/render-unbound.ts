// The part of Unbound's configuration that changes. The image has the rest, as `router/unbound.conf`.
import { contains, ipFamily, isAddress } from '../../lib/ip.ts'
import { toReverseZones, toZoneFileName } from './dns-names.ts'
import type { DnsView } from './router-config.ts'
import { type RouterLayout, validRanges } from './router-layout.ts'

export const renderUnbound = (
  views: readonly DnsView[],
  layout: RouterLayout,
  nodeAddress: string,
): string[] => {
  const attached = [layout.uplink, ...layout.subnets].flatMap(({ cidr, interfaceAt }) =>
    interfaceAt === undefined ? [] : cidr,
  )
  return [
    'server:',
    // The router's own resolver knows the containers of all its networks. Hide its answers.
    ...attached.flatMap((cidr) => [
      `  response-ip: ${cidr} always_nxdomain`,
      ...toReverseZones(cidr).map((zone) => `  local-zone: "${zone}" static`),
    ]),
    ...views.flatMap(renderAccess),
    ...views.flatMap((view, index) => renderView(view, index, attached)),
    ...findShadowedNames(views).flatMap((name) => [
      'forward-zone:',
      `  name: "${name}"`,
      `  forward-addr: ${nodeAddress}`,
      '  forward-no-cache: yes',
    ]),
  ]
}

const clientRanges = ({ clients }: DnsView): string[] =>
  validRanges(clients).map((range) =>
    range.includes('/') ? range : `${range}/${ipFamily(range) === 4 ? 32 : 128}`,
  )

const renderAccess = (view: DnsView, index: number): string[] =>
  clientRanges(view).flatMap((range) => [
    `  access-control: ${range} ${view.otherNames === 'refuse' ? 'refuse_non_local' : 'allow'}`,
    `  access-control-view: ${range} v${index}`,
  ])

/** In a transparent zone a name with records has no others, and the names around it are untouched. */
const renderView = (view: DnsView, index: number, subnets: readonly string[]): string[] => {
  const clients = clientRanges(view)
  return [
    'view:',
    `  name: v${index}`,
    '  view-first: yes',
    `  local-zone: "." ${view.otherNames === 'nxdomain' ? 'static' : 'transparent'}`,
    ...subnets
      .filter((cidr) => clients.some((client) => contains(cidr, client)))
      .map((cidr) => `  response-ip: ${cidr} always_transparent`),
    ...view.records.flatMap(({ name: text, addresses }) => {
      const name = toZoneFileName(text)
      if (name === undefined) return []
      return addresses
        .filter((address) => isAddress(address))
        .map((to) => `  local-data: "${name} 0 ${ipFamily(to) === 4 ? 'A' : 'AAAA'} ${to}"`)
    }),
    ...view.pointers.flatMap(({ address, name: text }) => {
      const name = toZoneFileName(text)
      return name && isAddress(address) ? `  local-data-ptr: "${address} 0 ${name}"` : []
    }),
  ]
}

/**
 * A container's alias or hostname may be a public name, such as `cloud.example.com`. The router's
 * resolver answers it with the container's address, so clients on other networks must get the public
 * one through the node, which is on no such network.
 */
const findShadowedNames = (views: readonly DnsView[]): string[] => {
  const forwarding = views.filter(({ otherNames }) => otherNames === 'forward')
  const local = new Set(views.flatMap(({ clients }) => clients))
  const candidates = new Set<string>()
  for (const { records } of views)
    for (const { name, addresses } of records)
      if (mayBePublic(name) && addresses.some((address) => local.has(address))) candidates.add(name)
  const known = forwarding.map(({ records }) => new Set(records.map(({ name }) => name)))
  return [...candidates]
    .filter((name) => known.some((names) => !names.has(name)))
    .flatMap((name) => toZoneFileName(name) ?? [])
}

const mayBePublic = (name: string): boolean => /\.[a-z]+$/.test(name) && !name.endsWith('.serf')
