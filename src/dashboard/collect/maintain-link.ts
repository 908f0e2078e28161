import type { NodeStatus } from '../../api/client/api-types.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { type ClusterData, isAlive, machineAddress } from '../cluster-data.ts'
import { fetchJson, type NodeLink, type NodeLinks, withDeadline } from '../link.ts'
import { isNodeStatus } from './schemas.ts'
import { childController } from './watch.ts'

const BEAT_MS = 1_000
const SILENT_MS = 3_000
const OPEN_MS = 20_000
/** Several nodes are tried side by side, each so much later than the one before. */
const STAGGER_MS = 400
const TRIED = 8
const BACK_MS = 10_000

export type MaintainLinkOptions = {
  links: NodeLinks
  known: ClusterData
  /** Uses the link until its signal aborts. */
  use(link: NodeLink, signal: AbortSignal): Promise<void>
  onLost(reason: string): void
  signal: AbortSignal
}

/** The first link that answers. `round` moves on through the members. */
const openAny = async (
  { links, known, signal }: MaintainLinkOptions,
  lost: string | undefined,
  round: number,
) => {
  const all = known.members
    .filter((one) => one.status !== 'left' && machineAddress(one, known) === one.addr)
    .sort((a, b) => Number(isAlive(b) && b.id !== lost) - Number(isAlive(a) && a.id !== lost))
  const from = (round % Math.ceil(all.length / TRIED)) * TRIED
  const ways = [
    (until: AbortSignal) => links.near(lost, until),
    ...all.slice(from, from + TRIED).map((one) => (until: AbortSignal) => links.far(one, until)),
  ].map((open) => ({ open, end: childController(signal) }))
  const tries = ways.map(({ open, end }, at) =>
    withDeadline(end.signal, OPEN_MS, async (until) => {
      // While nothing is wrong, the node that was chosen has time to be the first.
      await pause(at * STAGGER_MS + (at > 0 && !lost ? SILENT_MS : 0), until)
      const link = await open(end.signal)
      await fetchJson(link, '/node', isNodeStatus, { signal: until })
      return { link, end, isFar: at > 0 }
    }),
  )
  let found: Awaited<(typeof tries)[number]> | undefined
  try {
    found = await Promise.any(tries)
    return found
  } catch (error) {
    throw (error as AggregateError).errors[0]
  } finally {
    for (const { end } of ways) if (end !== found?.end) end.abort()
  }
}

/** Rejects when the node no longer answers. */
const beat = async (link: NodeLink, signal: AbortSignal): Promise<never> => {
  for (;;) {
    await pause(BEAT_MS, signal)
    await fetchJson(link, '/node', isNodeStatus, { signal, ms: SILENT_MS })
  }
}

/** Resolves when a node of the engine answers again, and sees no less than the one that is asked in its place. */
const untilBack = async (
  { links, known }: MaintainLinkOptions,
  signal: AbortSignal,
): Promise<void> => {
  const seenBy = (status: NodeStatus | undefined): number => status?.partition?.seen ?? 0
  while (!signal.aborted) {
    await pause(BACK_MS, signal)
    const status = await withDeadline(signal, OPEN_MS, async (until) =>
      fetchJson<NodeStatus>(await links.near(undefined, until), '/node', isNodeStatus, {
        signal: until,
      }),
    ).catch(() => undefined)
    if (status && seenBy(status) >= seenBy(known.nodes.get(known.self)?.status)) return
  }
}

/** Has a link to some node in use until the signal aborts. */
export const maintainLink = async (options: MaintainLinkOptions): Promise<void> => {
  const { known, use, onLost, signal } = options
  let lost: string | undefined
  for (let failures = 0; !signal.aborted; ) {
    try {
      const { link, end, isFar } = await openAny(options, lost, failures++)
      failures = 0
      const back = isFar ? [untilBack(options, end.signal)] : []
      await Promise.race([use(link, end.signal), beat(link, end.signal), ...back]).finally(() =>
        end.abort(),
      )
      lost = undefined
    } catch (error) {
      if (signal.aborted) return
      lost = known.self
      onLost(describeError(error))
      if (failures > 0) await pause(BEAT_MS, signal)
    }
  }
}
