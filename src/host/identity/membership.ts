import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import type { ProbeResults } from '../../cluster/rpc/prober.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { createWaker, runOnEachChange, runTogether } from '../../lib/async.ts'
import type { HostMember } from '../environment.ts'
import { isOnOwnEngine } from './own-engine.ts'
import type { Membership } from './twins.ts'

export type MembershipSources = {
  boot: HostMember
  /** Of this node's container. */
  inspect: Pick<ContainerInspect, 'NetworkSettings'>
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  probes: Pick<ProbeResults, 'of' | 'changes'>
}

/** Only deadlines pass without a change. */
const RECHECK_MS = 500

/** Without the other nodes that act as a host on this engine: one of them replaces the other. */
export const readMembership = ({
  boot,
  inspect,
  catalog,
  probes,
}: MembershipSources): Membership => ({
  members: catalog
    .snapshot()
    .members.filter(
      ({ id, addr, tags }) =>
        id === boot.id || !tags[STATE_TABLE] || !isOnOwnEngine(addr, boot, inspect),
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
  await runTogether(signal, [
    (signal) => runOnEachChange(sources.catalog.changes(signal), wake.now),
    (signal) => runOnEachChange(sources.probes.changes(signal), wake.now),
    async (signal) => {
      while (!signal.aborted) {
        await action(readMembership(sources))
        await wake.next(recheckMs, signal)
      }
    },
  ])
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
