import type { BootRecord } from '../../agent/node/boot.ts'
import type { LocalEngine } from '../../agent/node/local-node.ts'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import type { ProbeResults } from '../../cluster/rpc/prober.ts'
import { createWaker, runOnEachChange } from '../../lib/async.ts'
import { isOnOwnEngine } from './own-engine.ts'
import type { Membership } from './twins.ts'

export type MembershipSources = {
  boot: BootRecord
  engine: LocalEngine
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  probes: Pick<ProbeResults, 'of' | 'changes'>
}

/** Only deadlines pass without a change. */
const RECHECK_MS = 500

/** Without the other nodes that act as a host on this engine: one of them replaces the other. */
export const readMembership = ({
  boot,
  engine,
  catalog,
  probes,
}: MembershipSources): Membership => ({
  members: catalog
    .snapshot()
    .members.filter(
      ({ id, addr, tags }) =>
        id === boot.id || !tags[STATE_TABLE] || !isOnOwnEngine(addr, boot, engine.inspect),
    ),
  answers: (id) => {
    const { reach, misses } = probes.of(id)
    return id === boot.id || (reach === 'reachable' && misses === 0)
  },
})

/** Runs `action` now and after each change, one call at a time, until the signal aborts. */
export const followMembership = async (
  sources: MembershipSources,
  action: (membership: Membership) => void | Promise<void>,
  { signal, recheckMs }: { signal: AbortSignal; recheckMs: number },
): Promise<void> => {
  const wake = createWaker()
  const watching = [sources.catalog, sources.probes].map((source) =>
    runOnEachChange(source.changes(signal), wake.now),
  )
  while (!signal.aborted) {
    await action(readMembership(sources))
    await wake.next(recheckMs, signal)
  }
  await Promise.all(watching)
}

/** Resolves with the first result of `decide`, or with undefined when the signal aborts. */
export const awaitMembership = async <Result>(
  sources: MembershipSources,
  decide: (membership: Membership) => Promise<Result | undefined> | Result | undefined,
  signal: AbortSignal,
): Promise<Result | undefined> => {
  const decided = new AbortController()
  let result: Result | undefined
  const attempt = async (membership: Membership): Promise<void> => {
    result = await decide(membership)
    if (result !== undefined) decided.abort()
  }
  const until = AbortSignal.any([signal, decided.signal])
  await followMembership(sources, attempt, { signal: until, recheckMs: RECHECK_MS })
  return result
}
