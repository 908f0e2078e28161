// Records the orders of a customer on the laptop, and compares them with what the shop has.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { eventually } from '../eventually.ts'
import type { Laptop } from '../lab/laptop.ts'
import { DOMAIN, TRUSTED_ROOT } from './rented-servers.ts'

/** `at` and `end` are in Unix ms. `outcome` is the status of the answer, or the code of an error. */
export type Order = {
  item: string
  at: number
  end: number
  outcome: number | string
  answer?: string
}

export type StepCost = {
  step: string
  placed: number
  /** The customer was not told that these were stored. */
  failed: Order[]
  /** The customer was told so, during this step or an earlier one, but the shop no longer has them. */
  lost: Order[]
  secondsWithoutService: number
}

const INTERVAL_MS = 500
/** A step ends after this many orders in a row have succeeded. */
const STEADY = 10

export const isConfirmed = ({ outcome }: Order): boolean => outcome === 201
const numberOf = ({ item }: Order): number => Number(item.slice('order-'.length))

/** The customer ends with the lab. Returns a function that reads its finished requests. */
export const startCustomer = async (
  { host }: Laptop,
  kind: 'order' | 'picture',
  intervalMs: number,
) => {
  const [program, log] = [join(import.meta.dirname, 'customer.mjs'), `/srv/${kind}s`]
  const start = `setsid -f node ${program} ${DOMAIN} ${TRUSTED_ROOT} ${intervalMs} ${kind} >${log} </dev/null 2>/dev/null`
  await host.exec(['sh', '-c', start])
  return async (): Promise<Order[]> =>
    (await host.exec(['cat', log])).split('\n').map((line) => JSON.parse(line))
}

export const startOrdering = async (laptop: Laptop) => {
  const readFinished = await startCustomer(laptop, 'order', INTERVAL_MS)
  const knownLosses = new Set<string>()
  const costs: StepCost[] = []
  let counted = 0

  /** The finished orders in their sequence, up to the first one that is still under way. */
  const readOrders = async (): Promise<Order[]> =>
    (await readFinished())
      .sort((a, b) => numberOf(a) - numberOf(b))
      .filter((order, index) => numberOf(order) === index)

  const untilSteady = (since: number): Promise<Order[]> =>
    eventually(
      async () => {
        const orders = await readOrders()
        const good = orders.slice(-STEADY).filter((order) => order.at > since && isConfirmed(order))
        assert.equal(good.length, STEADY, JSON.stringify(orders.slice(-STEADY)))
        return orders
      },
      { every: 1_000 },
    )

  const readStored = async (): Promise<{ id: number; item: string; shipped: boolean }[]> =>
    JSON.parse(await laptop.shell(`curl -fsS --connect-timeout 5 https://${DOMAIN}/api/orders`))

  return {
    readStored,
    /** Of the steps that have ended. */
    costs,
    /** Waits until orders succeed, and returns what has happened since the last call. No order is left out. */
    endStep: async (step: string): Promise<StepCost> => {
      const all = await untilSteady(Date.now())
      const stored = (await readStored()).map(({ item }) => item)
      const items = new Set(stored)
      assert.equal(items.size, stored.length, 'an order is stored twice')
      const lost = all.filter(
        (order) => isConfirmed(order) && !items.has(order.item) && !knownLosses.has(order.item),
      )
      for (const { item } of lost) knownLosses.add(item)
      const orders = all.slice(counted)
      counted = all.length
      const failed = orders.filter((order) => !isConfirmed(order))
      const secondsWithoutService = (failed.length * INTERVAL_MS) / 1000
      const cost = { step, placed: orders.length, failed, lost, secondsWithoutService }
      costs.push(cost)
      return cost
    },
  }
}

export type Customer = Awaited<ReturnType<typeof startOrdering>>
