// Up to 1.1.0, for running hosts. Why volumes cannot go to such a host, or change beside it.
import type { Advice } from '../../../lib/steps.ts'
import { findOutdatedHost } from '../../../scheduler/legacy/custody/outdated-host.ts'
import type { ClusterState } from '../../../scheduler/state.ts'
import { isOlderThan } from '../../../spec/versions/is-older-than.ts'

const steps = [{ text: 'update it with', command: 'serfnode upgrade' }]

export const checkHandoverSupport = (state: ClusterState): Advice | undefined => {
  const name = findOutdatedHost(state)
  return name ? { text: `the Serfnode on ${name} is too old to move volumes`, steps } : undefined
}

/** Follows the name of `to`, which would not mount an anonymous volume that came without its service. */
export const checkUnusedMoveSupport = ({ hosts }: ClusterState, to: string): string | undefined =>
  isOlderThan(hosts.get(to) ?? {}, '1.9.4')
    ? 'has a Serfnode that is too old for the volumes of a project that is down'
    : undefined

/** Such a host would accept an `up` with the folder. */
export const checkConversionSupport = ({ hosts }: ClusterState): Advice | undefined => {
  const old = [...hosts.values()].find((host) => isOlderThan(host, '1.9.4'))
  return old && { text: `the Serfnode on ${old.name} is too old`, steps }
}
