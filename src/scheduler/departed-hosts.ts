import type { ClusterState } from './state.ts'

type HostRecords = Pick<ClusterState, 'hosts' | 'hostSpecs'>

/**
 * Whether the host's last node has announced that it leaves. The host keeps its record, which says
 * what data it has. A later node of the same host revokes the announcement.
 */
export const hasAnnouncedLeave = ({ hosts, hostSpecs }: HostRecords, id: string): boolean => {
  const member = hostSpecs.get(id)?.leavingMember
  return member !== undefined && member === hosts.get(id)?.member
}

/** What to say of a host that is not up, after its name. */
export const describeAbsence = (state: HostRecords, id: string): string =>
  hasAnnouncedLeave(state, id) ? 'has left' : 'is unreachable'

/** Whether any host has left or was removed. */
export const hasDepartures = ({ hostSpecs }: HostRecords): boolean =>
  [...hostSpecs.values()].some(
    ({ forgottenUntil, leavingMember }) => (forgottenUntil ?? leavingMember) !== undefined,
  )

/** Whether nobody expects this member back, provided that it is not alive. */
export const isDepartedMember = (
  state: HostRecords,
  { id, host }: { id: string; host?: string | undefined },
): boolean =>
  [...state.hostSpecs].some(([hostId, { forgottenUntil, removed, leavingMember }]) => {
    const isOfHost = host === hostId || id === removed?.member || id === leavingMember
    const isForgotten = forgottenUntil !== undefined && !state.hosts.has(hostId)
    return isOfHost && (isForgotten || hasAnnouncedLeave(state, hostId))
  })
