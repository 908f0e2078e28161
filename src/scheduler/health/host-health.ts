// What any host concludes from the health in another host's record.
import { advertisedCapabilities, HEALTH_CAPABILITY } from '../../spec/service/capabilities.ts'
import type { ClusterState, HostRecord } from '../state.ts'
import type { HostHealthFacts } from './records.ts'

/** The host's node works, but its engine does not. */
export const isDegraded = ({ hosts }: ClusterState, hostId: string | undefined): boolean =>
  hostId !== undefined && hosts.get(hostId)?.engineFault !== undefined

/** An older host ignores rejections and disks, and the two would each wait for the other's claim. */
export const allHostsHeedHealth = ({ hosts }: ClusterState): boolean =>
  [...hosts.values()].every(({ engineLabels }) =>
    advertisedCapabilities(engineLabels).includes(HEALTH_CAPABILITY),
  )

export const isLowOnDisk = (state: ClusterState, hostId: string): boolean =>
  Boolean(state.hosts.get(hostId)?.diskWarnings?.length) && allHostsHeedHealth(state)

/** For its peers a degraded host is syncing, because every release gives such a host nothing. */
export const toPublishedRecord = (record: HostRecord): HostRecord =>
  record.engineFault ? { ...record, isSyncing: true } : record

export const listHealthWarnings = ({
  engineFault,
  diskWarnings = [],
}: HostHealthFacts): string[] => [
  ...(engineFault
    ? [`its Docker engine does not answer (${engineFault.reason}); restart Docker on that host`]
    : []),
  ...diskWarnings,
]
