// A release may move its program to another port. The route remembers the port of the versions
// before, so that it reaches them until the update has a ready replica, and after a rollback. Pure.
import type { Route } from '../../spec/ingress/routes.ts'
import type { ClusterState } from '../state.ts'

type RoutePorts = Pick<Route, 'name' | 'path' | 'port'> & {
  earlierPorts?: Readonly<Record<string, number>> | undefined
}

/** `state` is from before the `up`, which has stored the service as `version`. */
export type RoutedUpdate = { state: ClusterState; version: string | undefined }

/** The other versions that the service may run again. */
export const listEarlierVersions = (key: string, { state, version }: RoutedUpdate): string[] => {
  const { spec, rollbackTarget, lastStable } = state.services.get(key) ?? {}
  const releases = (spec && state.histories.get(key)?.releases) ?? []
  const all = [spec, rollbackTarget, lastStable?.spec, ...releases].map((each) => each?.version)
  return [...new Set(all)].flatMap((each) => (each === undefined || each === version ? [] : each))
}

export const findEarlierPorts = (
  serviceKey: string,
  route: RoutePorts,
  before: readonly RoutePorts[],
  update: RoutedUpdate,
): Pick<RoutePorts, 'earlierPorts'> => {
  const old = before.find(({ name, path }) => name === route.name && path === route.path)
  if (!old) return {}
  const entries = listEarlierVersions(serviceKey, update).flatMap((version) => {
    const port = old.earlierPorts?.[version] ?? old.port
    return port === route.port ? [] : [[version, port] as const]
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
