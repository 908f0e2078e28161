// How a node that runs no services learns of them: it long-polls one host over the peer channel.
// Gossip cannot carry them, since a member has 512 bytes of tags.
import * as v from 'valibot'
import { createWaker, runOnEachChange, runTogether } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import { quickHash } from '../../../lib/hash.ts'
import { backoffMs, pause } from '../../../lib/time.ts'
import type { Member } from '../member.ts'
import { type ReplicaCatalog, withLostHosts } from './replica-catalog.ts'
import { type CatalogHost, ReplicaListingSchema } from './schema.ts'

type FollowHostsOptions = {
  /** This node's member name. */
  self: string
  /** The live members that run services. */
  hosts(): readonly Member[]
  hostIdOf(member: Member): string | undefined
  /** Yields when `hosts` may have changed. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
  /** Resolves to the host's response once it differs from `index`, or after a while. */
  poll(host: Member, index: string | undefined, signal: AbortSignal): Promise<unknown>
  replicas: ReplicaCatalog
  onProblem(problem: string | undefined): void
  graceMs?: number
  signal: AbortSignal
}

/** `listing` is absent if it has not changed. */
const ResponseSchema = v.object({ index: v.string(), listing: v.optional(ReplicaListingSchema) })

/** As long as hosts wait for one whose node is restarting. */
const GRACE_MS = 10_000
/** Limits the load on a host while many replicas change. */
const MIN_INTERVAL_MS = 20
const RETRY = { firstMs: 200, maxMs: 2_000 }
const LONGEST_TIMER_MS = 2 ** 31 - 1

/** Keeps `replicas` equal to the listing of some host, until the signal aborts. */
export const followHosts = async (options: FollowHostsOptions): Promise<void> => {
  const { self, replicas, onProblem, graceMs = GRACE_MS } = options
  const wake = createWaker()
  /** By member name: how often in a row it has not answered. */
  const failures = new Map<string, number>()
  let current: { host: Member; stop: AbortController } | undefined
  let hostIds = ''
  let silentSince = performance.now()

  const onMembersChanged = (): void => {
    const ids = options.hosts().map(({ id }) => id)
    if (ids.join() === hostIds) return
    hostIds = ids.join()
    for (const id of failures.keys()) if (!ids.includes(id)) failures.delete(id)
    if (current && !ids.includes(current.host.id)) current.stop.abort()
    wake.now()
  }

  const followUntilFailure = async (host: Member, signal: AbortSignal): Promise<void> => {
    current = { host, stop: new AbortController() }
    const until = AbortSignal.any([signal, current.stop.signal])
    let index: string | undefined
    try {
      for (;;) {
        const response = v.parse(ResponseSchema, await options.poll(host, index, until))
        // A busy host answers the first request, but lets no further node wait.
        if (index !== undefined) failures.delete(host.id)
        index = response.index
        if (response.listing) replicas.apply(response.listing)
        onProblem(undefined)
        await pause(MIN_INTERVAL_MS, until)
      }
    } catch (error) {
      if (index !== undefined) silentSince = performance.now()
      if (until.aborted) return
      failures.set(host.id, (failures.get(host.id) ?? 0) + 1)
      if (performance.now() - silentSince > graceMs && replicas.snapshot().version > 0)
        onProblem(`cannot read the Compose services from ${host.name}: ${describeError(error)}`)
    }
  }

  /** As among hosts, Serf decides: replicas go on while an agent restarts, however long that takes. */
  const isLost = ({ id, member }: CatalogHost): boolean =>
    !options.hosts().some((live) => live.id === member || options.hostIdOf(live) === id)

  /** Returns how long the listing still counts. */
  const expire = (): number => {
    const snapshot = replicas.snapshot()
    const remainingMs = silentSince + graceMs - performance.now()
    if (snapshot.version === 0) return LONGEST_TIMER_MS
    if (remainingMs > 0) return remainingMs
    replicas.apply(withLostHosts(snapshot, isLost), { stale: true })
    return LONGEST_TIMER_MS
  }

  const loop = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      const host = chooseHost(self, options.hosts(), failures)
      if (host) await followUntilFailure(host, signal)
      else onProblem(undefined)
      const next = chooseHost(self, options.hosts(), failures)
      const attempts = failures.get(next?.id ?? '') ?? 0
      const retryMs = next && (attempts === 0 ? 0 : backoffMs(attempts - 1, RETRY))
      await wake.next(Math.min(expire(), retryMs ?? LONGEST_TIMER_MS), signal)
      expire()
    }
  }

  await runTogether(options.signal, [
    (signal) => runOnEachChange(options.changes(signal), onMembersChanged),
    loop,
  ])
}

/** The host that has failed least. A hash spreads the nodes over equal ones. */
const chooseHost = (
  self: string,
  hosts: readonly Member[],
  failures: ReadonlyMap<string, number>,
): Member | undefined => {
  const failuresOf = ({ id }: Member): number => failures.get(id) ?? 0
  const hashOf = ({ id }: Member): number => quickHash(`${self} ${id}`)
  return [...hosts].sort((a, b) => failuresOf(a) - failuresOf(b) || hashOf(a) - hashOf(b))[0]
}
