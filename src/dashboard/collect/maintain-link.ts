// Keeps a link to one node of the cluster. It prefers a node on the local engine, fails over to any
// other member, and switches back when the local node has recovered.

import type { NodeStatus } from '../../api/client/api-types.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { type ClusterData, isAlive, machineAddress } from '../cluster-data.ts'
import { type ClusterLink, connectMember, type NodeLinks, withDeadline } from '../link.ts'
import { childController } from './watch.ts'

const PING_INTERVAL_MS = 1_000
const PING_TIMEOUT_MS = 3_000
const OPEN_TIMEOUT_MS = 20_000
/** Several nodes are tried in parallel, each starting this much later than the one before. */
const STAGGER_MS = 400
const MEMBERS_PER_ATTEMPT = 8
const SWITCH_BACK_INTERVAL_MS = 10_000

type MaintainLinkOptions = {
  links: NodeLinks
  data: ClusterData
  /** Uses the link until its signal aborts. */
  use(link: ClusterLink, signal: AbortSignal): Promise<void>
  onLost(reason: string): void
  signal: AbortSignal
}

/** Opens the first link that responds. Each `attempt` tries the next group of members. */
const openAny = async (
  { links, data, signal }: MaintainLinkOptions,
  lostMember: string | undefined,
  attempt: number,
) => {
  const candidates = data.members
    .filter((member) => member.status !== 'left' && machineAddress(member, data) === member.addr)
    .sort(
      (a, b) =>
        Number(isAlive(b) && b.id !== lostMember) - Number(isAlive(a) && a.id !== lostMember),
    )
  const offset =
    (attempt % Math.ceil(candidates.length / MEMBERS_PER_ATTEMPT)) * MEMBERS_PER_ATTEMPT
  const openers = [
    (attemptSignal: AbortSignal) => links.local(lostMember, attemptSignal),
    ...candidates
      .slice(offset, offset + MEMBERS_PER_ATTEMPT)
      .map((member) => (attemptSignal: AbortSignal) => links.remote(member, attemptSignal)),
  ].map((open) => ({ open, controller: childController(signal) }))
  const attempts = openers.map(({ open, controller }, index) =>
    withDeadline(controller.signal, OPEN_TIMEOUT_MS, async (attemptSignal) => {
      // While nothing has failed, the local node gets a head start.
      await pause(
        index * STAGGER_MS + (index > 0 && !lostMember ? PING_TIMEOUT_MS : 0),
        attemptSignal,
      )
      const link = await open(controller.signal)
      await connectMember(link, { signal: attemptSignal }).get('/v1/node')
      return { link, controller, isRemote: index > 0 }
    }),
  )
  let winner: Awaited<(typeof attempts)[number]> | undefined
  try {
    winner = await Promise.any(attempts)
    return winner
  } catch (error) {
    throw (error as AggregateError).errors[0]
  } finally {
    for (const { controller } of openers) if (controller !== winner?.controller) controller.abort()
  }
}

/** Rejects when the node stops responding. */
const pingUntilFailure = async (link: ClusterLink, signal: AbortSignal): Promise<never> => {
  for (;;) {
    await pause(PING_INTERVAL_MS, signal)
    await connectMember(link, { signal, timeoutMs: PING_TIMEOUT_MS }).get('/v1/node')
  }
}

/** Resolves when a local node responds again and sees at least as many members as its substitute. */
const waitForLocalNode = async (
  { links, data }: MaintainLinkOptions,
  signal: AbortSignal,
): Promise<void> => {
  const membersSeen = (status: NodeStatus | undefined): number => status?.partition?.seen ?? 0
  while (!signal.aborted) {
    await pause(SWITCH_BACK_INTERVAL_MS, signal)
    const status = await withDeadline(signal, OPEN_TIMEOUT_MS, async (attemptSignal) =>
      connectMember(await links.local(undefined, attemptSignal), { signal: attemptSignal }).get(
        '/v1/node',
      ),
    ).catch(() => undefined)
    if (status && membersSeen(status) >= membersSeen(data.nodes.get(data.self)?.status)) return
  }
}

export const maintainLink = async (options: MaintainLinkOptions): Promise<void> => {
  const { data, use, onLost, signal } = options
  let lostMember: string | undefined
  for (let failures = 0; !signal.aborted; ) {
    try {
      const { link, controller, isRemote } = await openAny(options, lostMember, failures++)
      failures = 0
      const switchBack = isRemote ? [waitForLocalNode(options, controller.signal)] : []
      await Promise.race([
        use(link, controller.signal),
        pingUntilFailure(link, controller.signal),
        ...switchBack,
      ]).finally(() => controller.abort())
      lostMember = undefined
    } catch (error) {
      if (signal.aborted) return
      lostMember = data.self
      onLost(describeError(error))
      if (failures > 0) await pause(PING_INTERVAL_MS, signal)
    }
  }
}
