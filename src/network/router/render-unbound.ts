// The part of Unbound's configuration that changes. The image has the rest, as `router/unbound.conf`.
//
// Unbound's own views cannot share records, and a copy for each container would run into millions.
// So they hold only the overrides. The records of a `DnsView` are a response policy zone (RPZ), which
// Unbound consults next, and which applies to the clients with its tag.
import { stableHash } from '../../lib/hash.ts'
import { createRangeLookup, ipFamily, isAddress, normalizeIp } from '../../lib/ip.ts'
import { toReverseZones, toZoneFileName } from './dns-names.ts'
import type { DnsOverride, DnsRecord, DnsView } from './router-config.ts'
import { type RouterLayout, validRanges } from './router-layout.ts'

const SAVED_FILES = '/var/lib/router'
/** A change in the list of tags makes Unbound drop the queries in progress, so it has spare ones. */
const TAG_BATCH = 64
const CLOSED_TAG = 'closed'

type PolicyZone = { name: string; isTagged: boolean; lines: string[] }

/** The lines of `views.conf` and of the zone files that it refers to, by file name. */
export const renderUnbound = (
  views: readonly DnsView[],
  layout: RouterLayout,
  nodeAddress: string,
): Record<string, string[]> => {
  const attached = [layout.uplink, ...layout.subnets].flatMap(({ cidr, interfaceAt }) =>
    interfaceAt === undefined ? [] : cidr,
  )
  // The first zone that has a name decides.
  const zones: PolicyZone[] = [
    ...views.map((view, index) => ({
      name: tagOf(index),
      isTagged: true,
      lines: renderZone(view),
    })),
    { name: CLOSED_TAG, isTagged: true, lines: [renderNoSuchName('')] },
    // A view has all the names of these zones that its clients may know.
    {
      name: 'private',
      isTagged: false,
      lines: ['serf.', ...attached.flatMap(toReverseZones)].map(renderNoSuchName),
    },
  ]
  const tagCount = Math.ceil(views.length / TAG_BATCH) * TAG_BATCH
  const tags = [CLOSED_TAG, ...Array.from({ length: tagCount }, (_, index) => tagOf(index))]
  const config = [
    'server:',
    `  define-tag: "${tags.join(' ')}"`,
    // The router's own resolver knows the containers of all its networks. Hide its answers.
    ...attached.map((cidr) => `  response-ip: ${cidr} always_nxdomain`),
    ...views.flatMap((view, index) => renderClients(view, index, attached)),
    ...zones.flatMap(renderZoneClause),
    ...findShadowedNames(views).flatMap((name) => [
      'forward-zone:',
      `  name: "${name}"`,
      `  forward-addr: ${nodeAddress}`,
      '  forward-no-cache: yes',
    ]),
  ]
  const files = zones.map(({ name, lines }) => [`${name}.zone`, lines])
  return { ...Object.fromEntries(files), 'views.conf': config }
}

const tagOf = (index: number): string => `v${index}`

/** One of Unbound's views for each override, and one for the remaining clients. */
const renderClients = (view: DnsView, index: number, subnets: readonly string[]): string[] => {
  const { overrides = [], otherNames } = view
  const overridden = new Set(overrides.flatMap(({ clients }) => clients))
  const rest = { clients: view.clients.filter((client) => !overridden.has(client)), records: [] }
  const findSubnet = createRangeLookup(subnets, String)
  const tags = otherNames === 'nxdomain' ? `${tagOf(index)} ${CLOSED_TAG}` : tagOf(index)
  return [rest, ...overrides].flatMap((group, number) => {
    const [name, ranges] = [`${tagOf(index)}-${number}`, clientRanges(group)]
    return [
      'server:',
      ...ranges.flatMap((range) => [
        `  access-control: ${range} ${otherNames === 'refuse' ? 'refuse_non_local' : 'allow'}`,
        `  access-control-tag: ${range} "${tags}"`,
        `  access-control-view: ${range} ${name}`,
      ]),
      'view:',
      `  name: ${name}`,
      '  view-first: yes',
      // In a transparent zone a name with records has no others, and the names around it are untouched.
      '  local-zone: "." transparent',
      ...[...new Set(ranges.flatMap((range) => findSubnet(range) ?? []))].map(
        (cidr) => `  response-ip: ${cidr} always_transparent`,
      ),
      ...group.records.flatMap(renderRecord).map((record) => `  local-data: "${record}"`),
    ]
  })
}

const clientRanges = ({ clients }: DnsOverride): string[] =>
  validRanges(clients).map((range) =>
    range.includes('/') ? range : `${range}/${ipFamily(range) === 4 ? 32 : 128}`,
  )

/** The hash changes `views.conf` with the zone file, which makes the router reload both. */
const renderZoneClause = ({ name, isTagged, lines }: PolicyZone): string[] => [
  `rpz: # ${stableHash(lines.join('\n'))}`,
  `  name: ${name}.`,
  `  zonefile: ${SAVED_FILES}/${name}.zone`,
  ...(isTagged ? [`  tags: ${name}`] : []),
]

const renderZone = ({ records, locations = [], pointers }: DnsView): string[] => [
  ...records.filter(({ name }) => !isPolicySyntax(name)).flatMap(renderRecord),
  ...locations.flatMap(({ names, port, target, address }) => [
    ...renderRecord({ name: target, addresses: [address] }),
    ...names
      .flatMap((name) => toZoneFileName(name) ?? [])
      .map((name) => `${name.slice(0, -1)} 0 SRV 1 1 ${port} ${toZoneFileName(target)}`),
  ]),
  ...pointers.flatMap(({ address, name: text }) => {
    const name = toZoneFileName(text)
    return name && isAddress(address) ? `${toReverseName(address)} 0 PTR ${name}` : []
  }),
]

/** Names that a policy zone would take for a wildcard or a rule, or that leave no room for its own. */
const isPolicySyntax = (name: string): boolean =>
  /^\*(\.|$)|(^|\.)rpz-[a-z-]+\.?$/.test(name) || Buffer.byteLength(name) > 240

/** The owner is written without the final dot, which makes it relative to a policy zone. */
const renderRecord = ({ name: text, addresses }: DnsRecord): string[] => {
  const name = toZoneFileName(text)?.slice(0, -1)
  if (name === undefined) return []
  return addresses
    .filter((address) => isAddress(address))
    .map((to) => `${name} 0 ${ipFamily(to) === 4 ? 'A' : 'AAAA'} ${to}`)
}

const toReverseName = (address: string): string =>
  toReverseZones(`${normalizeIp(address)}/${ipFamily(address) === 4 ? 32 : 128}`)
    .join('')
    .slice(0, -1)

/** NXDOMAIN for every name below `zone`. */
const renderNoSuchName = (zone: string): string => `${`*.${zone}`.slice(0, -1)} 0 CNAME .`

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
