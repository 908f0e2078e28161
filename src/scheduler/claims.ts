import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import { isDown, quorumMargin } from './liveness.ts'
import { isAtRest, type Slot } from './slots.ts'
import {
  type Claim,
  type ClusterState,
  hostName,
  replicaService,
  serviceRevision,
  splitServiceKey,
} from './state.ts'
import type { ClusterView } from './view.ts'

export type Claims = Readonly<Record<string, Claim>>

/** What is on this host's engine, by the keys of replicas. */
export type LocalReplicas = {
  containers: ReadonlyMap<string, { createdAt: number; isRunning: boolean }>
  /** Absent until the supervision has looked at them. */
  copies?: ReadonlyMap<string, ReplicaReport> | undefined
}

/** The claims of a host that starts: what does not run may have been taken over meanwhile. */
export const suspendAfterRestart = (claims: Claims, { containers }: LocalReplicas): Claims =>
  Object.fromEntries(
    Object.entries(claims).map(([key, claim]) => {
      if (claim.phase === 'going' || containers.get(key)?.isRunning) return [key, claim]
      const { copy, ...rest } = claim
      return [key, { ...rest, phase: 'asleep', ...(copy?.status.state === 'done' && { copy }) }]
    }),
  )

/** The claims with what is seen of their containers. A container without a claim gets one. */
export const syncWithContainers = (
  claims: Claims,
  { containers, copies }: LocalReplicas,
  work: ClusterState,
): Claims => {
  const all = { ...claims }
  for (const [key, { createdAt, isRunning }] of containers) {
    if (all[key] || !work.projects.has(splitServiceKey(key)[0])) continue
    const phase = isRunning ? 'held' : 'asleep'
    all[key] = { phase, born: createdAt, why: 'its container was there', wish: 0 }
  }
  return Object.fromEntries(
    Object.entries(all).flatMap(([key, { copy: before, ...claim }]) => {
      if (claim.phase === 'going' && !containers.has(key)) return []
      const service = work.services.get(replicaService(key))
      const copy = copies && claim.phase !== 'going' ? copies.get(key) : before
      return [
        [
          key,
          { ...claim, ...(service && { wish: serviceRevision(service) }), ...(copy && { copy }) },
        ],
      ]
    }),
  )
}

type Moment = {
  /** Unix ms. */
  clock: number
  /** Whether others have had time to send a better claim than this new one. */
  hasWaited(key: string): boolean
  /** A replica gives way that ran on another host at the same time. */
  onTwice(slot: Slot, other: string): void
}

/** What this host claims, keeps and gives up after a look at the cluster. Unchanged claims are the same objects. */
export const advanceClaims = (
  { self, work, presence, slots }: ClusterView,
  moment: Moment,
): Claims => {
  const { claims = {}, isWaking = true } = work.hosts.get(self) ?? {}
  const majority = quorumMargin(presence)

  const decide = (slot: Slot): Claim | undefined => {
    const { key, service, holders, owner, next, only } = slot
    const mine = holders.find(({ host, claim }) => host === self && claim.phase !== 'going')
    if (!mine && next?.host !== self) return undefined
    const born = Math.max(moment.clock, ...holders.map(({ claim }) => claim.born + 1))
    if (!mine) return { phase: 'new', born, why: next?.why ?? '', wish: serviceRevision(service) }
    const { claim } = mine
    const { has_data, is_once } = service.spec.placement
    const isBound = has_data || only !== undefined
    const mayOverlap = !is_once && !service.spec.in_place
    // What it remembers of the others is no reason to give anything up.
    if (isWaking && !(isBound && owner === mine)) return claim
    if (owner && owner.host !== self) {
      const runs = claim.copy?.serves !== undefined
      if (mine.leaves !== undefined && owner.leaves === undefined) {
        return runs && mayOverlap && !owner.claim.copy?.isReady ? claim : undefined
      }
      if (runs && owner.claim.copy?.serves) moment.onTwice(slot, hostName(work, owner.host))
      return undefined
    }
    const isGuarded = is_once && !isBound && !isAtRest(claim, service)
    if (isGuarded && majority < 0) return undefined
    if (claim.phase === 'held') return claim
    if (claim.phase === 'asleep') {
      // Of two hosts, neither can have taken over alone.
      const isSafe = !isGuarded || majority > 0 || presence.size <= 2
      return isSafe ? { ...claim, phase: 'held', born } : claim
    }
    const isFree = holders.every(({ host }) => host === self || isDown(presence.get(host)))
    const isSure = only !== undefined || presence.size === 1 || moment.hasWaited(key)
    return isSure && (mayOverlap || isFree) ? { ...claim, phase: 'held' } : claim
  }

  const next: Record<string, Claim> = {}
  for (const [key, claim] of Object.entries(claims)) {
    next[key] = claim.phase === 'going' ? claim : { ...claim, phase: 'going' }
  }
  for (const slot of slots) {
    const claim = decide(slot)
    if (claim) next[slot.key] = claim
  }
  return next
}
