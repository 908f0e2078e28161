// The ways to an app that lead past the `basic_auth` or `allow` of its route. Pure.
import { isLoopback } from '../../lib/net.ts'
import { clusterPorts } from '../service/host-ports.ts'
import type { ServiceSpec } from '../service/service-spec.ts'
import { isGuarded, type Route } from './routes.ts'

/** The route whose port `spec` also publishes, beyond the loopback. */
export const findPublishedRoute = (
  spec: ServiceSpec,
  routes: readonly Route[],
): Route | undefined =>
  routes.find(({ port }) =>
    clusterPorts(spec).some(
      ({ target, protocol, address }) =>
        target === port && protocol === 'tcp' && !isLoopback(address),
    ),
  )

export const findBypassedRoute = (spec: ServiceSpec, routes: readonly Route[]): Route | undefined =>
  findPublishedRoute(spec, routes.filter(isGuarded))

const isBelow = (path: string, prefix: string): boolean => `${path}/`.startsWith(`${prefix}/`)

/** The route that a request takes. */
export const matchRoute = <Item extends Pick<Route, 'name' | 'path'>>(
  routes: readonly Item[],
  name: string,
  path: string,
): Item | undefined =>
  routes
    .filter((route) => route.name === name && isBelow(path, route.path))
    .sort((a, b) => b.path.length - a.path.length)[0]

/**
 * The URLs at which a service's other routes serve a guarded path without a guard. A guard on a whole name says
 * nothing of other names, since the app may tell them apart. `all` has the routes of the project.
 */
export const listOpenAliases = (routes: readonly Route[], all: readonly Route[]) => {
  const guards = routes.filter((each) => isGuarded(each) && each.path !== '' && !each.strip_path)
  return routes
    .filter((open) => !isGuarded(open))
    .flatMap((open) => {
      const prefix = open.strip_path ? open.path : ''
      return guards.flatMap((guarded) => {
        const path = `${prefix}${guarded.path}`
        // A route that only closes an alias would otherwise ask for another, without end.
        const closesAlias = prefix && guards.some((each) => prefix + each.path === guarded.path)
        return !closesAlias &&
          open.port === guarded.port &&
          matchRoute(all, open.name, path) === open
          ? { guarded, alias: { ...open, path } }
          : []
      })
    })
}
