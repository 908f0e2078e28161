import { CommandError } from '../../lib/command-error.ts'
import { isUnderWay, nameOfHost } from '../../views/diagnosis/custody-notes.ts'
import type { OperationContext } from '../context.ts'
import type { Consent } from '../streams/confirm.ts'
import { openHostAccess, openVolumeCluster } from './host-access.ts'

/** Ends the wait for the host of a volume's copy, and resolves to the name of the volume's host. */
export const acceptVolume = async (
  name: string,
  consent: Consent,
  context: OperationContext,
): Promise<string> => {
  const cluster = await openVolumeCluster(context)
  const { moves = [], standbys = [], handovers = [] } = cluster.placement.custody ?? {}
  const hasVolume = ({ to, volumes }: { to?: string | undefined; volumes: readonly string[] }) =>
    to && volumes.includes(name)
  // Until its first copy, the new host of a volume does not know who has the one from before.
  const handover = handovers.findLast(hasVolume)
  const transfer =
    [...moves.filter(isUnderWay), ...standbys].find(hasVolume) ??
    (handover && { ...handover, from: handover.to, to: undefined })
  if (!transfer)
    throw new CommandError('conflict', `no volume ${name} has a standby copy or is being moved`, {
      hint: 'see what the replicas wait for with: serfnode ps',
    })
  const [from = '', to] = [transfer.from, transfer.to].map((id) =>
    id === undefined ? 'another host' : nameOfHost(cluster.placement, id),
  )
  const access = await openHostAccess(cluster, transfer.from)
  const consequence = `${transfer.services.join(', ')} will start on ${from}; if ${to} has taken over or does so later, both serve until they meet, and then what was written on ${from} is set aside`
  await consent(consequence)
  await access.request('accept', { volume: name })
  return from
}
