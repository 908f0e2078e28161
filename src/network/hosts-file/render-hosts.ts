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

type DesiredHosts = {
  services: readonly NodeInfo[]
  /** Names for this node. They take precedence over a role of the same name. */
  aliases: readonly string[]
  /** The user's `extra_hosts`, which also take precedence over roles. */
  extra?: readonly HostsEntry[]
  /** The node itself, unless another entry has its name. */
  localNode?: HostsEntry
  /** See `EndpointView`. */
  endpoints?: ReadonlyMap<string, Endpoint>
}

const CASE_CONFLICT = 'another role differs only in case'

/**
 * Renders the hosts file from its current text: the foreign lines first and untouched, then one line
 * per name. A role resolves to its oldest live member, whose node name comes first for the sake of
 * reverse lookups. With endpoints there is also `all.ROLE`. Both texts are latin1.
 */
export const renderHosts = (
  current: string,
  desired: DesiredHosts,
): { text: string; omitted: OmittedHostName[] } => {
  const { aliases, extra = [] } = desired
  const localNode = desired.localNode ? [desired.localNode] : []
  const fixed = [...aliases.map((name) => ({ name, ip: '127.0.0.1' })), ...extra, ...localNode]
  const parsed = parseHosts(
    current,
    fixed.map(({ name, ip }) => `${ip}\t${name}`),
  )
  const foreign = foreignNames(parsed.foreign)
  const names = new Map<string, string>()
  const taken = new Map<string, OmissionReason>(
    [...foreign].map((name) => [name, 'defined by a line that is not ours']),
  )
  const omitted: OmittedHostName[] = []
  const add = (name: string, prefix: string, conflictReason: OmissionReason): void => {
    const reason = isHostName(name) ? taken.get(name.toLowerCase()) : 'not a host name'
    if (reason) omitted.push({ name, reason })
    else names.set(name, `${prefix} ${name}`)
    if (!reason) taken.set(name.toLowerCase(), conflictReason)
  }
  for (const alias of [...new Set(desired.aliases)].sort()) {
    add(alias, '127.0.0.1', 'an alias of this node')
  }
  for (const { name, ip } of extra) {
    if (taken.has(name.toLowerCase())) continue
    names.set(name, `${ip} ${name}`)
    taken.set(name.toLowerCase(), 'given an address by extra_hosts')
  }
  const nodes = nodeDnsNames(desired.services)
  for (const [role, service] of rolesByAge(desired.services)) {
    // Without an endpoint, the name might reach another service.
    if (!hasEndpoint(desired.endpoints, role)) continue
    const [node] = nodes.get(service) ?? []
    const linePrefix = (endpoint: Endpoint | undefined): string => {
      const ip = endpoint?.ip ?? service.service_ip
      return endpoint?.isProxied || node === undefined || foreign.has(node) ? ip : `${ip} ${node}`
    }
    add(role, linePrefix(desired.endpoints?.get(role)), CASE_CONFLICT)
    const allMembers = desired.endpoints?.get(allMembersName(role))
    if (!allMembers || taken.has(allMembers.name.toLowerCase())) continue
    names.set(allMembers.name, `${linePrefix(allMembers)} ${allMembers.name}`)
    taken.set(allMembers.name.toLowerCase(), CASE_CONFLICT)
  }
  for (const { name, ip } of localNode) {
    const node = nodeDnsName(name)
    if (taken.has(name.toLowerCase())) continue
    names.set(
      name,
      node === undefined || foreign.has(node) ? `${ip} ${name}` : `${ip} ${node} ${name}`,
    )
  }
  return { text: layOut(parsed, names), omitted }
}

// Of two roles that differ only in case, the older keeps the name.
const rolesByAge = (services: readonly NodeInfo[]): [string, NodeInfo][] =>
  [...groupByRole(services)]
    .flatMap(([role, [first]]): [string, NodeInfo][] => (first ? [[role, first]] : []))
    .sort(([, a], [, b]) => Number(a.timestamp) - Number(b.timestamp))
