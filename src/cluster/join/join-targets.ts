import { joinHostPort } from '../../lib/net.ts'
import type { ResolvedSeeds } from './seeds.ts'

/** The fields of a member that joining needs. */
export type JoinCandidate = {
  id: string
  addr: string
  port: number
  status: string
  tags?: Readonly<Record<string, string>>
}

/** A member that disappeared without leaving. `lostAt` is in ms, on the same clock as `now`. */
export type LostMember = { addr: string; port: number; lostAt: number }

type JoinPlanInput = {
  self: string
  members: readonly JoinCandidate[]
  seeds: Pick<ResolvedSeeds, 'addresses' | 'remembered'>
  lost: readonly LostMember[]
  /** When the address was last tried, if ever. */
  triedAt(address: string): number | undefined
  now: number
  /** Whether it is time to join a live member, which forces a full state exchange. */
  isExchange: boolean
  /** Whether a member may be about to leave. Such members are not chosen for an exchange. */
  mayLeave?(member: JoinCandidate): boolean
  random(): number
}

type JoinPlan = {
  /** Whether no other member is alive. */
  alone: boolean
  /** Addresses to retry every few seconds. */
  missing: readonly string[]
  /** Addresses to join now. */
  targets: readonly string[]
  /** The delay until the next long-lost member is due for a retry. */
  nextMs: number
}

const HOUR_MS = 3_600_000
/** Retry intervals for members that have been lost for an hour or a day. Retries never stop. */
const RETRY_AFTER_HOUR_MS = 12_000
const RETRY_AFTER_DAY_MS = 300_000
/**
 * After a partition, joining one lost member brings back all the others. Joining each of a hundred
 * would run a hundred full state exchanges at once.
 */
const MAX_LOST_PER_ROUND = 5

export const gossipAddress = ({ addr, port }: Pick<JoinCandidate, 'addr' | 'port'>): string =>
  joinHostPort(addr, port)

/** Chooses the addresses to join: missing seeds and members, and a live member for an exchange. */
export const planJoins = (input: JoinPlanInput): JoinPlan => {
  const { self, members, seeds, lost, triedAt, now, isExchange, random } = input
  const alive = members.filter(({ status }) => status === 'alive')
  const others = alive.filter(({ id }) => id !== self)
  const alone = others.length === 0
  const present = new Set(members.filter(isPresent(self)).map(gossipAddress))
  const longLost = lost.filter(({ lostAt }) => now - lostAt >= HOUR_MS)
  const retryIntervalMs = ({ lostAt }: LostMember): number =>
    now - lostAt < 24 * HOUR_MS ? RETRY_AFTER_HOUR_MS : RETRY_AFTER_DAY_MS
  const dueInMs = (member: LostMember): number => {
    const tried = triedAt(gossipAddress(member))
    return tried === undefined ? 0 : Math.max(0, tried + retryIntervalMs(member) - now)
  }
  const recentlyLost = lost.filter((member) => !longLost.includes(member))
  const keepAbsent = (addresses: readonly string[]): string[] =>
    [...new Set(addresses)].filter((address) => !present.has(address))
  const missing = keepAbsent([
    ...seeds.addresses,
    ...recentlyLost.map(gossipAddress),
    ...(alone ? [...longLost.map(gossipAddress), ...seeds.remembered] : []),
  ])
  // If an exchange overtakes a member's leave message, Serf lists that member as failed.
  const staying = others.filter((member) => !input.mayLeave?.(member))
  const exchangePartner = staying[Math.floor(random() * staying.length)]
  const longLostDue = longLost.filter((member) => alone || dueInMs(member) === 0)
  // Least recently tried first.
  const lostToRetry = keepAbsent([...recentlyLost, ...longLostDue].map(gossipAddress))
    .map((address) => ({ address, tried: triedAt(address) ?? 0, tieBreak: random() }))
    .sort((a, b) => a.tried - b.tried || a.tieBreak - b.tieBreak)
    .slice(0, MAX_LOST_PER_ROUND)
    .map(({ address }) => address)
  const due = keepAbsent([...seeds.addresses, ...(alone ? seeds.remembered : []), ...lostToRetry])
  return {
    alone,
    missing,
    targets: [...due, ...(isExchange && exchangePartner ? [gossipAddress(exchangePartner)] : [])],
    nextMs: Math.min(...longLost.map((member) => dueInMs(member) || retryIntervalMs(member))),
  }
}

const isPresent =
  (self: string) =>
  ({ id, status }: JoinCandidate): boolean =>
    status === 'alive' || id === self
