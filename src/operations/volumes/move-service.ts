import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { listVolumes } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { VolumeView } from '../../views/volume-view.ts'
import type { StreamingContext } from '../context.ts'
import { formatError } from '../format-error.ts'
import { explainPin, listOtherMembers, serviceOf } from '../hosts/bound-to-host.ts'
import { listCurrentVolumes } from './current-volumes.ts'
import { followTransfer } from './follow-transfer.ts'
import { findHostView, openHostAccess, type VolumeCluster } from './host-access.ts'

/** Without `to`, the host that has the data chooses. */
export const moveService = async (
  cluster: VolumeCluster,
  {
    service,
    from,
    to,
    allowOutage,
  }: { service: string; from: string; to?: string | undefined; allowOutage?: boolean | undefined },
  context: StreamingContext,
): Promise<void> => {
  const body = { service, host: to, ...(allowOutage && { allow_outage: true }) }
  const id = await (await openHostAccess(cluster, from)).request('move', body)
  try {
    await followTransfer(cluster.local, id, context)
  } finally {
    if (context.signal.aborted)
      context.err.line(
        `the move goes on; to give it up: ${commandPrefix(context)} move --cancel ${service}`,
      )
  }
}

/** The other members have the data of one that no other host can take. */
const staysAsMember = (placement: PlacementView, volume: VolumeView): boolean =>
  listOtherMembers(placement, volume).length > 0 &&
  placement.replicas.some(
    (each) =>
      serviceOf(each) === serviceOf(volume) &&
      each.number === volume.member &&
      explainPin(placement, each, volume.host),
  )

/** The volumes that a drain takes along. Those of a global service belong to their host. */
export const listMovableVolumes = (placement: PlacementView, from: string): VolumeView[] => {
  const globals = placement.replicas.filter(({ only }) => only).map(serviceOf)
  return listCurrentVolumes(placement).filter(
    (volume) =>
      volume.host === from &&
      !globals.includes(serviceOf(volume)) &&
      !staysAsMember(placement, volume),
  )
}

/** Unused volumes come last, so that they can follow their project. A service may be in both parts. */
const listMoves = (placement: PlacementView, from: string) => {
  const volumes = listMovableVolumes(placement, from)
  const deployed = [
    ...volumes.filter(({ state }) => state !== 'unused'),
    ...placement.replicas.filter(
      ({ host, stuck, status, only }) =>
        host === from && stuck && !only && status?.state === 'running',
    ),
  ].map(serviceOf)
  const unused = volumes.filter(({ state }) => state === 'unused').map(serviceOf)
  return [
    ...deployed.map((service) => ({ service, key: service })),
    ...unused.map((service) => ({ service, key: `${service} unused` })),
  ]
}

/** Moves all volumes off a host, also those of projects that are down. Resolves to whether all could go. */
export const moveAllData = async (
  local: HostClient,
  hostName: string,
  context: StreamingContext,
): Promise<boolean> => {
  const tried = new Set<string>()
  let isComplete = true
  for (;;) {
    const placement = await local.hosts()
    const { id: from, name } = findHostView(placement, hostName)
    const next = listMoves(placement, from).find(({ key }) => !tried.has(key))
    if (!next) {
      const volumes = listMovableVolumes(placement, from).map((volume) => volume.name)
      if (volumes.length > 0) context.err.line(`still on ${name}: ${listVolumes({ volumes })}`)
      return isComplete && volumes.length === 0
    }
    tried.add(next.key)
    try {
      await moveService({ local, placement }, { service: next.service, from }, context)
    } catch (error) {
      if (context.signal.aborted || !(error instanceof CommandError)) throw error
      for (const line of formatError(error, context.err, commandPrefix(context)))
        context.err.print(line)
      isComplete = false
    }
  }
}
