import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'

export type DuplicateNamesOptions = {
  /** The member name of this node. */
  self: string
  catalog: {
    snapshot(): { members: readonly Member[] }
    changes(signal: AbortSignal): AsyncIterable<unknown>
  }
  /** A warning about other nodes with this node's name; undefined when there are none any more. */
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
  holdMs?: number
}

/** So long a killed node and the one that takes its place may both seem to be alive. */
const HOLD_MS = 15_000
const LATER_MS = 60_000
const MOST_NAMED = 3

/**
 * Warns when another node has the name of this one, as after a machine was cloned. Both keep running, since
 * member names differ, but the name may lead to either. Runs until the
 * signal aborts.
 */
export const watchDuplicateNames = async (options: DuplicateNamesOptions): Promise<void> => {
  const { self, catalog, onProblem, log, signal, holdMs = HOLD_MS } = options
  const wake = createWaker()
  const watching = (async () => {
    for await (const _ of catalog.changes(signal)) wake.now()
  })()
  const since = new Map<string, number>()
  let said: string | undefined
  while (!signal.aborted) {
    const now = performance.now()
    const { members } = catalog.snapshot()
    const own = members.find(({ id }) => id === self)
    const twins = own ? twinsOf(members, own) : []
    for (const id of since.keys()) if (!twins.some((one) => one.id === id)) since.delete(id)
    for (const { id } of twins) if (!since.has(id)) since.set(id, now)
    const leftMs = ({ id }: Member): number => (since.get(id) ?? now) + holdMs - now
    const problem =
      own &&
      problemOf(
        twins.filter((one) => leftMs(one) <= 0),
        own,
      )
    if (problem !== said) {
      onProblem(problem)
      if (problem === undefined)
        log.info({}, 'no other node has the same name as this one any more')
      else log.warn({}, problem)
      said = problem
    }
    const waits = twins.map(leftMs).filter((ms) => ms > 0)
    await wake.next(Math.ceil(Math.min(LATER_MS, ...waits)), signal)
  }
  await watching
}

/**
 * Those whose name is the same in DNS, which does not know upper case. Not one at this node's own place,
 * which is what it was before it was killed.
 */
const twinsOf = (members: readonly Member[], own: Member): Member[] =>
  members.filter(
    ({ id, name, status, addr, port }) =>
      id !== own.id &&
      name.toLowerCase() === own.name.toLowerCase() &&
      status === 'alive' &&
      !(addr === own.addr && port === own.port),
  )

const problemOf = (twins: readonly Member[], { name }: Member): string | undefined => {
  if (twins.length === 0) return undefined
  const named = twins
    .slice(0, MOST_NAMED)
    .map(({ id, addr, port }) => `${id} (${joinHostPort(addr, port)})`)
  const all = twins.length > named.length ? [...named, 'others'] : named
  const verb = all.length > 1 ? 'have' : 'has'
  const same = twins.some((one) => one.name !== name) ? 'same name except for case' : 'same name'
  return `${all.join(', ')} ${verb} the ${same} as this node, ${name}: both work, but the name may lead to either; give each node its own NODE_NAME`
}
