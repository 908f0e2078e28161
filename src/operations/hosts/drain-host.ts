import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { listCopies } from '../../views/diagnosis/copy-notes.ts'
import { listVolumes } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { StreamingContext } from '../context.ts'
import { takeLastCopies } from '../volumes/copy-now.ts'
import { listCurrentVolumes } from '../volumes/current-volumes.ts'
import { findHostView } from '../volumes/host-access.ts'
import { moveAllData } from '../volumes/move-service.ts'
import { listOtherMembers } from './bound-to-host.ts'
import { followMoves, hostPath } from './follow-moves.ts'

export type DrainOptions = { withData?: boolean | undefined; allowOutage?: boolean }

/** Resolves to the exit code. */
export const drainHost = async (
  host: HostClient,
  name: string,
  { withData, allowOutage }: DrainOptions,
  context: StreamingContext,
): Promise<number> => {
  const update = { drained: true, ...(allowOutage && { allow_outage: true }) }
  await followMoves(host, hostPath(name), update, context)
  const isComplete = !withData || (await moveAllData(host, name, context))
  await copyRemainingData(host, name, context)
  return isComplete ? 0 : 1
}

const listUncopied = (placement: PlacementView, hostId: string): string[] => {
  const copied = [
    ...(placement.custody?.standbys ?? []),
    ...listCopies(placement).filter(({ state }) => state === 'standby'),
  ].flatMap(({ from, volumes }) => (from === hostId ? volumes : []))
  return listCurrentVolumes(placement).flatMap((volume) =>
    volume.host === hostId &&
    !copied.includes(volume.name) &&
    listOtherMembers(placement, volume).length === 0
      ? volume.name
      : [],
  )
}

const copyRemainingData = async (
  local: HostClient,
  name: string,
  context: StreamingContext,
): Promise<void> => {
  const placement = await local.hosts()
  const host = findHostView(placement, name)
  const isOnHost = ({ from }: { from: string }): boolean => from === host.id
  const uncopied = await takeLastCopies({ local, placement }, isOnHost, context)
  const volumes = listUncopied(placement, host.id)
  if (volumes.length > 0) {
    const note = `only on ${host.name}, without a standby copy: ${listVolumes({ volumes })}; that data is unavailable while ${host.name} is off`
    context.err.line(note)
  }
  if (uncopied) throw uncopied
  const copied = placement.custody?.standbys.filter(isOnHost).flatMap(({ services }) => services)
  const running = placement.replicas
    .filter((each) => each.host === host.id && each.status?.state === 'running' && !each.run)
    .map(({ project, service }) => toServiceKey(project, service))
    .filter((key) => copied?.includes(key))
  if (running.length === 0) return
  const advice = `later writes on ${host.name} are not in the copy; to lose none, before you switch it off, take these offline: ${commandPrefix(context)} stop ${[...new Set(running)].join(' ')}`
  context.err.line(advice)
}
