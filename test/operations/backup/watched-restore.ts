// A restore of the shop in memory, whose calls a test watches.
import { CommandError } from '../../../src/lib/command-error.ts'
import { runRestore } from '../../../src/operations/backup/restore/restore-steps.ts'
import { formatError } from '../../../src/operations/format-error.ts'
import type { Call, Watch } from '../../support/failing-calls.ts'
import { SETTINGS } from './fixtures.ts'
import { openShop, partsOf, recordLines } from './restored-shop.ts'

export const BACKUP = partsOf(() => 'old')
export const ALL = { version: 1, parts: Object.values(BACKUP), missing: [] }
export const all = (content: string) => ({ db: content, uploads: content, media: content })

export type Shop = ReturnType<typeof openShop>

export const prepare =
  (changes = {}, open: () => Shop = openShop) =>
  (watch: Watch) => {
    const shop = open()
    const interrupt = new AbortController()
    const { lines, context } = recordLines(interrupt.signal)
    const restore = {
      index: ALL,
      service: undefined,
      settings: SETTINGS,
      project: { name: 'shop', services: {} },
      hasData: true,
      toCommand: (id: string) => `restore --from ${id}`,
      context,
      ...changes,
    }
    const ranBefore = [...shop.running].sort()
    const run = () => runRestore(restore as never, watch(shop.actions) as never)
    return { ...shop, lines, ranBefore, interrupt, run }
  }

const describeCall = ({ name, args: [first, request] }: Call): string => {
  if (name !== 'worker') return name
  return (request as { isTrial?: boolean }).isTrial ? 'trial' : `${first}`
}

/** Without the calls that only look, or that have nothing to act on. */
export const listActs = (calls: readonly Call[]): string[] =>
  calls.filter(({ name, args }) => name !== 'observe' && `${args[0]}` !== '').map(describeCall)

export const requestOf = (calls: readonly Call[], action: string) =>
  calls.find((call) => describeCall(call) === action)?.args[1] as Record<string, never[]>

export const textOf = (error: unknown): string =>
  formatError(error, { paint: (_, text) => text }).join('\n')

/** Makes the nth call of the worker's `action` do something else. */
export const withFault =
  (action: string, nth: number, fault: (shop: Shop, act: () => never) => unknown) => (): Shop => {
    const shop = openShop()
    const act = shop.workerActions[action]
    let count = 0
    shop.workerActions[action] = (request) =>
      ++count === nth ? fault(shop, () => act?.(request) as never) : act?.(request)
    return shop
  }

export const refuse = (): never => {
  throw new CommandError('failed', 'refused', { hint: 'its own advice' })
}
