import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsName, nodeDnsNames } from '../../cluster/catalog/node-names.ts'
import { listRolesByAge } from '../../cluster/catalog/oldest.ts'
import { isHostName } from '../../lib/host-name.ts'
import { memoizeByKey } from '../../lib/memoize.ts'
import { allMembersName, type Endpoint } from '../endpoints/endpoint.ts'
import { hasEndpoint } from '../endpoints/endpoint-view.ts'
import {
  foreignNames,
  layOut,
  type ManagedLine,
  type ParsedHosts,
  parseHosts,
  toManagedLine,
} from './managed-block.ts'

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

export type RenderedHosts = { text: string; layout: ParsedHosts; omitted: OmittedHostName[] }

const CASE_CONFLICT = 'another role differs only in case'

/**
 * Renders the hosts file from its current text: the foreign lines first and untouched, then one line
 * per name. A role resolves to its oldest live member, whose node name comes first for the sake of
 * reverse lookups. With endpoints there is also `all.ROLE`. Both texts are latin1.
 */
export const renderHosts = (
  current: string,
  desired: DesiredHosts,
  /** The previous result, which saves parsing a file that nobody else has changed. */
  previous?: RenderedHosts,
): RenderedHosts => {
  const { aliases, extra = [], endpoints } = desired
  const localNode = desired.localNode ? [desired.localNode] : []
  const fixed = [...aliases.map((name) => ({ name, ip: '127.0.0.1' })), ...extra, ...localNode]
  const parsed =
    previous?.text === current
      ? previous.layout
      : parseHosts(
          current,
          fixed.map(({ name, ip }) => `${ip}\t${name}`),
        )
  const foreign = foreignNames(parsed.foreign)
  const unlessForeign = (name: string | undefined) => (foreign.has(name ?? '') ? undefined : name)
  const lines: ManagedLine[] = []
  const taken = new Map<string, OmissionReason>(
    [...foreign].map((name) => [name, 'defined by a line that is not ours']),
  )
  const omitted: OmittedHostName[] = []
  const addIfFree = (line: ManagedLine, conflictReason: OmissionReason): void => {
    if (taken.has(line.key)) return
    lines.push(line)
    taken.set(line.key, conflictReason)
  }
  const add = (line: ManagedLine, isValid: boolean, conflictReason: OmissionReason): void => {
    const reason = isValid ? taken.get(line.key) : 'not a host name'
    if (reason) omitted.push({ name: line.name, reason })
    else addIfFree(line, conflictReason)
  }
  for (const alias of [...new Set(aliases)].sort())
    add(toManagedLine('127.0.0.1', alias), isHostName(alias), 'an alias of this node')
  for (const { name, ip } of extra)
    addIfFree(toManagedLine(ip, name), 'given an address by extra_hosts')
  const nodes = nodeDnsNames(desired.services)
  for (const { role, hostName, oldest } of listRolesByAge(desired.services)) {
    // Without an endpoint, the name might reach another service.
    if (!hasEndpoint(endpoints, role)) continue
    const node = unlessForeign(nodes.get(oldest)?.[0])
    const endpoint = endpoints?.get(role) ?? { name: role, ip: oldest.service_ip }
    add(toEndpointLine(endpoint, node), hostName !== undefined, CASE_CONFLICT)
    const allMembers = endpoints?.get(allMembersName(role))
    if (allMembers) addIfFree(toEndpointLine(allMembers, node), CASE_CONFLICT)
  }
  for (const entry of localNode)
    addIfFree(toEndpointLine(entry, unlessForeign(nodeDnsName(entry.name))), CASE_CONFLICT)
  return { ...layOut(parsed, lines), omitted }
}

const toEndpointLine = memoizeByKey(
  ({ name, ip, isProxied }: HostsEntry & { isProxied?: boolean }, node: string | undefined) =>
    toManagedLine(isProxied || node === undefined ? ip : `${ip} ${node}`, name),
)
