// What people read about moves, standby copies and superseded volumes, and when a copy is too old.

import { splitServiceKey } from '../../lib/replica-key.ts'
import { formatAdvice, type NextStep } from '../../lib/steps.ts'
import { toHostRemovalStep } from '../../scheduler/custody/volume-steps.ts'
import { formatAge } from '../../spec/units.ts'
import type { HandoverView, MoveView, StandbyView } from '../custody-view.ts'
import type { PlacementView } from '../placement-view.ts'
import { type DiagnosisInput, hostFaultId, type LinkedFault } from './problem.ts'

type Hosts = Pick<PlacementView, 'hosts'>

export const nameOfHost = ({ hosts }: Hosts, id: string | undefined): string =>
  hosts.find((host) => host.id === id)?.name ?? 'a removed host'

/** The engine abbreviates the name of an anonymous volume in the same way. */
export const shortVolumeName = (name: string): string =>
  name.replace(/^([0-9a-f]{12})[0-9a-f]{52}/, '$1')

export const listVolumes = ({ volumes }: { volumes: readonly string[] }): string =>
  volumes.map(shortVolumeName).join(', ')

export const isUnderWay = ({ phase }: MoveView): boolean => phase !== 'done' && phase !== 'failed'

/** The total is the space on disk. The holes of sparse files take none, but are sent as zeros. */
const describeFirstPass = ({ sent_bytes = 0, total_bytes = 0 }: MoveView): string => {
  const [sent, total] = [Math.round(sent_bytes / 1e6), Math.round(total_bytes / 1e6)]
  if (sent === 0) return 'copying'
  return sent <= total ? `copying, ${sent} of about ${total} MB` : `copying, ${sent} MB so far`
}

export const describeMove = (move: MoveView, placement: Hosts): string => {
  const { phase, pass = 1 } = move
  const { fetching = [] } = placement.hosts.find(({ id }) => id === move.to) ?? {}
  const steps: Partial<Record<MoveView['phase'], string>> = {
    checking: fetching.length > 0 ? `fetching ${fetching.join(', ')}` : 'checking room and images',
    copying: pass > 1 ? `copying what has changed, round ${pass}` : describeFirstPass(move),
    stopping: 'stopped, to copy the last changes',
  }
  const state = `moving to ${nameOfHost(placement, move.to)}: ${steps[phase] ?? 'handing over'}`
  return move.error ? `${state}; ${move.error}` : state
}

const findAbsentHolder = ({ to, copy }: StandbyView, { hosts }: Hosts) =>
  copy && hosts.find(({ id, state }) => id === to && state === 'gone')

/** The copy's host tells that, as long as it answers. */
export const findTakeoverObstacle = (
  standby: StandbyView,
  placement: Hosts,
): string | undefined => {
  const away = findAbsentHolder(standby, placement)
  return away ? `${away.name} is away` : standby.obstacle
}

/** What to do about its error and its obstacle. The advice of a host that is away is outdated. */
export const listStandbySteps = (standby: StandbyView, placement: Hosts): readonly NextStep[] => {
  const away = findAbsentHolder(standby, placement)
  return away
    ? [toHostRemovalStep(`start ${away.name}, or if it is gone for good`, away.name)]
    : (standby.steps ?? [])
}

export const describeStandby = (
  standby: StandbyView,
  placement: Hosts,
  clock: number,
  prefix?: string,
): string => {
  const { to, copy, relaxing, error } = standby
  const where = to === undefined ? '' : ` on ${nameOfHost(placement, to)}`
  const state = copy
    ? `standby copy${where}, ${formatAge(clock - Date.parse(copy.taken))} old`
    : `no standby copy${where} yet`
  const obstacle = findTakeoverObstacle(standby, placement)
  const text = [
    state,
    copy?.final && 'taken after the stop',
    relaxing &&
      `the previous standby applies until ${nameOfHost(placement, to)} has heard of the change`,
    error,
    obstacle && `it would not take over: ${obstacle}`,
  ]
    .filter(Boolean)
    .join('; ')
  return formatAdvice({ text, steps: listStandbySteps(standby, placement) }, prefix)
}

/** A move also sets aside what other hosts have under that name, which was not in use. */
export const listKeptPlaces = (
  { kept, via, from }: Pick<HandoverView, 'kept' | 'via' | 'from'>,
  placement: Hosts,
): string =>
  kept
    .map(({ name, host }) => {
      const note = via === 'move' && host !== from ? ' (unused before, of unknown age)' : ''
      return `${shortVolumeName(name)} on ${nameOfHost(placement, host)}${note}`
    })
    .join(', ')

const HANDOVER_EVENTS = { move: 'moved to', promotion: 'promoted on', import: 'imported on' }

export const describeHandover = (
  { via, from, to, taken, final, kept, installed, error }: HandoverView,
  placement: Hosts,
): string => {
  const host = nameOfHost(placement, to)
  const places = listKeptPlaces({ kept, via, from }, placement)
  const event = `${HANDOVER_EVENTS[via]} ${host}${taken ? ` from the copy of ${taken.slice(0, 19)}Z` : ''}`
  const rest =
    taken && !final
      ? `what was written after that is only in ${places}`
      : `the old data is kept in ${places}`
  return [event, !installed && `${host} has not taken over yet`, places && rest, error]
    .filter(Boolean)
    .join('; ')
}

/** With its steps. */
export const formatHandover = (handover: HandoverView, placement: Hosts, prefix?: string): string =>
  formatAdvice({ text: describeHandover(handover, placement), steps: handover.steps }, prefix)

/** The newest copy that the service could start on. */
export const findBestCopy = (
  { custody }: PlacementView,
  serviceKey: string,
): StandbyView | undefined =>
  custody?.standbys.findLast(({ services, copy }) => copy && services.includes(serviceKey))

export const findStaleCopies = ({ placement, clock }: DiagnosisInput): LinkedFault[] => {
  const { standbys = [] } = placement.custody ?? {}
  // While a copy changes its host there are two series, and the later one counts.
  return [...new Map(standbys.map((standby) => [standby.services[0] ?? '', standby]))].flatMap(
    ([serviceKey, standby]) => {
      const taken = findBestCopy(placement, serviceKey)?.copy?.taken
      if (clock - Date.parse(taken ?? standby.since) <= standby.max_age_ms) return []
      const [project, service] = splitServiceKey(serviceKey)
      return {
        id: `standby/${serviceKey}`,
        kind: 'copy-stale' as const,
        severity: 'warning' as const,
        project,
        service,
        summary: `the standby copy of ${listVolumes(standby)} is ${taken ? 'too old' : 'missing'}`,
        detail:
          [taken && `it was taken at ${taken.slice(0, 19)}Z`, standby.error]
            .filter(Boolean)
            .join('; ') || undefined,
        steps: [{ text: 'see the copies', command: 'serfnode volume ls' }],
        remedies: standby.error ? listStandbySteps(standby, placement) : [],
        causes: [hostFaultId(standby.from)],
      }
    },
  )
}
