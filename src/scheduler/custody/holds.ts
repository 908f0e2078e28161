// When a replica must not run on a host for the sake of its data.

import type { Advice } from '../../lib/steps.ts'
import { folderName, toConvertStep } from '../../spec/service/folder-conversion.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import { isOutvoted } from '../liveness.ts'
import { isAtRest, type Slot } from '../slots.ts'
import { type ClusterState, hostName } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { findHoldingConversion } from './conversions.ts'
import { listLinkedVolumes } from './data-unit.ts'
import {
  currentGeneration,
  findOpenHandover,
  isLeftBehind,
  listHandedVolumes,
  usesVolume,
  type VolumeUser,
} from './handovers.ts'
import { findBindingPolicy } from './protection.ts'
import {
  type DataVolume,
  EMPTY_CUSTODY,
  findError,
  type HostCustody,
  type HostSession,
  isUnfinished,
  volumeNames,
} from './records.ts'
import { toAcceptStep } from './volume-steps.ts'

type HoldView = Pick<ClusterView, 'state' | 'liveness'>

export type DataHold = {
  /** Follows "waits for". */
  awaits: string
  /** A container that runs is removed. Otherwise only starts wait. */
  stops: boolean
  /** It has a `text` or `steps` if it may not end without a user. */
  text?: string | undefined
  steps?: Advice['steps']
}

const AWAITS_NEWER_DATA: DataHold = {
  awaits: 'the other hosts to report whether they have newer data',
  stops: false,
}

type HoldContext = HoldView & {
  replica: VolumeUser
  hostId: string
  custody: HostCustody
  mayStop: boolean
}

type HoldRule = (context: HoldContext) => DataHold | undefined

/** Without `mayStop`, a move waits: the replica is a member that the others cannot spare yet. */
export const findDataHold = (
  replica: VolumeUser,
  hostId: string,
  { state, liveness }: HoldView,
  mayStop = true,
): DataHold | undefined => {
  const { hosts, handovers, conversions } = state.custody
  const rules = hosts.size + handovers.length + conversions.size === 0 ? [unsynced] : HOLD_RULES
  const context = {
    state,
    liveness,
    replica,
    hostId,
    mayStop,
    custody: state.custody.hosts.get(hostId) ?? EMPTY_CUSTODY,
  }
  const holds = rules.flatMap((rule) => rule(context) ?? [])
  return holds[0] && { ...holds[0], stops: holds.some(({ stops }) => stops) }
}

const concerning = <Transfer extends { volumes: readonly DataVolume[] }>(
  transfers: readonly Transfer[],
  replica: VolumeUser,
): Transfer[] =>
  transfers.filter(({ volumes }) => volumes.some((volume) => usesVolume(replica, volume)))

const handedOver: HoldRule = ({ state, replica, hostId, custody }) => {
  if (isLeftBehind(state, replica, hostId))
    return { awaits: 'the host that has its data', stops: true }
  const [open] = listHandedVolumes(state, replica).flatMap(
    (name) => findOpenHandover(state, name, hostId) ?? [],
  )
  return (
    open && { awaits: 'its data to be put in place', stops: true, ...findError(custody, open.id) }
  )
}

/** A majority without this host starts the service on its copy, or on one from before a move to this host. */
export const findFailoverRisk = (replica: VolumeUser, hostId: string, state: ClusterState) => {
  const { standbys } = state.custody.hosts.get(hostId) ?? EMPTY_CUSTODY
  const transfers = [...standbys.filter(({ to }) => to), ...state.custody.handovers]
  const [risk] = concerning(transfers, replica).flatMap(({ volumes }) => {
    const failover = findBindingPolicy(state, hostId, volumes)?.failover
    return failover ? { volumes, afterMs: failover.after } : []
  })
  return risk && !isAccepted(state, hostId, risk.volumes) ? risk : undefined
}

const inMinority: HoldRule = ({ state, liveness, replica, hostId }) => {
  const risk = isOutvoted(state, liveness) && findFailoverRisk(replica, hostId, state)
  if (!risk) return undefined
  return {
    awaits: 'more than half of the hosts to be reachable',
    stops: true,
    text: 'the others may take over with its standby copy',
    steps: [toAcceptStep('if you know that they are off', risk.volumes)],
  }
}

export const currentSession = ({ hosts, custody }: ClusterState, hostId: string): HostSession => {
  const { cutOffs, relaxedAt } = custody.hosts.get(hostId) ?? EMPTY_CUSTODY
  return { member: hosts.get(hostId)?.member ?? '', cutOffs, relaxedAt }
}

/** A time in a minority matters only to volumes that may fail over. */
const isCurrentSession = (
  state: ClusterState,
  hostId: string,
  volumes: readonly DataVolume[],
  session: HostSession | undefined,
): boolean => {
  const { member, cutOffs } = currentSession(state, hostId)
  return (
    session?.member === member &&
    (session.cutOffs === cutOffs || !findBindingPolicy(state, hostId, volumes)?.failover)
  )
}

/** A user has taken the risk that another host has taken over, for any volume of the set. */
const isAccepted = (state: ClusterState, hostId: string, volumes: readonly DataVolume[]): boolean =>
  Object.entries(state.custody.hosts.get(hostId)?.accepted ?? {}).some(
    ([name, session]) =>
      isCurrentSession(state, hostId, volumes, session) &&
      [...volumeNames(volumes), ...listLinkedVolumes(state, volumes)].includes(name),
  )

/** Whether `other` has been heard since `hostId` started, or since it may have failed over. */
export const hasHeardFrom = (
  { state, liveness }: HoldView,
  hostId: string,
  { to: other, volumes }: { to?: string | undefined; volumes: readonly DataVolume[] },
): boolean =>
  other === undefined ||
  (liveness.get(other) ?? 'left') === 'left' ||
  isCurrentSession(state, hostId, volumes, state.custody.hosts.get(other)?.seen[hostId]) ||
  isAccepted(state, hostId, volumes)

const unheard: HoldRule = (context) => {
  const { state, liveness, replica, hostId, custody } = context
  const standbys = concerning(custody.standbys, replica).filter(
    ({ generation, volumes }) => generation === currentGeneration(state, volumes),
  )
  const { to, volumes = [] } =
    [...concerning(custody.moves.filter(isUnfinished), replica), ...standbys].find(
      (each) => !hasHeardFrom(context, hostId, each),
    ) ?? {}
  if (to === undefined) return undefined
  const step = toAcceptStep('if you know that it has not taken over', volumes)
  return {
    awaits: `${hostName(state, to)}, which may have newer data`,
    stops: false,
    steps: liveness.get(to) === 'up' ? undefined : [step],
  }
}

/** Without a series of its own, a new host does not know who has the copy from before the handover. */
const unsyncedHolder: HoldRule = ({ state, liveness, replica, hostId, custody }) => {
  if (concerning(custody.standbys, replica).some(({ to }) => to)) return undefined
  const policies = concerning(state.custody.handovers, replica).flatMap(({ volumes }) =>
    isAccepted(state, hostId, volumes) ? [] : (findBindingPolicy(state, hostId, volumes) ?? []),
  )
  const voters = [...liveness.values()].filter((each) => each !== 'left')
  const isOutnumbered = 2 * voters.filter((each) => each === 'up').length < voters.length
  const mustWait = policies.some(
    ({ failover }) => state.hosts.get(hostId)?.isSyncing || (failover && isOutnumbered),
  )
  return mustWait ? AWAITS_NEWER_DATA : undefined
}

/** Another host may have got the data meanwhile, from a copy or from a backup. */
const unsynced: HoldRule = ({ state, replica, hostId }) =>
  replica.service.spec.placement.has_data &&
  state.hosts.size > 1 &&
  state.hosts.get(hostId)?.isSyncing
    ? AWAITS_NEWER_DATA
    : undefined

const lastPassOfMove: HoldRule = ({ state, replica, custody, mayStop }) => {
  const move = concerning(custody.moves, replica).find(
    ({ phase }) => phase === 'stopping' || phase === 'committing',
  )
  const stops = mayStop || move?.allowsOutage === true
  return move && { awaits: `its move to ${hostName(state, move.to)}`, stops, text: move.error }
}

/** A power cut may have come between the decision and its handover, which a peer may have all the same. */
const decidedHandover: HoldRule = ({ replica, custody }) => {
  const [decided] = concerning(custody.promotions ?? [], replica)
  return (
    decided && {
      awaits: 'its data to be put in place',
      stops: false,
      ...findError(custody, decided.id),
    }
  )
}

const stoppedForCopy: HoldRule = ({ replica, custody }) =>
  custody.stopped.some((name) => usesVolume(replica, { name }))
    ? { awaits: 'the copy of its volumes', stops: true }
    : undefined

const convertedFolder: HoldRule = ({ state, replica: { key, service, group = [] } }) => {
  const [conversion] = [{ serviceKey: key, service }, ...group].flatMap(
    (member) => findHoldingConversion(state, member.serviceKey, member.service.spec) ?? [],
  )
  if (!conversion) return undefined
  const folder = folderName(conversion)
  if (conversion.phase !== 'done')
    return { awaits: `the conversion of ${folder}`, stops: true, text: conversion.error }
  const awaits = `an up with the volume ${conversion.key} in place of ${folder}`
  return { awaits, stops: true, steps: [toConvertStep('for the change to the file', conversion)] }
}

/** The first that applies gives the reason. */
const HOLD_RULES = [
  handedOver,
  decidedHandover,
  inMinority,
  unheard,
  unsyncedHolder,
  unsynced,
  lastPassOfMove,
  stoppedForCopy,
  convertedFolder,
]

/** Why a replica does not run, if a user should know. No new run of a job is bound during any hold. */
export const explainDataHold = (slot: Slot, view: HoldView): Advice | undefined => {
  const { owner, service, run } = slot
  if (!owner || run || view.liveness.get(owner.host) !== 'up' || isAtRest(owner.claim, service))
    return undefined
  const hold = findDataHold(slot, owner.host, view)
  if (!hold || (!hold.stops && owner.claim.report?.serves)) return undefined
  const { awaits, text, steps } = hold
  if (!text && !steps && !isJob(service.spec)) return undefined
  return { text: `waits for ${awaits}${text ? `; ${text}` : ''}`, steps }
}
