// The `route/` records. `up` refuses routes that conflict, but both sides of a partition may have
// stored one. Every host then serves the older.

import type { Table } from '../../cluster/store/table.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import {
  resolveRoutes,
  routeOwner,
  type ServiceRoute,
  withAges,
} from '../../spec/ingress/resolve-routes.ts'
import type { Route } from '../../spec/ingress/routes.ts'
import { getRecord, putRecord, readRecords, updateRecord } from '../records/define-record.ts'
import { routeCodec } from '../records/kinds.ts'
import { findEarlierGuards, mayRun, withEarlierGuards } from './earlier-guards.ts'
import {
  findEarlierPorts,
  findServingVersion,
  type RoutedState,
  type RoutedUpdate,
} from './earlier-ports.ts'

export { resolveRoutes, routeOwner, type ServiceRoute }

type RouteTable = Pick<Table, 'get'>

/** Those that proxies serve, the oldest first. They contain keys and password hashes. */
export const readRoutes = (table: RouteTable, state: RoutedState): ServiceRoute[] =>
  resolveRoutes(readStoredRoutes(table, state, true)).served

/** The record of a removed service does not count: it may outlast the service. `isServed` adds the guards of earlier releases. */
export const readStoredRoutes = (
  table: RouteTable,
  state: RoutedState,
  isServed = false,
): ServiceRoute[] => {
  const entries = [...state.services].flatMap(([key, { deleting }]) =>
    deleting ? [] : (table.get(routeCodec.key(key)) ?? []),
  )
  return [...readRecords(entries, routeCodec)].flatMap(([key, { routes }]) => {
    const [project, service] = splitServiceKey(key)
    const version = findServingVersion(key, state)
    const runs = (each: string): boolean => isServed && mayRun(key, each, state)
    return routes
      .flatMap((route) => withEarlierGuards(route, runs))
      .map(({ earlierPorts, ...route }) => ({
        ...route,
        port: earlierPorts?.[version] ?? route.port,
        project,
        service,
      }))
  })
}

/**
 * Checks nothing. An empty list removes the record. Like the service's own record it is written
 * even if it is unchanged, so that after a partition both come from the last `up`.
 */
export const setRoutes = (
  table: Table,
  serviceKey: string,
  routes: readonly Route[],
  update?: RoutedUpdate,
): void => {
  const earlier = getRecord(table, routeCodec, serviceKey)?.routes ?? []
  const stored = withAges(routes, earlier, table.now()).map((route, _, all) => ({
    ...route,
    ...(update && findEarlierPorts(serviceKey, route, earlier, update)),
    ...(update && findEarlierGuards(serviceKey, route, [earlier, all], update)),
  }))
  if (routes.length === 0) updateRecord(table, routeCodec, serviceKey, undefined)
  else putRecord(table, routeCodec, serviceKey, { routes: stored })
}
