import { CommandError } from '../../lib/command-error.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { isUnderWay, nameOfHost } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { hasVolumeName } from '../../views/volume-view.ts'
import type { OperationContext } from '../context.ts'
import type { Consent } from '../streams/confirm.ts'
import { openHostAccess, openVolumeCluster } from './host-access.ts'

/** `host` is an id. */
type Acceptance = { volume: string; host: string; consequence: string }

/** Ends a wait that a volume's copy has caused, and resolves to the name of the volume's host. */
export const acceptVolume = async (
  name: string,
  consent: Consent,
  context: OperationContext,
): Promise<string> => {
  const cluster = await openVolumeCluster(context)
  const { placement } = cluster
  const { volume, host, consequence } =
    planOlderData(placement, name) ?? planUnheardCopy(placement, name)
  const access = await openHostAccess(cluster, host)
  await consent(consequence)
  await access.request('accept', { volume })
  return nameOfHost(placement, host)
}

const planOlderData = (placement: PlacementView, text: string): Acceptance | undefined => {
  const found = placement.volumes?.find((each) => each.rewound && hasVolumeName(each, text))
  if (!found) return undefined
  const [{ name, host }, service] = [found, toServiceKey(found.project, found.service)]
  const consequence = `${service} will go on with the data on ${nameOfHost(placement, host)}, which may lack what was last written; its standby copy is kept as an outdated one`
  return { volume: name, host, consequence }
}

const planUnheardCopy = (placement: PlacementView, name: string): Acceptance => {
  const { moves = [], standbys = [], handovers = [] } = placement.custody ?? {}
  const hasVolume = ({ to, volumes }: { to?: string | undefined; volumes: readonly string[] }) =>
    to && volumes.includes(name)
  // Until its first copy, the new host of a volume does not know who has the one from before.
  const handover = handovers.findLast(hasVolume)
  const transfer =
    [...moves.filter(isUnderWay), ...standbys].find(hasVolume) ??
    (handover && { ...handover, from: handover.to, to: undefined })
  if (!transfer)
    throw new CommandError('conflict', `no volume ${name} has a standby copy or is being moved`, {
      hint: [{ text: 'see what the replicas wait for with', command: 'serfnode ps' }],
    })
  const [from = '', to] = [transfer.from, transfer.to].map((id) =>
    id === undefined ? 'another host' : nameOfHost(placement, id),
  )
  const consequence = `${transfer.services.join(', ')} will start on ${from}; if ${to} has taken over or does so later, both serve until they meet, and then what was written on ${from} is set aside`
  return { volume: name, host: transfer.from, consequence }
}
