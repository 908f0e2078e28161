// Decides which certificates this host orders now. Pure. The hosts take turns: each waits for those
// before it, and stays silent once a record says that one of them is ordering.
import type { HostProxy } from '../../scheduler/ingress/proxies.ts'
import { nextOrderAt, ORDER_LIMITS, ORDER_REFILL_MS, spendBudget } from './limits.ts'
import type { ManagedName } from './managed-names.ts'

export const TURN_MS = 10_000
/** For how long a proxy that lags or has failed delays an order. */
export const PROXY_GRACE_MS = 60_000

/** When each of this host's waits ends, by a monotonic clock. */
export type OrderMemory = ReadonlyMap<string, number>

export type ProxyStatus = Pick<HostProxy, 'state' | 'thumbprint'>

export type OrderInput = {
  names: readonly ManagedName[]
  self: string
  /** Ranked, with `self` among them. */
  hosts: readonly string[]
  account: { thumbprint: string; isUsable: boolean } | undefined
  proxies: readonly ProxyStatus[]
  budgetFullAt: number
  /** Of a monotonic clock. */
  now: number
  /** Unix ms. */
  clock: number
}

type OrderPlan = {
  memory: OrderMemory
  createsAccount: boolean
  orders: ManagedName[]
  waitMs: number
}

/** Whether the wait of this name is over. It starts with the first call, and later ones can only shorten it. */
type HasWaited = (key: string, ms: number) => boolean

export const planOrders = (previous: OrderMemory, input: OrderInput): OrderPlan => {
  const { names, account, now, clock } = input
  const memory = new Map<string, number>()
  const hasWaited: HasWaited = (key, ms) => {
    const end = Math.min(previous.get(key) ?? Number.POSITIVE_INFINITY, now + ms)
    memory.set(key, end)
    return end <= now
  }
  const createsAccount =
    !account &&
    names.some(({ method }) => method !== 'local') &&
    hasWaited('account', turnDelayMs(input))
  const due = names
    .filter(
      (name) =>
        (name.current?.renewAt ?? 0) <= clock &&
        isBackoffOver(name, clock, hasWaited) &&
        canProve(name, input, hasWaited),
    )
    // Names that keep failing must not use up the budget of the others.
    .sort((a, b) => (a.failure?.count ?? 0) - (b.failure?.count ?? 0))
  // Each order changes the budget. The turns then start over, as its host will go on to the next name.
  const orders = takeWithinLimits(due, input, hasWaited).filter(({ name, failure }) =>
    hasWaited(`turn ${name} ${input.budgetFullAt}`, turnDelayMs(input, failure?.host)),
  )
  const waits = [
    ...[...memory.values()].map((end) => end - now),
    ...names.map(
      ({ current, failure }) => (failure?.orderingUntil ?? current?.renewAt ?? 0) - clock,
    ),
  ]
  return { memory, createsAccount, orders, waitMs: Math.min(...waits.filter((ms) => ms > 0)) }
}

/** The host that has failed goes last, since it may be the only one that cannot reach the authority. */
const turnDelayMs = ({ self, hosts }: OrderInput, failedHost = ''): number =>
  TURN_MS * ((hosts.indexOf(self) - hosts.indexOf(failedHost) - 1 + hosts.length) % hosts.length)

/** A record of a host whose clock is ahead causes no longer a pause than it meant. */
const isBackoffOver = (
  { name, failure, setup }: ManagedName,
  clock: number,
  hasWaited: HasWaited,
): boolean => {
  if (!failure) return true
  if (failure.orderingUntil !== undefined) return false
  if ((failure.setup ?? setup) !== setup) return true
  const { at, retryAt, requestedFor = retryAt } = failure
  return hasWaited(`pause ${name} ${at}`, requestedFor - Math.max(clock, at))
}

/** Proxies that were current once have the name, even if other certificates have outdated them since. */
const canProve = (
  { name, method }: ManagedName,
  { account, proxies }: OrderInput,
  hasWaited: HasWaited,
): boolean => {
  if (method === 'local') return true
  if (!account?.isUsable) return false
  if (method === 'dns-01') return true
  const live = proxies.filter(({ state }) => state !== 'unreachable')
  const answering = live.filter(({ thumbprint }) => thumbprint === account.thumbprint)
  const areReady = answering.filter(({ state }) => state === 'current').length === live.length
  return (
    answering.length > 0 &&
    hasWaited(`proxies ${name} ${account.thumbprint}`, areReady ? 0 : PROXY_GRACE_MS)
  )
}

const takeWithinLimits = (
  due: readonly ManagedName[],
  { names, budgetFullAt, clock }: OrderInput,
  hasWaited: HasWaited,
): ManagedName[] => {
  const running = names.filter(({ failure }) => failure?.orderingUntil !== undefined)
  let fullAt = budgetFullAt
  return due.filter((name) => {
    if (name.method === 'local') return true
    const alike = running.filter(({ method }) => method === name.method)
    if (alike.length >= ORDER_LIMITS[name.method].atOnce) return false
    const refillMs = Math.min(nextOrderAt(fullAt) - clock, ORDER_REFILL_MS)
    if (!hasWaited(`budget ${fullAt}`, refillMs)) return false
    running.push(name)
    fullAt = spendBudget(fullAt, clock)
    return true
  })
}
