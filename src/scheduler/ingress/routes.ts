// The `route/` records. `up` refuses routes that conflict, but both sides of a partition may have
// stored one. Every host then serves the older.
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { splitServiceKey, toServiceKey } from '../../lib/replica-key.ts'
import { findRouteConflict, listRouteNames } from '../../spec/ingress/route-conflicts.ts'
import type { Route } from '../../spec/ingress/routes.ts'
import { getRecord, putRecord, readRecords, updateRecord } from '../records/define-record.ts'
import { routeCodec } from '../records/kinds.ts'
import type { ClusterState } from '../state.ts'

export type ServiceRoute = Route & { project: string; service: string; since: number }

export type ShadowedRoute = ServiceRoute & { takenBy: ServiceRoute }

type RouteTable = Pick<Table, 'get'>
type Services = Pick<ClusterState, 'services'>

/** Those that proxies serve, the oldest first. They contain keys and password hashes. */
export const readRoutes = (table: RouteTable, state: Services): ServiceRoute[] =>
  resolveRoutes(readStoredRoutes(table, state)).served

export const readShadowedRoutes = (table: RouteTable, state: Services): ShadowedRoute[] =>
  resolveRoutes(readStoredRoutes(table, state)).shadowed

const decoded = new WeakMap<TableEntry, unknown>()

/** The record of a removed service does not count: an older host leaves it behind at `down`. */
export const readStoredRoutes = (table: RouteTable, { services }: Services): ServiceRoute[] => {
  const entries = [...services].flatMap(([key, { deleting }]) =>
    deleting ? [] : (table.get(routeCodec.key(key)) ?? []),
  )
  return [...readRecords(entries, routeCodec, decoded)].flatMap(([key, { routes }]) => {
    const [project, service] = splitServiceKey(key)
    return routes.map((route) => ({ ...route, project, service }))
  })
}

export const routeOwner = ({ project, service }: ServiceRoute): string =>
  toServiceKey(project, service)

const byAge = (a: ServiceRoute, b: ServiceRoute): number =>
  a.since - b.since || Number(routeOwner(a) > routeOwner(b)) - Number(routeOwner(a) < routeOwner(b))

export const resolveRoutes = (
  routes: readonly ServiceRoute[],
): { served: ServiceRoute[]; shadowed: ShadowedRoute[] } => {
  const sorted = routes.toSorted(byAge)
  const byName = new Map<string, ServiceRoute[]>()
  const losers = new Map<ServiceRoute, ServiceRoute>()
  for (const route of sorted) {
    const names = listRouteNames(route)
    const rivals = names.flatMap((name) => byName.get(name) ?? [])
    const winner = rivals.find((rival) => findRouteConflict(route, rival, ''))
    if (winner) losers.set(route, winner)
    else for (const name of names) byName.set(name, [...(byName.get(name) ?? []), route])
  }
  for (const [loser, winner] of [...losers]) {
    for (const route of sorted)
      if (!losers.has(route) && wouldExpose(route, loser, winner)) losers.set(route, winner)
  }
  return {
    served: sorted.filter((route) => !losers.has(route)),
    shadowed: [...losers].map(([route, takenBy]) => ({ ...route, takenBy })),
  }
}

/** Without a service's guarded `/admin`, its own `/` would pass these requests on unchecked. */
const wouldExpose = (route: ServiceRoute, loser: ServiceRoute, winner: ServiceRoute): boolean =>
  Boolean(loser.users ?? loser.allow) &&
  (winner.name !== loser.name || winner.path !== loser.path) &&
  route.name === loser.name &&
  routeOwner(route) === routeOwner(loser) &&
  loser.path.startsWith(`${route.path}/`)

/** A URL keeps its age for as long as its service has it. */
export const withAges = (
  routes: readonly Route[],
  earlier: readonly (Route & { since: number })[],
  nowMs: number,
): (Route & { since: number })[] =>
  routes.map((route) => {
    const kept = earlier.find(({ name, path }) => name === route.name && path === route.path)
    return { ...route, since: kept?.since ?? Math.round(nowMs) }
  })

/**
 * Checks nothing. An empty list removes the record. Like the service's own record it is written
 * even if it is unchanged, so that after a partition both come from the last `up`.
 */
export const setRoutes = (table: Table, serviceKey: string, routes: readonly Route[]): void => {
  const earlier = getRecord(table, routeCodec, serviceKey)?.routes ?? []
  if (routes.length === 0) updateRecord(table, routeCodec, serviceKey, undefined)
  else putRecord(table, routeCodec, serviceKey, { routes: withAges(routes, earlier, table.now()) })
}
