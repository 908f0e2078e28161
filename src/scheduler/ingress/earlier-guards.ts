import { replicaVersion } from '../../lib/replica-key.ts'
import { matchRoute } from '../../spec/ingress/bypasses.ts'
import { isGuarded, type Route } from '../../spec/ingress/routes.ts'
import { lacksCapability } from '../../spec/versions/capabilities.ts'
import { listEarlierVersions, type RoutedState, type RoutedUpdate } from './earlier-ports.ts'
import type { EarlierGuard, GuardedRoute } from './route-records.ts'

/** The guards that earlier versions had at the URLs of `route`. `routes` are all new ones of its service. */
export const findEarlierGuards = (
  serviceKey: string,
  route: Route,
  [before, routes]: [readonly GuardedRoute[], readonly Route[]],
  update: RoutedUpdate,
): Pick<GuardedRoute, 'earlierGuards'> => {
  // A host of 1.18.0 would answer 503 for a route whose record has them.
  const isKnown = ![...update.state.hosts.values()].some((host) =>
    lacksCapability(host, 'reachable-from'),
  )
  if (isGuarded(route) || !isKnown) return {}
  const hasName = (some: readonly Route[], name: string) => some.some((each) => each.name === name)
  const succeeds = ({ name, path }: Route): boolean => {
    const isRenamed = !hasName(routes, name) && !hasName(before, route.name)
    return matchRoute(routes, isRenamed ? route.name : name, path) === route
  }
  const earlierGuards = listEarlierVersions(serviceKey, update).flatMap((version) =>
    before
      .flatMap((old) => withEarlierGuards(old, (each) => each === version))
      .filter((old) => isGuarded(old) && succeeds(old))
      .map(({ path, users, allow }): EarlierGuard => ({ version, path, users, allow })),
  )
  return earlierGuards.length > 0 ? { earlierGuards } : {}
}

/** The route as the proxy serves it, and one more for each guarded path below it. */
export const withEarlierGuards = <Item extends GuardedRoute>(
  { earlierGuards = [], ...route }: Item,
  runs: (version: string) => boolean,
): Omit<Item, 'earlierGuards'>[] => {
  const byPath = new Map([[route.path, route]])
  for (const { version, path, users, allow } of earlierGuards.toReversed()) {
    if (!runs(version)) continue
    const { redirect_from: _, strip_path: __, ...below } = route
    const base = path === route.path ? route : (below as typeof route)
    byPath.set(path, { ...base, path, ...(users && { users }), ...(allow && { allow }) })
  }
  return [...byPath.values()]
}

/** Also a version that is about to start, one that drains, and one on a host that is away. */
export const mayRun = (serviceKey: string, version: string, { services, hosts }: RoutedState) => {
  const { spec, rollbackTarget } = services.get(serviceKey) ?? {}
  return (
    [spec?.version, rollbackTarget?.version].includes(version) ||
    [...(hosts?.values() ?? [])].some(
      ({ claims, network }) =>
        network?.endpoints.some(
          ({ id, service }) => service === serviceKey && replicaVersion(id) === version,
        ) ||
        Object.entries(claims).some(
          ([key, { report }]) => key.startsWith(`${serviceKey}/`) && report?.version === version,
        ),
    )
  )
}
