// Up to 1.0.0, for running hosts. Such a host would start a service on data that has been handed over.
import { isOlderThan } from '../../../spec/versions/is-older-than.ts'
import type { ClusterState } from '../../state.ts'

/** The name of a host beside which no volume may be handed over. */
export const findOutdatedHost = ({ hosts }: ClusterState): string | undefined =>
  [...hosts.values()].find((host) => isOlderThan(host, '1.1.0'))?.name
