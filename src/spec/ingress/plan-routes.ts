// How the routes of an `up` fit with the rest of the cluster. Pure.

import { sumBy } from 'es-toolkit'
import { projectOfKey, toServiceKey } from '../../lib/replica-key.ts'
import { adviseOfRenaming } from '../service/other-project.ts'
import type { ServiceSpec } from '../service/service-spec.ts'
import { findPublishedPort, MOVE_INGRESS } from './check-routes.ts'
import type { IngressRequest, RouteProblem } from './ingress-request.ts'
import { weighHash } from './proxy-accepts.ts'
import { resolveRoutes, routeOwner, type ServiceRoute, withAges } from './resolve-routes.ts'
import { findRouteConflict, listRouteNames } from './route-conflicts.ts'
import { isLocalName, type Route } from './routes.ts'
import type { IngressSettings } from './settings.ts'
import { INGRESS_PROJECT } from './system-project.ts'

/** In a cluster, and as many names. */
const MAX_ROUTES = 1_000
/** HAProxy computes every hash when it loads its routes, which delays each change of any route. */
const MAX_HASH_WEIGHT = 1_000

type RouteSurroundings = {
  services: ReadonlyMap<string, { spec: ServiceSpec; deleting?: boolean }>
  stored: readonly ServiceRoute[]
  settings: IngressSettings
  nowMs: number
}

type Fault = Pick<RouteProblem, 'key' | 'message'>

/** `routes` are all of the cluster afterwards. `without` are the services that are removed first. */
export const planRoutes = (
  { stored, services, settings, nowMs }: RouteSurroundings,
  project: string,
  request: IngressRequest,
  without: readonly string[] = [],
): { routes: ServiceRoute[]; problems: RouteProblem[] } => {
  const replaced = new Set(
    [...Object.keys(request.routes), ...without].map((name) => toServiceKey(project, name)),
  )
  const requested = Object.entries(request.routes).flatMap(([service, list]) => {
    const earlier = stored.filter((route) => routeOwner(route) === toServiceKey(project, service))
    return withAges(list, earlier, nowMs).map((route, index) => ({
      ...route,
      project,
      service,
      index,
    }))
  })
  const isKept = (route: ServiceRoute): boolean => !replaced.has(routeOwner(route))
  const routes = [...stored.filter(isKept), ...requested]
  const [first] = requested
  if (!first) return { routes, problems: [] }
  const withAdvice = (message: string, owner: string): string => {
    if (replaced.has(owner)) return message
    return projectOfKey(owner) === project
      ? `${message}; if the file has that change, deploy both services, or add --remove-orphans, which removes all services that it lacks`
      : `${message}; ${adviseOfRenaming(projectOfKey(owner))}`
  }
  const publisher = findPublisher(services, replaced, settings)
  const at = { service: first.service, index: 0, key: 'url' }
  const excess = findExcess(routes)
  if (excess) return { routes, problems: [{ ...at, message: excess }] }
  if (publisher)
    return {
      routes,
      problems: [{ ...at, message: withAdvice(...publisher), steps: [MOVE_INGRESS] }],
    }

  // A route that lost a partition is no rival, unless this change would let it win.
  const served = [...resolveRoutes(stored).served, ...resolveRoutes(routes).served].filter(isKept)
  const rivals = [...new Set(served)]
  const certified = new Set(routes.filter(({ certificate }) => certificate).flatMap(listRouteNames))
  const problems = requested.flatMap((route) => {
    const fault =
      findRival(route, rivals, withAdvice) ??
      findUncertifiable(route, certified, settings, request.acme_dns !== undefined)
    rivals.push(route)
    return fault ? { service: route.service, index: route.index, ...fault } : []
  })
  return { routes, problems }
}

const findExcess = (routes: readonly Route[]): string | undefined => {
  const weight = sumBy(
    routes.flatMap(({ users = [] }) => users),
    ({ hash }) => weighHash(hash),
  )
  if (weight > MAX_HASH_WEIGHT)
    return `the basic_auth of all routes would take as long to load as ${Math.ceil(weight)} hashes of the default cost, and may take ${MAX_HASH_WEIGHT}; remove users, or make their lines with: htpasswd -nB NAME`
  const names = new Set(routes.flatMap(listRouteNames)).size
  return Math.max(routes.length, names) > MAX_ROUTES
    ? `the cluster would have ${routes.length} routes and ${names} names, and may have ${MAX_ROUTES} of each; remove some, or use a wildcard`
    : undefined
}

const findPublisher = (
  services: RouteSurroundings['services'],
  replaced: ReadonlySet<string>,
  { ports }: IngressSettings,
): [message: string, owner: string] | undefined => {
  for (const [key, { spec, deleting }] of services) {
    if (deleting || replaced.has(key) || projectOfKey(key) === INGRESS_PROJECT) continue
    const port = findPublishedPort(spec, Object.values(ports))
    if (port)
      return [
        `ingress needs port ${port}, which ${key} publishes; give that service a route or another port`,
        key,
      ]
  }
  return undefined
}

const findRival = (
  route: Route,
  rivals: readonly ServiceRoute[],
  withAdvice: (message: string, owner: string) => string,
): Fault | undefined => {
  const names = new Set(listRouteNames(route))
  for (const rival of rivals) {
    if (!names.has(rival.name) && !rival.redirect_from?.some((name) => names.has(name))) continue
    const conflict = findRouteConflict(route, rival, routeOwner(rival))
    if (conflict) return { ...conflict, message: withAdvice(conflict.message, routeOwner(rival)) }
  }
  return undefined
}

const findUncertifiable = (
  route: Route,
  certified: ReadonlySet<string>,
  { acmeDirectory }: IngressSettings,
  hasDns: boolean,
): Fault | undefined => {
  for (const name of route.scheme === 'https' ? listRouteNames(route) : []) {
    if (certified.has(name) || (isLocalName(name) && !acmeDirectory)) continue
    const key = name === route.name ? 'url' : 'redirect_from'
    if (name.startsWith('*.') && !hasDns)
      return {
        key,
        message: `an authority issues ${name} only by DNS-01; add x-serfnode.acme_dns, or a certificate of your own`,
      }
    if (!name.includes('.') && !acmeDirectory)
      return {
        key,
        message: `no public authority issues a certificate for ${name}; write the whole name, ${name}.localhost or http://${name}`,
      }
  }
  return undefined
}
