import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import { removeAnchors } from '../../runtime/volumes/anchors/anchor-container.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { isUnderWay } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'
import type { Consent } from '../streams/confirm.ts'
import { openHostAccess, openVolumeCluster } from './host-access.ts'
import { refuseReplicaCopy } from './replicated/refuse-replica-copy.ts'
import { requireVolume } from './volume-listing.ts'

/** Until its host is back, old data has the name of the current data, which the user does not mean. */
const refuseAbsentOldData = (name: string, { hosts, custody }: PlacementView): void => {
  const kept = (custody?.handovers ?? []).flatMap((handover) => handover.kept)
  const away = hosts.find(
    (host) =>
      !isHostReachable(host) && kept.some((each) => each.host === host.id && each.name === name),
  )
  if (!away || parseCopyName(name)) return
  throw new CommandError('conflict', `the old data of ${name} is on ${away.name}, which is away`, {
    hint: [
      {
        text: `when ${away.name} is back, it gives that data another name; see`,
        command: 'serfnode volume ls',
      },
    ],
  })
}

/** Deletes a superseded volume or an unneeded copy, and resolves to the name of its host. */
export const removeCopy = async (
  { name, on }: { name: string; on?: string | undefined },
  consent: Consent,
  context: OperationContext,
): Promise<string> => {
  const cluster = await openVolumeCluster(context)
  refuseAbsentOldData(name, cluster.placement)
  const volume = await requireVolume(cluster, name, on)
  const { moves = [], standbys = [], handovers = [] } = cluster.placement.custody ?? {}
  const copy = parseCopyName(volume.name)
  const isAwaited = handovers.some(
    ({ installed, volumes }) => !installed && volumes.includes(copy?.volume ?? ''),
  )
  if (!copy) {
    const serfnode = commandPrefix(context)
    refuseReplicaCopy(
      volume.name,
      () => `to keep only one, remove x-serfnode.replicated and run: ${serfnode} up`,
    )
    throw volume.service
      ? new CommandError('conflict', `${name} is the volume of a service, and no copy`, {
          hint: `to find its copies and old data: ${serfnode} volume ls\nto stop its whole project, and delete all of that project's data for good: ${serfnode} down -v -p ${projectOfKey(volume.service)}`,
        })
      : new CommandError('conflict', `${name} is no copy`, {
          hint: `to delete it with its data, on ${volume.host}: docker volume rm ${name}`,
        })
  }
  if (isAwaited || [...moves.filter(isUnderWay), ...standbys].some(({ id }) => id === copy.id))
    throw new CommandError('conflict', `${name} is still needed for a move or a standby copy`, {
      hint: [{ text: 'see', command: 'serfnode ps' }],
    })
  const access = await openHostAccess(cluster, volume.host_id)
  const promotion = handovers.find(({ id, taken }) => id === copy.id && taken)
  const loss = promotion ? `, with all that was written after ${promotion.taken}` : ''
  await consent(`${name} will be deleted from ${volume.host}${loss}`)
  await removeAnchors(access.docker, (anchor) => anchor.volume === volume.name)
  await access.docker.removeVolume(volume.name)
  return volume.host
}
