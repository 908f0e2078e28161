// Whether and when a copy takes over, and what a promotion has left behind.

import { splitServiceKey } from '../../lib/replica-key.ts'
import { formatAge } from '../../spec/units.ts'
import type { HandoverView, StandbyView } from '../custody-view.ts'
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
import {
  type DiagnosisInput,
  hostFaultId,
  joinWords,
  type LinkedFault,
  type Takeover,
} from './problem.ts'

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

/** For services that are down. A minority cannot tell what a copy on the other side does. */
export const listTakeovers = (
  placement: PlacementView,
  serviceKeys: readonly string[],
  isMinority: boolean,
): Takeover[] => {
  const isGone = (id?: string): boolean =>
    placement.hosts.some((host) => host.id === id && host.state === 'gone')
  // While a copy changes its host there are two series, and the one that gets further counts.
  const rank = ({ failover_at, copy }: StandbyView): number => (failover_at ? 2 : copy ? 1 : 0)
  const standbys = (placement.custody?.standbys ?? [])
    .filter(({ from, to }) => isGone(from) && !(isMinority && isGone(to)))
    .filter(({ services }) => services.some((key) => serviceKeys.includes(key)))
    .sort((a, b) => rank(a) - rank(b))
  const best = new Map(standbys.map((each) => [`${each.from} ${each.services}`, each]))
  // Copies with the same fate share one sentence.
  const groups = new Map<string, StandbyView>()
  for (const each of [...best.values()].sort((a, b) => rank(b) - rank(a))) {
    const key = JSON.stringify([each.to, foresee({ ...each, services: [] }, placement)])
    groups.set(key, { ...each, services: [...(groups.get(key)?.services ?? []), ...each.services] })
  }
  return [...groups.values()].map((each) => ({
    services: each.services,
    host: each.to,
    ...foresee(each, placement),
  }))
}

/** For a view in which hosts are only assumed to be dead: what would become of a service's copy. */
export const predictTakeover = (
  placement: PlacementView,
  serviceKey: string,
): string | undefined => {
  const [takeover] = listTakeovers(placement, [serviceKey], false)
  if (!takeover || takeover.state === 'blocked') return takeover?.text
  const copy = `the standby copy of ${joinWords(takeover.services)}`
  const voters = placement.hosts.filter(({ left }) => !left)
  return 2 * voters.filter(({ state }) => state !== 'gone').length > voters.length
    ? `${copy} takes over by itself on ${nameOfHost(placement, takeover.host)}, without the writes since it was taken`
    : `${copy} does not take over by itself: that needs more than half of the hosts`
}

/** Only the copy's host knows a time, from the plan by which it promotes. */
const foresee = (
  standby: StandbyView,
  placement: PlacementView,
): Pick<Takeover, 'state' | 'at' | 'text'> => {
  const { failover_at: at, services } = standby
  const [from, to] = [standby.from, standby.to].map((id) => nameOfHost(placement, id))
  const copy = `the standby copy of ${joinWords(services)}`
  const reason = explainNoFailover(standby, placement)
  if (reason) return { state: 'blocked', text: `${copy} does not take over by itself: ${reason}` }
  if (!at) return { state: 'unconfirmed', text: `${to} has not said whether ${copy} takes over` }
  const text = `unless ${from} returns first, ${copy} takes over by itself on ${to}`
  return { state: 'scheduled', at, text }
}

const explainNoFailover = (standby: StandbyView, placement: PlacementView): string | undefined => {
  if (!standby.copy) return 'no copy is complete'
  // `standby.failover` stays until the lost host has heard of an `up` that removed it.
  const wanted = placement.custody?.protections?.find(({ volume }) =>
    standby.volumes.includes(volume),
  )
  if (!standby.failover || (wanted && !wanted.failover)) return 'it has no failover'
  const failure = standby.failover_failed ? `${standby.error}; its host keeps trying` : undefined
  return findTakeoverObstacle(standby, placement) ?? failure
}

/** `clock` is in Unix ms. */
export const formatTakeover = ({ text, at }: Takeover, clock: number): string => {
  if (!at) return text
  const leftMs = Date.parse(at) - clock
  return `${text} at ${formatUtc(at)} (${leftMs > 0 ? `in ${formatAge(leftMs)}` : 'now'})`
}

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
