import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'

type DuplicateNamesOptions = {
  /** The member name of this node. */
  self: string
  catalog: {
    snapshot(): { members: readonly Member[] }
    changes(signal: AbortSignal): AsyncIterable<unknown>
  }
  /** Called with a warning, or with undefined when the name is unique again. */
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
  graceMs?: number
}

/** A killed node and its replacement may both be listed as alive for this long. */
const GRACE_MS = 15_000
const RECHECK_MS = 60_000
const MAX_LISTED = 3

/**
 * Warns when another node has the same name as this one, for example on a cloned machine. Both
 * keep running because their member names differ, but the name may resolve to either. Runs until
 * the signal aborts.
 */
export const watchDuplicateNames = async (options: DuplicateNamesOptions): Promise<void> => {
  const { self, catalog, onProblem, log, signal, graceMs = GRACE_MS } = options
  const wake = createWaker()
  const watching = (async () => {
    for await (const _ of catalog.changes(signal)) wake.now()
  })()
  const firstSeenAt = new Map<string, number>()
  let reported: string | undefined
  while (!signal.aborted) {
    const now = performance.now()
    const { members } = catalog.snapshot()
    const local = members.find(({ id }) => id === self)
    const duplicates = local ? findDuplicates(members, local) : []
    for (const id of firstSeenAt.keys())
      if (!duplicates.some((member) => member.id === id)) firstSeenAt.delete(id)
    for (const { id } of duplicates) if (!firstSeenAt.has(id)) firstSeenAt.set(id, now)
    const graceLeftMs = ({ id }: Member): number => (firstSeenAt.get(id) ?? now) + graceMs - now
    const problem =
      local &&
      describeDuplicates(
        duplicates.filter((member) => graceLeftMs(member) <= 0),
        local,
      )
    if (problem !== reported) {
      onProblem(problem)
      if (problem === undefined) log.info({}, 'the name of this node is unique again')
      else log.warn({}, problem)
      reported = problem
    }
    const waits = duplicates.map(graceLeftMs).filter((ms) => ms > 0)
    await wake.next(Math.ceil(Math.min(RECHECK_MS, ...waits)), signal)
  }
  await watching
}

/**
 * Finds live members with the same name, ignoring case as DNS does. A member at this node's own
 * address is its killed predecessor, not a duplicate.
 */
const findDuplicates = (members: readonly Member[], local: Member): Member[] =>
  members.filter(
    ({ id, name, status, addr, port }) =>
      id !== local.id &&
      name.toLowerCase() === local.name.toLowerCase() &&
      status === 'alive' &&
      !(addr === local.addr && port === local.port),
  )

const describeDuplicates = (
  duplicates: readonly Member[],
  { name }: Member,
): string | undefined => {
  if (duplicates.length === 0) return undefined
  const listed = duplicates
    .slice(0, MAX_LISTED)
    .map(({ id, addr, port }) => `${id} (${joinHostPort(addr, port)})`)
  const subjects = duplicates.length > listed.length ? [...listed, 'others'] : listed
  const verb = subjects.length > 1 ? 'have' : 'has'
  const same = duplicates.some((member) => member.name !== name)
    ? 'same name except for case'
    : 'same name'
  return `${subjects.join(', ')} ${verb} the ${same} as this node, ${name}: both work, but the name may resolve to either; give each node its own NODE_NAME`
}
