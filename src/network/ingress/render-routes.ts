// A request finds its route in a map, and the route's rules are in its backends, so the number of
// routes does not slow a request down. The variables are those of render-frontend.ts.

import { isGuarded } from '../../spec/ingress/routes.ts'
import { isValidRoute, type ProxiedRoute, routeNames } from './check-input.ts'
import { answer } from './haproxy-syntax.ts'
import { loggedRouteRules } from './render-access-log.ts'
import type { BackendKind } from './render-servers.ts'
import { BACKEND_KINDS, renderServers } from './render-servers.ts'
import { redirect, renderRouteRules } from './route-rules.ts'

/** What becomes of the requests of a URL. `servers` has the lines for each kind of backend. */
type RouteTarget = {
  rules: string[]
  servers?: Partial<Record<BackendKind, string[]>>
  users?: ProxiedRoute['users']
}

export const renderRoutes = (routes: readonly ProxiedRoute[]) => {
  const backends = new Map<string, { id: string; target: RouteTarget }>()
  const routeMap = listTargets(routes).map(([prefix, target]) => {
    // Equal targets share their backends, and so their connections.
    const key = JSON.stringify(target)
    const backend = backends.get(key) ?? { id: `route${backends.size}`, target }
    backends.set(key, backend)
    const assets = target.servers?.assets ? ':assets' : ''
    return { prefix, loose: prefix.toLowerCase(), id: backend.id, assets }
  })
  const namesOf = (some: readonly ProxiedRoute[]) => [...new Set(some.flatMap(routeNames))].sort()
  return {
    sections: [...backends.values()].flatMap(({ id, target }) => renderBackends(id, target)),
    files: {
      'routes.map': routeMap.map(
        ({ prefix, loose, id, assets }) => `${prefix} ${id}:${loose}${assets}`,
      ),
      'loose.map': renderLooseMap(routeMap, routes.filter(isGuarded).flatMap(listAliases)),
      'guarded.list': namesOf(routes.filter(isGuarded)),
      'logged.list': namesOf(routes.filter(({ access_log }) => access_log)),
      'https.list': namesOf(routes.filter(({ scheme }) => scheme === 'https')),
    },
  }
}

/** Rails takes `/admin.json` for `/admin`, and PHP's frameworks take `/index.php/admin` for it. */
const listAliases = (route: ProxiedRoute): string[] => {
  if (!route.path || routeNames(route).length === 0) return []
  const url = `${route.name}${route.path.toLowerCase()}`
  const slashes = [...url.matchAll(/\//g)].map(({ index }) => index)
  return [`${url}.`, ...slashes.map((at) => `${url.slice(0, at)}/index.php${url.slice(at)}/`)]
}

/** An alias leads to no route, unless it is a route itself. A longer path comes first. */
const renderLooseMap = (routes: readonly { loose: string }[], aliases: string[]): string[] => {
  const targets = new Map(aliases.map((alias) => [alias, 'ambiguous']))
  for (const { loose } of routes) targets.set(loose, loose)
  return [...targets].map((entry) => entry.join(' ')).sort((a, b) => (a < b ? 1 : -1))
}

/** By `NAME/PATH/`, a longer path first. The first route of a URL keeps it, also against a redirect. */
const listTargets = (routes: readonly ProxiedRoute[]): [string, RouteTarget][] => {
  const served: [string, RouteTarget][] = []
  const redirected: typeof served = []
  for (const route of routes) {
    const [name, ...others] = routeNames(route)
    if (name) served.push([`${name}${route.path}/`, toServiceTarget(route)])
    for (const other of others)
      redirected.push([
        `${other}/`,
        route.unknown ? toServiceTarget(route) : toRedirectTarget(route),
      ])
  }
  return [...new Map([...served, ...redirected].reverse())].sort(([a], [b]) => (a < b ? 1 : -1))
}

const toServiceTarget = (route: ProxiedRoute): RouteTarget => {
  // It keeps its URL, or a shorter route would serve that without a password.
  if (!isValidRoute(route)) return { rules: [answer(503, 'This route is invalid.')] }
  return { rules: renderRouteRules(route), users: route.users, servers: renderServers(route) }
}

const toRedirectTarget = ({ scheme, name, access_log, owner }: ProxiedRoute): RouteTarget => ({
  rules: [
    ...(access_log ? loggedRouteRules(owner) : []),
    redirect(scheme === 'http' ? 'http' : 'https', name),
  ],
})

const renderBackends = (id: string, { rules, servers, users }: RouteTarget): string[] => [
  ...(users
    ? [`userlist ${id}`, ...users.map(({ name, hash }) => `  user ${name} password '${hash}'`)]
    : []),
  ...BACKEND_KINDS.filter((kind) => kind !== 'assets' || servers?.assets).flatMap((kind) => [
    `backend ${id}-${kind} from ${kind}`,
    ...(users ? [`  acl is_user http_auth(${id})`] : []),
    ...[...rules, ...(servers?.[kind] ?? [])].map((line) => `  ${line}`),
  ]),
]
