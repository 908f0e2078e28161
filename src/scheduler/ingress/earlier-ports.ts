// A release may move its program to another port. The route remembers the port of the versions
// before, so that it reaches them until the update has a ready replica, and after a rollback. Pure.
import type { Route } from '../../spec/ingress/routes.ts'
import type { ClusterState } from '../state.ts'

type RoutePorts = Pick<Route, 'name' | 'path' | 'port'> & {
  earlierPorts?: Readonly<Record<string, number>> | undefined
}

/** `state` is from before the `up`, which has stored the service as `version`. */
export type RoutedUpdate = { state: ClusterState; version: string | undefined }

export const findEarlierPorts = (
  serviceKey: string,
  route: RoutePorts,
  before: readonly RoutePorts[],
  { state, version }: RoutedUpdate,
): Pick<RoutePorts, 'earlierPorts'> => {
  const service = state.services.get(serviceKey)
  const old = before.find(({ name, path }) => name === route.name && path === route.path)
  if (!service || !old) return {}
  const { spec, rollbackTarget, lastStable } = service
  const releases = state.histories.get(serviceKey)?.releases ?? []
  const entries = [spec, rollbackTarget, lastStable?.spec, ...releases].flatMap((each) => {
    if (!each || each.version === version) return []
    const port = old.earlierPorts?.[each.version] ?? old.port
    return port === route.port ? [] : [[each.version, port] as const]
  })
  return entries.length > 0 ? { earlierPorts: Object.fromEntries(entries) } : {}
}

export type RoutedState = Pick<ClusterState, 'services'> & Partial<Pick<ClusterState, 'hosts'>>

export const findServingVersion = (
  serviceKey: string,
  { services, hosts }: RoutedState,
): string => {
  const { spec, rollbackTarget, converged } = services.get(serviceKey) ?? {}
  const hasReadyReplica = (): boolean =>
    [...(hosts?.values() ?? [])].some(({ claims }) =>
      Object.entries(claims).some(
        ([key, { report }]) =>
          key.startsWith(`${serviceKey}/`) && report?.isReady && report.version === spec?.version,
      ),
    )
  return (rollbackTarget && !converged && !hasReadyReplica() ? rollbackTarget : spec)?.version ?? ''
}
