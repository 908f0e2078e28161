// Of two routes that conflict, the older is served. Pure.
import { toServiceKey } from '../../lib/replica-key.ts'
import { findRouteConflict, listRouteNames } from './route-conflicts.ts'
import { isGuarded, type Route } from './routes.ts'

export type ServiceRoute = Route & { project: string; service: string; since: number }

export type ShadowedRoute = ServiceRoute & { takenBy: ServiceRoute }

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
  isGuarded(loser) &&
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
