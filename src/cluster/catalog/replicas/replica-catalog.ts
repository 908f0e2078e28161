import { isDeepStrictEqual } from 'node:util'
import { createNotifier } from '../../../lib/feed.ts'
import type { CatalogHost, ReplicaListing } from './schema.ts'

/** An immutable view of the hosts, services and replicas at one moment. */
export type ReplicaSnapshot = Readonly<
  ReplicaListing & {
    /** Incremented on each change. 0 until a host has been heard. */
    version: number
    /** No host answers, so this is the last known state. */
    stale: boolean
  }
>

export type ReplicaSource = {
  /** Returns the same object until something changes. */
  snapshot(): ReplicaSnapshot
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

export type ReplicaCatalog = ReplicaSource & {
  apply(listing: ReplicaListing, options?: { stale: boolean }): void
}

const EMPTY_LISTING: ReplicaListing = { hosts: [], services: [], replicas: [] }

/**
 * Holds the replicas apart from the members, so that a change among them wakes nothing that reads
 * only roles. `saved` is what the previous agent knew.
 */
export const createReplicaCatalog = (saved?: ReplicaListing): ReplicaCatalog => {
  const { notify, changes } = createNotifier()
  let current: ReplicaSnapshot = Object.freeze({
    ...(saved ?? EMPTY_LISTING),
    version: saved ? 1 : 0,
    stale: saved !== undefined,
  })
  return {
    snapshot: () => current,
    changes,
    apply: (listing, { stale } = { stale: false }) => {
      const hosts = reuseUnchanged(current.hosts, listing.hosts)
      const services = reuseUnchanged(current.services, listing.services)
      const replicas = reuseUnchanged(current.replicas, listing.replicas)
      const isSame =
        hosts === current.hosts && services === current.services && replicas === current.replicas
      if (isSame && stale === current.stale && current.version > 0) return
      current = Object.freeze({ hosts, services, replicas, stale, version: current.version + 1 })
      notify()
    },
  }
}

/** Unchanged items and lists keep their identity, so that readers can compare with `===`. */
const reuseUnchanged = <Item extends { id: string }>(
  before: readonly Item[],
  after: readonly Item[],
): readonly Item[] => {
  const known = indexById(before)
  const items = after.map((item) => {
    const previous = known.get(item.id)
    return previous && isDeepStrictEqual(previous, item) ? previous : item
  })
  const isSame = items.length === before.length && items.every((item, i) => item === before[i])
  return isSame ? before : items
}

export const indexById = <Item extends { id: string }>(
  items: readonly Item[],
): ReadonlyMap<string, Item> => new Map(items.map((item) => [item.id, item]))

/** The last listing, with what a node can tell without a host: which hosts are no live members. */
export const withLostHosts = (
  { hosts, services, replicas }: ReplicaListing,
  isLost: (host: CatalogHost) => boolean,
): ReplicaListing => {
  const lost = indexById(hosts.filter((host) => host.state === 'up' && isLost(host)))
  return {
    hosts: hosts.map((host) => (lost.has(host.id) ? { ...host, state: 'lost' } : host)),
    services,
    replicas: replicas.map((replica) =>
      lost.has(replica.host ?? '') && replica.health !== 'done'
        ? { ...replica, health: 'unknown', reason: 'no host answers' }
        : replica,
    ),
  }
}
