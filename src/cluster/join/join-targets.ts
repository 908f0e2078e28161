import { joinHostPort } from '../../lib/net.ts'
import type { ResolvedSeeds } from './seeds.ts'

/** A member as joining needs it. */
export type JoinCandidate = {
  id: string
  addr: string
  port: number
  status: string
  tags?: Readonly<Record<string, string>>
}

/** A member that was there and is not; `lostAt` in ms of the clock that `now` has. */
export type LostMember = { addr: string; port: number; lostAt: number }

export type JoinPlanInput = {
  self: string
  members: readonly JoinCandidate[]
  seeds: Pick<ResolvedSeeds, 'addresses' | 'remembered'>
  lost: readonly LostMember[]
  /** When an address was tried last; undefined: never. */
  triedAt(address: string): number | undefined
  now: number
  /** Whether it is time to join somebody who is there, for the exchange of the whole state. */
  isExchange: boolean
  /** Members that may be about to leave; they begin their exchanges themselves. */
  mayLeave?(member: JoinCandidate): boolean
  random(): number
}

export type JoinPlan = {
  /** No other member is alive. */
  alone: boolean
  /** Addresses that are looked for every few seconds. */
  missing: readonly string[]
  /** Whom to join now. */
  targets: readonly string[]
  /** When the next one of those who are away for long has its turn, in ms. */
  nextMs: number
}

const HOUR_MS = 3_600_000
/** Who is away for an hour is looked for less often, who is away for a day seldom, but for ever. */
const LATER_MS = 12_000
const SELDOM_MS = 300_000
/**
 * Of a hundred that are cut off one brings all the others back: to join each would have a hundred whole
 * states exchanged at once.
 */
const LOST_AT_ONCE = 5

export const gossipAddress = ({ addr, port }: Pick<JoinCandidate, 'addr' | 'port'>): string =>
  joinHostPort(addr, port)

/** Whom to join now: whoever is missing, and one of those that are there when it is time for it. */
export const planJoins = (input: JoinPlanInput): JoinPlan => {
  const { self, members, seeds, lost, triedAt, now, isExchange, random } = input
  const alive = members.filter(({ status }) => status === 'alive')
  const others = alive.filter(({ id }) => id !== self)
  const alone = others.length === 0
  const there = new Set(members.filter(isThere(self)).map(gossipAddress))
  const late = lost.filter(({ lostAt }) => now - lostAt >= HOUR_MS)
  const everyMs = ({ lostAt }: LostMember): number =>
    now - lostAt < 24 * HOUR_MS ? LATER_MS : SELDOM_MS
  const dueInMs = (one: LostMember): number => {
    const tried = triedAt(gossipAddress(one))
    return tried === undefined ? 0 : Math.max(0, tried + everyMs(one) - now)
  }
  const recent = lost.filter((one) => !late.includes(one))
  const absent = (addresses: readonly string[]): string[] =>
    [...new Set(addresses)].filter((address) => !there.has(address))
  const missing = absent([
    ...seeds.addresses,
    ...recent.map(gossipAddress),
    ...(alone ? [...late.map(gossipAddress), ...seeds.remembered] : []),
  ])
  // An exchange that overtakes a member's word that it leaves makes Serf list that member as failed.
  const staying = others.filter((one) => !input.mayLeave?.(one))
  const anyone = staying[Math.floor(random() * staying.length)]
  const lateDue = late.filter((one) => alone || dueInMs(one) === 0)
  // Whoever was tried longest ago first.
  const inTurn = absent([...recent, ...lateDue].map(gossipAddress))
    .map((address) => ({ address, tried: triedAt(address) ?? 0, by: random() }))
    .sort((a, b) => a.tried - b.tried || a.by - b.by)
    .slice(0, LOST_AT_ONCE)
    .map(({ address }) => address)
  const due = absent([...seeds.addresses, ...(alone ? seeds.remembered : []), ...inTurn])
  return {
    alone,
    missing,
    targets: [...due, ...(isExchange && anyone ? [gossipAddress(anyone)] : [])],
    nextMs: Math.min(...late.map((one) => dueInMs(one) || everyMs(one))),
  }
}

const isThere =
  (self: string) =>
  ({ id, status }: JoinCandidate): boolean =>
    status === 'alive' || id === self
