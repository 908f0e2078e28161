// Moves, standby copies and superseded volumes in the response of `GET /v1/hosts`. Hosts are given by id.

import type { InferReadonly } from '../lib/described-schemas.ts'
import { stableHash } from '../lib/hash.ts'
import type { Advice } from '../lib/steps.ts'
import {
  findMainService,
  findProtection,
  findStandbyPolicy,
  listUsers,
} from '../scheduler/custody/data-unit.ts'
import { findHandover, findOpenHandover, isDoneOn } from '../scheduler/custody/handovers.ts'
import { findBindingPolicy, listCommitments } from '../scheduler/custody/protection.ts'
import {
  type DataMove,
  findError,
  findPublishedObstacle,
  type Handover,
  volumeNames,
} from '../scheduler/custody/records.ts'
import { type HostedSeries, listCurrentSeries } from '../scheduler/custody/standby-series.ts'
import { listStoredCopies, type StoredCopy } from '../scheduler/custody/stored-copies.ts'
import type { ClusterState } from '../scheduler/state.ts'
import type { StandbyPolicy } from '../spec/service/standby.ts'
import { copyName } from '../spec/service/volume-copies.ts'
import type { CustodySchema } from './schema/custody.ts'

type TransferView = Pick<MoveView, 'id' | 'volumes' | 'services' | 'from'>

export type MoveView = CustodyView['moves'][number]

export type StandbyView = CustodyView['standbys'][number]

export type ProtectionView = NonNullable<CustodyView['protections']>[number]

export type HandoverView = CustodyView['handovers'][number]

export type CopyView = NonNullable<CustodyView['copies']>[number]

export type CustodyView = InferReadonly<typeof CustodySchema>

const toIso = (time: number): string => new Date(time).toISOString()

const joinSteps = (...reasons: (Advice | undefined)[]): Advice['steps'] => {
  const steps = reasons.flatMap((reason) => reason?.steps ?? [])
  return steps.length > 0 ? steps : undefined
}

/** Messages and advice name the first one. */
const withMainServiceFirst = (state: ClusterState, keys: readonly string[]): string[] => {
  const main = findMainService(state, keys)
  return keys.toSorted((a, b) => Number(b === main) - Number(a === main))
}

export const toCustodyView = (state: ClusterState): CustodyView => {
  const describe = (
    { id, volumes }: Pick<DataMove, 'id' | 'volumes'>,
    from: string,
  ): TransferView => ({
    id,
    from,
    volumes: volumeNames(volumes),
    services: withMainServiceFirst(state, listUsers(state, volumes)),
  })
  const toMove = (move: DataMove, from: string): MoveView => {
    const { to, phase, pass, totalBytes, sentBytes, error, steps } = move
    return {
      ...describe(move, from),
      to,
      phase,
      pass,
      total_bytes: totalBytes,
      sent_bytes: sentBytes,
      error,
      steps,
    }
  }
  const toStandby = (series: HostedSeries): StandbyView | [] => {
    const { id, from, to, at, copy, error: text, steps, volumes } = series
    const policy = findBindingPolicy(state, from, volumes)
    if (!policy || listUsers(state, volumes).length === 0) return []
    const target = state.custody.hosts.get(to ?? '')
    const [failure, failoverAt] = [findError(target, id), target?.failovers?.[id]]
    const error = failure ?? (text ? { text, steps } : undefined)
    const obstacle = findPublishedObstacle(target, id)
    return {
      ...describe(series, from),
      to,
      since: toIso(at),
      max_age_ms: policy.max_age,
      failover: policy.failover !== undefined,
      failover_at: failure || failoverAt === undefined ? undefined : toIso(failoverAt),
      failover_failed: failure && true,
      relaxing: listCommitments(state, from, volumes).some(({ relaxing }) => relaxing) || undefined,
      obstacle: obstacle?.text,
      copy: copy && {
        taken: toIso(copy.takenAt),
        sent_bytes: copy.sentBytes,
        pause_ms: copy.pauseMs,
        final: copy.isFinal || undefined,
      },
      error: error?.text,
      steps: joinSteps(error, obstacle),
    }
  }
  const toHandover = (handover: Handover): HandoverView | [] => {
    const { id, from, to, via, copy } = handover
    const [installed, kept] = [isDoneOn(state, handover, to), listKeptVolumes(state, handover)]
    const error = [to, from]
      .map((hostId) => findError(state.custody.hosts.get(hostId), id))
      .find(Boolean)
    if (kept.length === 0 && !error && !isLatest(state, handover)) return []
    return {
      ...describe(handover, from),
      to,
      via,
      time: toIso(handover.at),
      taken: copy?.takenAt ? toIso(copy.takenAt) : undefined,
      final: copy?.isFinal || undefined,
      installed,
      kept,
      error: error?.text,
      steps: joinSteps(error),
    }
  }
  const toCopy = (copy: StoredCopy): CopyView => {
    const { id, role, from, to, takenAt, isFinal, lacks } = copy
    const isOutdated =
      role === 'standby' && !listCurrentSeries(state).some((each) => each.id === id)
    const taken = takenAt === undefined ? undefined : toIso(takenAt)
    return {
      ...describe(copy, from),
      to,
      state: isOutdated ? 'outdated' : role,
      taken,
      final: isFinal || undefined,
      lacks,
    }
  }
  const uncommitted = [...state.hosts.keys()].flatMap(
    (id) => state.custody.hosts.get(id)?.promotions ?? [],
  )
  return {
    conversions: [...state.custody.conversions.values()],
    protections: listProtections(state),
    moves: [...state.custody.hosts].flatMap(([from, { moves }]) =>
      state.hosts.has(from) ? moves.map((move) => toMove(move, from)) : [],
    ),
    standbys: listCurrentSeries(state).flatMap(toStandby),
    copies: listStoredCopies(state).map(toCopy),
    handovers: [...state.custody.handovers, ...uncommitted].flatMap(toHandover),
  }
}

export const toProtectionView = (volume: string, policy: StandbyPolicy): ProtectionView => {
  const { every, host, failover } = policy
  return {
    volume,
    every_ms: every,
    host,
    failover: failover && { after_ms: failover.after, max_loss_ms: failover.max_loss },
    hash: stableHash(policy),
  }
}

/** Also those of projects that are down. */
export const listProtections = (state: ClusterState): ProtectionView[] => {
  const names = [
    ...state.custody.protections.keys(),
    ...[...state.services.values()].flatMap(({ spec }) =>
      spec.standby ? spec.placement.volumes : [],
    ),
  ]
  return [...new Set(names)].flatMap((name) => {
    const policy = findStandbyPolicy(state, [{ name }]) ?? findProtection(state, name)?.standby
    if (!policy) return []
    return {
      ...toProtectionView(name, policy),
      ...(!findProtection(state, name)?.standby && { inherited: true }),
    }
  })
}

const isLatest = (state: ClusterState, handover: Handover): boolean =>
  handover.volumes.some(({ name }) => findHandover(state, name) === handover)

/** Until the old host has set it aside, the data is under its own name there. */
const listKeptVolumes = (state: ClusterState, handover: Handover): HandoverView['kept'] =>
  [...state.hosts].flatMap(([host, { data }]) =>
    handover.volumes.flatMap(({ name, anonymous }) => {
      const superseded = copyName(name, 'superseded', handover.id)
      const isInPlace =
        host === handover.from &&
        (anonymous || data.includes(name)) &&
        !isDoneOn(state, handover, host)
      // The superseded volume exists a moment before it gets the data.
      if (isInPlace && findOpenHandover(state, name, host)) return { host, name }
      return data.includes(superseded) ? { host, name: superseded } : []
    }),
  )
