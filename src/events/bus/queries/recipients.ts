import { sum, sumBy } from 'es-toolkit'
import { isMemberName } from '../../../cluster/catalog/fields.ts'
import type { Member } from '../../../cluster/catalog/member.ts'
import { EventError, MAX_QUERY_BYTES, msgpackSize } from '../limits.ts'
import type { MemberQueryFilter } from '../types.ts'

/** A filter as Serf takes it: exact member ids, and Go regular expressions by tag. */
export type SerfFilter = { filterNodes?: string[]; filterTags?: Record<string, string> }

/** About as many fit into a query's 1024 bytes, and looking up many more would block the node. */
const MAX_NODES = 100
const MAX_TAGS = 16
/** A tag has at most 512 bytes. */
const VALUE_PATTERN = /^[^\p{Cc}]{1,512}$/u
const EXPECTED_VALUE = '1 to 512 characters without control characters'

/**
 * Validates the filter of any caller, and throws EventError `filter`. An empty list or string is
 * rejected: it would match everything or nothing by accident, and can crash every receiving Serf.
 */
export const checkFilter = ({ nodes, role, tags }: MemberQueryFilter): void => {
  if (nodes !== undefined && !(Array.isArray(nodes) && areValidValues(nodes, MAX_NODES))) {
    throw filterError('nodes', `a list of 1 to ${MAX_NODES} names, each of ${EXPECTED_VALUE}`)
  }
  if (role !== undefined && !isValidValue(role)) throw filterError('role', EXPECTED_VALUE)
  if (tags !== undefined && !areValidTags(tags)) {
    throw filterError('tags', `1 to ${MAX_TAGS} tags, each name and value of ${EXPECTED_VALUE}`)
  }
}

const isValidValue = (value: unknown): boolean =>
  typeof value === 'string' && VALUE_PATTERN.test(value)

const areValidValues = (values: readonly unknown[], maxCount: number): boolean =>
  values.length > 0 && values.length <= maxCount && values.every(isValidValue)

const areValidTags = (tags: unknown): boolean =>
  typeof tags === 'object' &&
  tags !== null &&
  !Array.isArray(tags) &&
  areValidValues(Object.keys(tags), MAX_TAGS) &&
  Object.values(tags).every(isValidValue)

const filterError = (part: string, expected: string): EventError =>
  new EventError('filter', `query filter, ${part}: expected ${expected}`)

/** The live members that match the filter. Throws EventError `no-member` for an unknown name. */
export const matchingMembers = (
  members: readonly Member[],
  filter: MemberQueryFilter,
): Member[] => {
  const { nodes, role, tags = {} } = filter
  const alive = members.filter(({ status }) => status === 'alive')
  for (const name of nodes ?? []) {
    if (alive.some((member) => hasName(member, name))) continue
    const inactive = members.find((member) => hasName(member, name))
    const reason = inactive ? `it is ${inactive.status}` : 'no member of that name'
    throw new EventError('no-member', `recipient ${name}: ${reason}`, { facts: { name } })
  }
  return alive.filter(
    (member) =>
      (!nodes || nodes.some((name) => hasName(member, name))) &&
      (role === undefined || member.tags['role'] === role) &&
      Object.entries(tags).every(([tag, value]) => member.tags[tag] === value),
  )
}

/** A member whose id is invalid for a node is never queried by name. */
const hasName = ({ id, name }: Member, requested: string): boolean =>
  (id === requested || name === requested) && isMemberName(id)

/**
 * The recipients to wait for: all Serfnodes, since each responds, if only with zero bytes. A plain
 * Serf agent without a handler stays silent, so it counts only if it is named, or if no recipient is
 * a Serfnode.
 */
export const expectedResponders = (
  recipients: readonly Member[],
  { nodes }: MemberQueryFilter,
): Member[] => {
  const serfnodes = recipients.filter(isSerfnode)
  return nodes || serfnodes.length === 0 ? [...recipients] : serfnodes
}

const isSerfnode = ({ id, tags }: Member): boolean =>
  isMemberName(id) && tags['name'] !== undefined && tags['timestamp'] !== undefined

const exactPattern = (text: string): string => `^${text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&')}$`

/** Converts a filter for Serf, replacing node names with member ids. */
export const toSerfFilter = (
  filter: MemberQueryFilter,
  recipients: readonly Member[],
): SerfFilter => {
  const tags = Object.entries({
    ...filter.tags,
    ...(filter.role !== undefined && { role: filter.role }),
  })
  const filterTags = Object.fromEntries(tags.map(([tag, value]) => [tag, exactPattern(value)]))
  return {
    ...(filter.nodes && { filterNodes: recipients.map(({ id }) => id) }),
    ...(tags.length > 0 && { filterTags }),
  }
}

// Serf's messageQuery: type byte, map header and keys; then a 32-bit Lamport time and id, an IPv4
// address, a port, the filters' header, flags, the relay factor and a 64-bit timeout.
const KEY_BYTES = 'xLTimexIDxAddrxPortxSourceNodexFiltersxFlagsxRelayFactorxTimeoutxNamexPayload'
  .length
const ENVELOPE_BYTES = 1 + 1 + KEY_BYTES + 5 + 5 + 5 + 3 + 3 + 1 + 1 + 9

/** The largest payload of a query with this name and filter, sent by the member `self`. */
export const maxQueryBytes = (name: string, self: string, filter: SerfFilter): number => {
  const size = (text: string): number => msgpackSize(Buffer.byteLength(text))
  const { filterNodes, filterTags = {} } = filter
  const nodes = filterNodes ? msgpackSize(1 + 3 + sumBy(filterNodes, (id) => size(id))) : 0
  const tags = Object.entries(filterTags).map(([tag, expression]) =>
    msgpackSize(1 + 1 + size('Tag') + size(tag) + size('Expr') + size(expression)),
  )
  const filters = nodes + sum(tags)
  return MAX_QUERY_BYTES - ENVELOPE_BYTES - size(self) - filters - size(name) - 3
}
