// A copy that would not take over, and what a promotion has left behind.

import { splitServiceKey } from '../../lib/replica-key.ts'
import type { HandoverView } from '../custody-view.ts'
import type { PlacementView } from '../placement-view.ts'
import { formatUtc } from '../text/format.ts'
import {
  findBestCopy,
  findTakeoverObstacle,
  listKeptPlaces,
  listStandbySteps,
  listVolumes,
  nameOfHost,
} from './custody-notes.ts'
import { type DiagnosisInput, hostFaultId, type LinkedFault } from './problem.ts'

/** A promotion needs no repair, so only time ends it. `ps` goes on naming the old data. */
const PROMOTION_OPEN_MS = 3_600_000

const about = ([serviceKey = '']: readonly string[]) => {
  const [project, service] = splitServiceKey(serviceKey)
  return { project, service, severity: 'warning' as const }
}

export const findBlockedTakeovers = ({ placement }: DiagnosisInput): LinkedFault[] =>
  (placement.custody?.standbys ?? []).flatMap((standby) => {
    const { services, from, to = '' } = standby
    const detail = findTakeoverObstacle(standby, placement)
    if (!detail || standby !== findBestCopy(placement, services[0] ?? '')) return []
    return {
      ...about(services),
      id: `takeover/${services[0]}`,
      kind: 'takeover-blocked' as const,
      summary: `the standby copy of ${listVolumes(standby)} would not take over`,
      detail,
      remedies: listStandbySteps(standby, placement),
      causes: [from, to].map(hostFaultId),
    }
  })

export const findPromotions = ({ placement, clock }: DiagnosisInput): LinkedFault[] =>
  (placement.custody?.handovers ?? []).flatMap((handover) => {
    const { id, via, time, to, services, kept, installed } = handover
    const isRecent = time !== undefined && clock - Date.parse(time) < PROMOTION_OPEN_MS
    if (via !== 'promotion' || !installed || !isRecent || services.length === 0) return []
    return {
      ...about(services),
      id: `promotion/${id}`,
      kind: 'promoted' as const,
      summary: `a copy of ${listVolumes(handover)} was promoted on ${nameOfHost(placement, to)}`,
      detail: describeLoss(handover, time, placement),
      ...(kept.length > 0 && {
        steps: [{ text: 'to find the old data', command: 'serfnode volume ls' }],
      }),
    }
  })

const describeLoss = (handover: HandoverView, time: string, placement: PlacementView): string => {
  const { taken, final, from } = handover
  if (final)
    return `it was taken after the stop, so nothing is lost unless a service has run on ${nameOfHost(placement, from)} since`
  const start = taken ? formatUtc(taken) : 'an unknown time'
  const places = listKeptPlaces(handover, placement)
  return `it lacks what was written between ${start} and ${formatUtc(time)}; that is ${places ? `only in ${places}` : 'on no host of the cluster'}`
}
