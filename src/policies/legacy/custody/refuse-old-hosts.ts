// Up to 1.1.0, for running hosts. Why volumes cannot go to such a host, or change beside it.
import { findOutdatedHost } from '../../../scheduler/legacy/custody/outdated-host.ts'
import type { ClusterState } from '../../../scheduler/state.ts'
import { isOlderThan } from '../../../spec/versions/is-older-than.ts'

export const checkHandoverSupport = (state: ClusterState): string | undefined => {
  const name = findOutdatedHost(state)
  return (
    name && `the Serfnode on ${name} is too old to move volumes; update it with serfnode upgrade`
  )
}

/** Follows the name of `to`, which would not mount an anonymous volume that came without its service. */
export const checkUnusedMoveSupport = ({ hosts }: ClusterState, to: string): string | undefined =>
  isOlderThan(hosts.get(to) ?? {}, '1.9.4')
    ? 'has a Serfnode that is too old for the volumes of a project that is down'
    : undefined

/** Such a host would accept an `up` with the folder. */
export const checkConversionSupport = ({ hosts }: ClusterState): string | undefined => {
  const old = [...hosts.values()].find((host) => isOlderThan(host, '1.9.4'))
  return old && `the Serfnode on ${old.name} is too old; update it with serfnode upgrade`
}
