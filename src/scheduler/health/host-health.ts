// What any host concludes from the health in another host's record.
import type { ClusterState, HostRecord } from '../state.ts'
import type { HostHealthFacts } from './records.ts'

/** The host's node works, but its engine does not. */
export const isDegraded = ({ hosts }: ClusterState, hostId: string | undefined): boolean =>
  hostId !== undefined && hosts.get(hostId)?.engineFault !== undefined

export const isLowOnDisk = (state: ClusterState, hostId: string): boolean =>
  Boolean(state.hosts.get(hostId)?.diskWarnings?.length)

/** For its peers a degraded host is syncing, because every version gives such a host nothing. */
export const toPublishedRecord = (record: HostRecord): HostRecord =>
  record.engineFault ? { ...record, isSyncing: true } : record

/** For a degraded host. A restart would add to the load, and stop what still serves. */
export const adviseOnEngine = (overload: string | undefined, where = 'there'): string =>
  overload === undefined
    ? `restart Docker ${where}, which stops its containers`
    : `the host is overloaded (${overload}), so reduce its load first`

export const listHealthWarnings = ({
  engineFault,
  overload,
  diskWarnings = [],
}: HostHealthFacts): string[] => [
  ...(engineFault
    ? [
        `its Docker engine does not answer (${engineFault.reason}); ${adviseOnEngine(overload, 'on that host')}`,
      ]
    : []),
  ...diskWarnings,
]
