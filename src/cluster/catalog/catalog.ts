// The catalog is this node's view of the cluster: Serf's member list, validated and turned into
// members and services. It does no I/O. The hosts file, DNS, the proxy and the API are all derived
// from its snapshots.

import { createFeed } from '../../lib/feed.ts'
import { matchesAddress } from './address.ts'
import { type CatalogChange, diffMember } from './change.ts'
import { hasSameTags, type ListedMember, type ParsedMember, parseMember } from './member.ts'
import type { IncompletePorts } from './more-ports.ts'
import type { Ports } from './node-info.ts'
import { type CatalogSnapshot, createSnapshot } from './snapshot.ts'

export type { CatalogChange } from './change.ts'
export type { ListedMember, Member, MemberStatus } from './member.ts'
export type { IncompletePorts } from './more-ports.ts'
export type { NodeInfo, Ports } from './node-info.ts'
export type { CatalogSnapshot } from './snapshot.ts'

export type Catalog = {
  /** Replaces all members with Serf's full list, and clears the stale flag. */
  apply(members: readonly ListedMember[]): void
  /** Replaces only the members with these names. A name that is not in `members` is removed. */
  update(names: readonly string[], members: readonly ListedMember[]): void
  /** Sets all ports of an incomplete service. Ignored if its digest has changed meanwhile. */
  completePorts(incomplete: IncompletePorts, ports: Ports): void
  /**
   * Shows the members at these addresses (IP or `ip:port`) that started before `diedAt` (unix
   * seconds) as `failed`, until Serf has detected their death too.
   */
  markDead(addresses: readonly string[], diedAt: number): void
  /**
   * Sets the members that answer no probes although Serf has not yet declared them failed. Their
   * services are hidden while they are in the set.
   */
  setSuspected(ids: ReadonlySet<string>): void
  /** Keeps the last known members but flags them as stale, because Serf does not answer. */
  markStale(): void
  /** Returns the same frozen object until something changes. */
  snapshot(): CatalogSnapshot
  /** Yields changes until `signal` aborts. A slow reader gets one `snapshot` in place of many. */
  changes(signal: AbortSignal): AsyncIterable<CatalogChange>
}

/** `fetched` is kept while the service is hidden, so that the ports need not be fetched again. */
type CatalogEntry = { listed: ListedMember; parsed: ParsedMember; fetched?: FetchedPorts }
type FetchedPorts = { digest: string; ports: Ports }

const SNAPSHOT_CHANGED: CatalogChange = Object.freeze({ type: 'snapshot' })

/** Creates an empty catalog, which is stale until the first member list is applied. */
export const createCatalog = ({ self }: { self: string }): Catalog => {
  const feed = createFeed<CatalogChange>({ limit: 256, overflowItem: SNAPSHOT_CHANGED })
  const markedDead = new Set<string>()
  let entries = new Map<string, CatalogEntry>()
  let suspected: ReadonlySet<string> = new Set()
  let current = createSnapshot([], { version: 0, self, stale: true })

  const publish = (stale: boolean, changes: readonly CatalogChange[]): void => {
    const parsed = [...entries.values()].map((entry) => entry.parsed)
    current = createSnapshot(parsed, { version: current.version + 1, self, stale, suspected })
    feed.publish(changes)
  }
  const commit = (
    next: Map<string, CatalogEntry>,
    names: Iterable<string>,
    stale: boolean,
  ): void => {
    const changes = diffEntries(entries, next, names)
    entries = next
    if (changes.length > 0) publish(stale, changes)
    else if (current.stale !== stale) publish(stale, [SNAPSHOT_CHANGED])
  }
  const isMarkedDead = ({ name, status }: ListedMember) =>
    status === 'alive' && markedDead.has(name)
  const toEntry = (member: ListedMember): CatalogEntry =>
    updateEntry(
      entries.get(member.name),
      isMarkedDead(member) ? { ...member, status: 'failed' } : member,
    )
  const replaceAll = (members: readonly ListedMember[], stale: boolean): void => {
    // In order, so that each snapshot has next to nothing to sort.
    const sorted = members.toSorted((a, b) => Number(a.name > b.name) - Number(a.name < b.name))
    const next = new Map(sorted.map((member) => [member.name, toEntry(member)]))
    commit(next, new Set([...entries.keys(), ...next.keys()]), stale)
  }

  return {
    apply: (members) => {
      const listedAlive = new Set(members.filter(isMarkedDead).map(({ name }) => name))
      for (const id of markedDead) if (!listedAlive.has(id)) markedDead.delete(id)
      replaceAll(members, false)
    },
    update: (names, members) => {
      const changes = [...new Set(names)].flatMap((name) => {
        const before = entries.get(name)?.parsed.member
        const listed = members.findLast((member) => member.name === name)
        if (listed) entries.set(name, toEntry(listed))
        else entries.delete(name)
        return diffMember(before, entries.get(name)?.parsed.member) ?? []
      })
      if (changes.length > 0) publish(current.stale, changes)
    },
    markDead: (addresses, diedAt) => {
      const members = [...entries.values()].map(({ listed }) => listed)
      for (const member of members) {
        if (member.name === self || !matchesAddress(addresses, member)) continue
        // A node that started later may already have taken over the address.
        if (Number(member.tags['timestamp']) < diedAt) markedDead.add(member.name)
      }
      replaceAll(members, current.stale)
    },
    completePorts: ({ id, digest }, ports) => {
      const entry = entries.get(id)
      if (!entry || entry.parsed.incomplete?.digest !== digest) return
      entries.set(id, withFetchedPorts(entry, { digest, ports }))
      publish(current.stale, [{ type: 'member-update', member: entry.parsed.member }])
    },
    setSuspected: (ids) => {
      if (ids.size === suspected.size && [...ids].every((id) => suspected.has(id))) return
      suspected = ids
      publish(current.stale, [SNAPSHOT_CHANGED])
    },
    markStale: () => {
      if (!current.stale) publish(true, [SNAPSHOT_CHANGED])
    },
    snapshot: () => current,
    changes: (signal) => feed.read(signal),
  }
}

// An unchanged member keeps its objects, so that `===` detects changes. `listed` is copied because
// the caller may reuse it.
const updateEntry = (previous: CatalogEntry | undefined, listed: ListedMember): CatalogEntry => {
  if (previous && (previous.listed === listed || isSameListing(previous.listed, listed)))
    return previous
  const entry = { listed: { ...listed, tags: { ...listed.tags } }, parsed: parseMember(listed) }
  return previous?.fetched ? withFetchedPorts(entry, previous.fetched) : entry
}

const withFetchedPorts = (
  { listed, parsed }: CatalogEntry,
  fetched: FetchedPorts,
): CatalogEntry => {
  const { member, service, incomplete } = parsed
  if (!service || incomplete?.digest !== fetched.digest) return { listed, parsed, fetched }
  const complete = Object.freeze({ ...service, ports: Object.freeze(fetched.ports) })
  return { listed, parsed: { member, service: complete }, fetched }
}

const isSameListing = (a: ListedMember, b: ListedMember): boolean =>
  a.status === b.status &&
  a.addr === b.addr &&
  a.port === b.port &&
  hasSameTags(a.tags, b.tags ?? {})

const diffEntries = (
  before: ReadonlyMap<string, CatalogEntry>,
  after: ReadonlyMap<string, CatalogEntry>,
  names: Iterable<string>,
): CatalogChange[] =>
  [...names].flatMap(
    (name) => diffMember(before.get(name)?.parsed.member, after.get(name)?.parsed.member) ?? [],
  )
