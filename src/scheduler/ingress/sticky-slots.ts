// A sticky visitor's cookie names a slot: the place of one replica, which its successors take over.
// The router gives each slot an address, so an update or a failover needs no reload of the proxy.
import { stableHash } from '../../lib/hash.ts'
import { findRouteTargets } from '../state.ts'
import type { ClusterView } from '../view.ts'

/** The replicas of a global service all have the number 1. */
export const toSlotName = (number: number, globalHost: string | undefined): string =>
  globalHost === undefined ? String(number) : stableHash(globalHost).slice(0, 8)

/** By the key of each service that a sticky route leads to. The order is the same on all hosts. */
export const listStickySlots = ({ state, slots }: ClusterView): Map<string, string[]> =>
  new Map(
    [...findRouteTargets(state)]
      .filter(([key]) => state.routes?.get(key)?.routes.some(({ sticky }) => sticky))
      .map(([, target]) => [
        target,
        slots
          .filter(({ serviceKey }) => serviceKey === target)
          .map(({ number, globalHost }) => toSlotName(number, globalHost))
          .sort((a, b) => a.length - b.length || (a < b ? -1 : 1)),
      ]),
  )
