// The copies that a service could start on, and what people read about them.

import type { NextStep } from '../../lib/steps.ts'
import { copyName } from '../../spec/service/volume-copies.ts'
import type { CopyView, StandbyView } from '../custody-view.ts'
import type { PlacementView } from '../placement-view.ts'
import { formatUtc } from '../text/format.ts'
import { findTakeoverObstacle, nameOfHost, shortVolumeName } from './custody-notes.ts'
import { isHostReporting } from './replica-diagnosis.ts'

/** The newest comes first. */
export const listCopies = ({ custody }: PlacementView): readonly CopyView[] => custody?.copies ?? []

export const listCopyNames = ({ id, state, volumes }: CopyView): string[] =>
  volumes.map((name) => copyName(name, state === 'superseded' ? state : 'standby', id))

const answers = ({ hosts }: PlacementView, hostId: string): boolean =>
  hosts.some((host) => host.id === hostId && isHostReporting(host))

/** The one to promote unless a user names another. Replicas on several hosts each have their own. */
export const findNewestCopy = (
  placement: PlacementView,
  copies: readonly CopyView[],
): CopyView | undefined => {
  const usable = copies.filter(({ to, taken, lacks }) => taken && !lacks && answers(placement, to))
  return usable.find(({ from }) => !answers(placement, from)) ?? usable[0]
}

export const describeCopy = (copy: CopyView, placement: PlacementView): string => {
  const { to, taken, lacks } = copy
  return [
    `${shortVolumeName(listCopyNames(copy)[0] ?? '')} on ${nameOfHost(placement, to)}`,
    !answers(placement, to) && 'which does not answer',
    taken ? `from ${formatUtc(taken)}` : 'of unknown age',
    lacks && `without ${shortVolumeName(lacks)}`,
  ]
    .filter(Boolean)
    .join(', ')
}

/** The copies that take over by themselves if this host stays away. */
export const listComingFailovers = (
  placement: PlacementView,
  hostId: string | undefined,
): StandbyView[] =>
  (placement.custody?.standbys ?? []).filter(
    (standby) =>
      standby.from === hostId &&
      standby.failover &&
      standby.copy &&
      !findTakeoverObstacle(standby, placement),
  )

export const isPromoteStep = ({ command }: NextStep): boolean =>
  command?.split(' ')[1] === 'promote'

/** For a service that is down because its host is, or was removed. */
export const advisePromotion = (
  placement: PlacementView,
  serviceKey: string,
): NextStep | undefined => {
  const copies = listCopies(placement).filter(({ services }) => services.includes(serviceKey))
  const { id: copyId, from, to, taken, final } = findNewestCopy(placement, copies) ?? {}
  if (!taken || placement.hosts.some(({ id, state }) => id === from && state !== 'gone'))
    return undefined
  const standby = placement.custody?.standbys.find(({ id }) => id === copyId)
  // An obstacle that stops only a failover has this command among its steps.
  if (standby?.obstacle && !standby.steps?.some(isPromoteStep)) return undefined
  const how = final ? ' as it was stopped' : standby?.failover_at ? ' without waiting' : ''
  return {
    text: `to start ${serviceKey} on ${nameOfHost(placement, to)}${how}`,
    command: `serfnode promote ${serviceKey}`,
    ...(!final && { warning: `loses what was written after ${formatUtc(taken)}` }),
  }
}
