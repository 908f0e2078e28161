// Up to 1.1.0, for running hosts. Each host schedules by itself, so a rule that an older host lacks
// applies only while no such host is a member. Otherwise two hosts would choose differently, and
// each wait for the other's claim.
import { advertisedCapabilities } from '../../spec/versions/capabilities.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { ClusterState } from '../state.ts'

type HostRecords = Pick<ClusterState, 'hosts'>

/** A host of 1.0.0 ignores rejections and disk warnings. */
export const allHostsHeedHealth = ({ hosts }: HostRecords): boolean =>
  ![...hosts.values()].some((host) => isOlderThan(host, '1.1.0'))

/** A host of 1.0.0 goes on counting one that has left, and so disagrees about the majority. */
export const allHostsHeedLeaves = allHostsHeedHealth

/** A host of 1.0.0 would let the removed host `id` back in. */
export const canShutOut = ({ hosts }: HostRecords, id: string): boolean =>
  [...hosts].every(([other, host]) => other === id || !isOlderThan(host, '1.1.0'))

/** Reads the label that the other hosts read, so that all agree in the middle of any upgrade. */
export const allHostsPreferImages = ({ hosts }: HostRecords): boolean =>
  [...hosts.values()].every(({ engineLabels }) =>
    advertisedCapabilities(engineLabels).includes('image-locality'),
  )
