import { isHostName } from '../../cluster/catalog/host-name.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsName, nodeDnsNames } from '../../cluster/catalog/node-names.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import { allMembersName, type Endpoint } from '../endpoints/endpoint.ts'
import { hasEndpoint } from '../endpoints/endpoint-view.ts'
import { foreignNames, layOut, parseHosts } from './managed-block.ts'

/** Why a name is not in the file. */
export type OmissionReason =
  | 'not a host name'
  | 'defined by a line that is not ours'
  | 'an alias of this node'
  | 'given an address by extra_hosts'
  | 'another role differs only in case'

export type OmittedHostName = { name: string; reason: OmissionReason }

export type HostsEntry = { name: string; ip: string }

export type DesiredHosts = {
  services: readonly NodeInfo[]
  /** Names for the own node; they win over a role of that name. */
  aliases: readonly string[]
  /** Names that the user gave an address; they win over roles, too. */
  extra?: readonly HostsEntry[]
  /** The node itself, unless something else has its name. */
  own?: HostsEntry
  /** Where names lead from here; absent: each to the address of its service. */
  endpoints?: ReadonlyMap<string, Endpoint>
}

const SAME = 'another role differs only in case'

/**
 * The hosts file as it should be, made from what it is: foreign lines untouched and first, then
 * one line a name. A role is at its oldest live member, whose own name comes first: by that the address
 * is called. With `ways`, `all.ROLE` is at all of a role. Both texts are latin1.
 */
export const renderHosts = (
  current: string,
  wish: DesiredHosts,
): { text: string; leftOut: OmittedHostName[] } => {
  const { aliases, extra = [] } = wish
  const own = wish.own ? [wish.own] : []
  const fixed = [...aliases.map((name) => ({ name, ip: '127.0.0.1' })), ...extra, ...own]
  const parsed = parseHosts(
    current,
    fixed.map(({ name, ip }) => `${ip}\t${name}`),
  )
  const foreign = foreignNames(parsed.foreign)
  const names = new Map<string, string>()
  const taken = new Map<string, OmissionReason>(
    [...foreign].map((name) => [name, 'defined by a line that is not ours']),
  )
  const leftOut: OmittedHostName[] = []
  const add = (name: string, before: string, now: OmissionReason): void => {
    const reason = isHostName(name) ? taken.get(name.toLowerCase()) : 'not a host name'
    if (reason) leftOut.push({ name, reason })
    else names.set(name, `${before} ${name}`)
    if (!reason) taken.set(name.toLowerCase(), now)
  }
  for (const alias of [...new Set(wish.aliases)].sort()) {
    add(alias, '127.0.0.1', 'an alias of this node')
  }
  for (const { name, ip } of extra) {
    if (taken.has(name.toLowerCase())) continue
    names.set(name, `${ip} ${name}`)
    taken.set(name.toLowerCase(), 'given an address by extra_hosts')
  }
  const nodes = nodeDnsNames(wish.services)
  for (const [role, service] of rolesByAge(wish.services)) {
    // Where the name would lead now may be another service.
    if (!hasEndpoint(wish.endpoints, role)) continue
    const [node] = nodes.get(service) ?? []
    const before = (way: Endpoint | undefined): string => {
      const ip = way?.ip ?? service.service_ip
      return way?.isProxied || node === undefined || foreign.has(node) ? ip : `${ip} ${node}`
    }
    add(role, before(wish.endpoints?.get(role)), SAME)
    const all = wish.endpoints?.get(allMembersName(role))
    if (!all || taken.has(all.name.toLowerCase())) continue
    names.set(all.name, `${before(all)} ${all.name}`)
    taken.set(all.name.toLowerCase(), SAME)
  }
  for (const { name, ip } of own) {
    const node = nodeDnsName(name)
    if (taken.has(name.toLowerCase())) continue
    names.set(
      name,
      node === undefined || foreign.has(node) ? `${ip} ${name}` : `${ip} ${node} ${name}`,
    )
  }
  return { text: layOut(parsed, names), leftOut }
}

// Where two roles differ only in case, who came first keeps the name.
const rolesByAge = (services: readonly NodeInfo[]): [string, NodeInfo][] =>
  [...groupByRole(services)]
    .flatMap(([role, [first]]): [string, NodeInfo][] => (first ? [[role, first]] : []))
    .sort(([, a], [, b]) => Number(a.timestamp) - Number(b.timestamp))
