// What the reboot of a host does to its services, and in which order the hosts take their turns. Pure.
import { CommandError } from '../../../lib/command-error.ts'
import { isRebootBegun } from '../../../spec/settings/reboot-labels.ts'
import { isFinalState } from '../../../spec/task/status.ts'
import { findBestCopy, nameOfHost } from '../../../views/diagnosis/custody-notes.ts'
import type { HostView, PlacementView, ReplicaView } from '../../../views/placement-view.ts'
import { countMembers, serviceOf } from '../bound-to-host.ts'

/** `to` is the id of the host that has the standby copy. */
export type RebootEffect = { service: string } & (
  | { type: 'move'; to: string }
  | { type: 'stop'; to?: string | undefined }
  | { type: 'member'; isPrimary: boolean; isEnough: boolean }
  /** It has no data, and no other host runs it. It starts with its host. */
  | { type: 'outage' }
)

export type RebootTurn = {
  host: HostView
  effects: readonly RebootEffect[]
  /** The command reaches the cluster through it. */
  isGateway: boolean
  /** The command runs on it, and ends with its reboot. */
  isOwnMachine: boolean
}

export const isJobReplica = ({ jobs = [] }: PlacementView, replica: ReplicaView): boolean =>
  replica.run !== undefined || jobs.some((job) => serviceOf(job) === serviceOf(replica))

/** Without jobs, and without those that have ended or that a user has stopped. */
export const listActiveReplicas = (placement: PlacementView): ReplicaView[] =>
  placement.replicas.filter(
    (replica) => !isJobReplica(placement, replica) && !isFinalState(replica.status?.state),
  )

const findEffect = (drained: PlacementView, replica: ReplicaView): RebootEffect | undefined => {
  const service = serviceOf(replica)
  const { total, isEnough } = countMembers(drained, replica)
  if (replica.members_needed !== undefined && total > 1)
    return { type: 'member', service, isPrimary: replica.primary === true, isEnough }
  const standby = findBestCopy(drained, service)
  if (standby && standby.from === replica.host) {
    const { to, failover, obstacle } = standby
    return failover && to && !obstacle
      ? { type: 'move', service, to }
      : { type: 'stop', service, to }
  }
  if (replica.stuck_code === 'held-by-data') return { type: 'stop', service }
  const runsElsewhere = listActiveReplicas(drained).some(
    (other) => serviceOf(other) === service && other.host !== replica.host && other.host,
  )
  return runsElsewhere ? undefined : { type: 'outage', service }
}

/** `drained` is the cluster after the host's drain, real or simulated. One effect for each service. */
export const listEffects = (drained: PlacementView, hostId: string): RebootEffect[] => {
  const effects = listActiveReplicas(drained)
    .filter(({ host }) => host === hostId)
    .flatMap((replica) => findEffect(drained, replica) ?? [])
  return [...new Map(effects.map((effect) => [effect.service, effect])).values()]
}

/** A move that was announced is tried in any case: just after a reboot, an obstacle may be outdated. */
export const listMoves = (announced: readonly RebootEffect[], current: readonly RebootEffect[]) =>
  current.flatMap((effect) => {
    const { service } = effect
    const moves = [effect, ...announced].some(
      (each) => each.type === 'move' && each.service === service,
    )
    return moves && 'to' in effect ? { service, to: effect.to } : []
  })

/** A drain removes the replicas of global services, so `listEffects` does not see those that pause. */
export const listGlobalEffects = (placement: PlacementView, hostId: string): RebootEffect[] => {
  const replicas = listActiveReplicas(placement).filter(({ only }) => only !== undefined)
  const elsewhere = replicas.filter(({ only }) => only !== hostId).map(serviceOf)
  return replicas
    .map(serviceOf)
    .flatMap((service) => (elsewhere.includes(service) ? [] : { type: 'outage', service }))
}

/** Throws CommandError `conflict` for a plan that does more than the user has allowed. */
export const assertHarmless = (
  turns: readonly RebootTurn[],
  { replicas }: PlacementView,
  allowsOutage: boolean | undefined,
): void => {
  for (const { host, effects } of turns) {
    const short = effects.find((effect) => effect.type === 'member' && !effect.isEnough)
    if (short && !allowsOutage)
      throw new CommandError('conflict', `${short.service} needs its member on ${host.name}`, {
        hint: 'to take that service offline for the reboot, add --allow-outage',
      })
    const stopped = replicas.find(
      ({ only, status }) => only === host.id && status?.state === 'stopped',
    )
    if (!stopped) continue
    const service = serviceOf(stopped)
    throw new CommandError(
      'conflict',
      `the drain of ${host.name} would forget that the global service ${service} is stopped`,
      {
        hint: [
          { text: 'remove that service, or start it with', command: `serfnode start ${service}` },
        ],
      },
    )
  }
}

/** The earlier rule wins. Data that moves late finds a host that is done, and need not move again. */
const GOES_LATER: readonly ((turn: RebootTurn) => boolean)[] = [
  ({ host }) => !isRebootBegun(host.labels),
  ({ isOwnMachine }) => isOwnMachine,
  ({ isGateway }) => isGateway,
  ({ effects }) => effects.some(({ type }) => type === 'move'),
]

export const orderTurns = (turns: readonly RebootTurn[]): RebootTurn[] =>
  turns.toSorted(
    (a, b) => GOES_LATER.map((rule) => Number(rule(a)) - Number(rule(b))).find(Boolean) ?? 0,
  )

const describeEffect = (
  effect: RebootEffect,
  placement: PlacementView,
  later: string[],
): string => {
  switch (effect.type) {
    case 'move':
      return `pauses while it moves to ${nameOfHost(placement, effect.to)}${later.includes(effect.to) ? ', and again when it leaves that host' : ''}`
    case 'stop':
      return `pauses until the host is back, ${effect.to ? `after a last copy to ${nameOfHost(placement, effect.to)}` : 'and has no standby copy'}`
    case 'outage':
      return 'pauses until the host is back, since no other host runs it'
    case 'member':
      if (!effect.isEnough) return 'pauses until the host is back, since it needs this member'
      return effect.isPrimary
        ? 'pauses while another member becomes its primary'
        : 'goes on with its other members'
  }
}

export const describeTurns = (turns: readonly RebootTurn[], placement: PlacementView): string[] =>
  turns.flatMap(({ host, effects, isOwnMachine }, index) => {
    const later = turns.slice(index + 1).map((turn) => turn.host.id)
    const notes = [
      ...(isRebootBegun(host.labels) ? ['an earlier command has begun with it'] : []),
      ...effects.map((effect) => `${effect.service} ${describeEffect(effect, placement, later)}`),
      ...(isOwnMachine && !isRebootBegun(host.labels)
        ? ['this command runs there, and ends with it; the pauses last until you repeat it']
        : []),
    ]
    const lines = notes.length > 0 ? notes : ['no service pauses']
    return [`${index + 1}. ${host.name}`, ...lines.map((line) => `   ${line}`)]
  })
