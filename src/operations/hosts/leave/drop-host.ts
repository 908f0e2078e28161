import type { HostClient } from '../../../connect/api/host-client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { pollUntil } from '../../../lib/time.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import { refreshCluster } from '../../clusters/remember-cluster.ts'
import type { OperationContext } from '../../context.ts'
import { listStoppedServices } from '../bound-to-host.ts'
import { hostPath } from '../follow-moves.ts'
import type { Departure } from './leave-cluster.ts'
import { listNeededData } from './plan-leave.ts'

const WAIT = { timeoutMs: 60_000, intervalMs: 300 }

/** Has `other` remove a host that has left, unless a service could then start empty, or although it was stopped. */
export const dropHost = async (
  other: HostClient,
  hostId: string,
  departure: Departure,
  context: OperationContext,
): Promise<Departure> => {
  const readOnceAbsent = async () => {
    const view = await other.hosts()
    return !view.hosts.some((host) => host.id === hostId && isHostReporting(host)) && view
  }
  const placement = await pollUntil(readOnceAbsent, { ...WAIT, signal: context.signal })
  if (!placement)
    throw new CommandError('failed', 'the other hosts have not noticed that it has left')
  const recorded = listNeededData({ placement, services: await other.services() }, hostId)
  // The cluster has no record of the folders of a project that is down.
  const folders = departure.kept.flatMap(({ type, name }) => (type === 'folder' ? name : []))
  const needed = recorded.length > 0 ? recorded : folders
  const stopped = listStoppedServices(placement, hostId)
  const isFree = needed.length + stopped.length === 0
  if (isFree) await other.post(hostPath(hostId), { forget: true })
  await refreshCluster(other, [], context)
  return isFree ? { ...departure, type: 'dropped' } : { ...departure, needed, stopped }
}
