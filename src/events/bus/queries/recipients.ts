import { isMemberName } from '../../../cluster/catalog/fields.ts'
import type { Member } from '../../../cluster/catalog/member.ts'
import { EventError, MAX_QUERY_BYTES, msgpackSize } from '../limits.ts'
import type { MemberQueryFilter } from '../types.ts'

/** A filter in Serf's words: exact names, and Go regular expressions by tag. */
export type SerfFilter = { filterNodes?: string[]; filterTags?: Record<string, string> }

/** About as many fit into the 1024 bytes of a query; looking up many more would block the node. */
const NODES_MAX = 100
const TAGS_MAX = 16
/** A tag has at most 512 bytes. */
const TEXT = /^[^\p{Cc}]{1,512}$/u
const EXPECTED_TEXT = '1 to 512 characters without control characters'

/**
 * The one check of a filter, whoever asks. Throws EventError `filter`. An empty list or text is
 * refused, since it would fit everybody or nobody by mistake, and can crash every Serf that gets it.
 */
export const checkFilter = ({ nodes, role, tags }: MemberQueryFilter): void => {
  if (nodes !== undefined && !(Array.isArray(nodes) && areTexts(nodes, NODES_MAX))) {
    throw wrong('nodes', `a list of 1 to ${NODES_MAX} names, each of ${EXPECTED_TEXT}`)
  }
  if (role !== undefined && !isText(role)) throw wrong('role', EXPECTED_TEXT)
  if (tags !== undefined && !areTags(tags)) {
    throw wrong('tags', `1 to ${TAGS_MAX} tags, each name and value of ${EXPECTED_TEXT}`)
  }
}

const isText = (value: unknown): boolean => typeof value === 'string' && TEXT.test(value)

const areTexts = (values: readonly unknown[], most: number): boolean =>
  values.length > 0 && values.length <= most && values.every(isText)

const areTags = (tags: unknown): boolean =>
  typeof tags === 'object' &&
  tags !== null &&
  !Array.isArray(tags) &&
  areTexts(Object.keys(tags), TAGS_MAX) &&
  Object.values(tags).every(isText)

const wrong = (part: string, expected: string): EventError =>
  new EventError('filter', `query filter, ${part}: expected ${expected}`)

/**
 * Live members that every given filter fits. Throws EventError `no-member` for a name that nobody
 * alive has.
 */
export const matchingMembers = (
  members: readonly Member[],
  filter: MemberQueryFilter,
): Member[] => {
  const { nodes, role, tags = {} } = filter
  const alive = members.filter(({ status }) => status === 'alive')
  for (const name of nodes ?? []) {
    if (alive.some((member) => isCalled(member, name))) continue
    const known = members.find((member) => isCalled(member, name))
    const why = known ? `it is ${known.status}` : 'no member of that name'
    throw new EventError('no-member', `ask ${name}: ${why}`, { facts: { name } })
  }
  return alive.filter(
    (member) =>
      (!nodes || nodes.some((name) => isCalled(member, name))) &&
      (role === undefined || member.tags['role'] === role) &&
      Object.entries(tags).every(([tag, value]) => member.tags[tag] === value),
  )
}

/** A member whose Serf name no node can have is never asked by name. */
const isCalled = ({ id, name }: Member, wanted: string): boolean =>
  (id === wanted || name === wanted) && isMemberName(id)

/**
 * The members of `asked` to wait for: all Serfnodes, since each answers, if only with zero bytes. A
 * plain Serf agent without a handler stays silent, so it is waited for only when it is named or when
 * no Serfnode is asked.
 */
export const expectedResponders = (
  asked: readonly Member[],
  { nodes }: MemberQueryFilter,
): Member[] => {
  const sure = asked.filter(isSerfnode)
  return nodes || sure.length === 0 ? [...asked] : sure
}

const isSerfnode = ({ id, tags }: Member): boolean =>
  isMemberName(id) && tags['name'] !== undefined && tags['timestamp'] !== undefined

const quoted = (text: string): string => `^${text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&')}$`

/** The filter for Serf, where names that people see are replaced by member names. */
export const toSerfFilter = (filter: MemberQueryFilter, asked: readonly Member[]): SerfFilter => {
  const wanted = Object.entries({
    ...filter.tags,
    ...(filter.role !== undefined && { role: filter.role }),
  })
  const filterTags = Object.fromEntries(wanted.map(([tag, value]) => [tag, quoted(value)]))
  return {
    ...(filter.nodes && { filterNodes: asked.map(({ id }) => id) }),
    ...(wanted.length > 0 && { filterTags }),
  }
}

// Serf's messageQuery: type byte, map header, its keys; a Lamport time and an id of 32 bits, an
// IPv4 address, a port, the filters' header, flags, relay factor and a time-out of 64 bits.
const KEYS = 'xLTimexIDxAddrxPortxSourceNodexFiltersxFlagsxRelayFactorxTimeoutxNamexPayload'.length
const ENVELOPE = 1 + 1 + KEYS + 5 + 5 + 5 + 3 + 3 + 1 + 1 + 9

/** The most payload bytes of a query of this name and filter, asked by the member `self`. */
export const maxQueryBytes = (name: string, self: string, filter: SerfFilter): number => {
  const size = (text: string): number => msgpackSize(Buffer.byteLength(text))
  const { filterNodes, filterTags = {} } = filter
  const nodes = filterNodes
    ? msgpackSize(1 + 3 + filterNodes.reduce((sum, id) => sum + size(id), 0))
    : 0
  const tags = Object.entries(filterTags).map(([tag, expression]) =>
    msgpackSize(1 + 1 + size('Tag') + size(tag) + size('Expr') + size(expression)),
  )
  const filters = tags.reduce((sum, one) => sum + one, nodes)
  return MAX_QUERY_BYTES - ENVELOPE - size(self) - filters - size(name) - 3
}
