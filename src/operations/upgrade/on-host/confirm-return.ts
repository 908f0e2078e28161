import { createHostClient, type HostClient } from '../../../connect/api/host-client.ts'
import { connectHostEngine, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { deadlineSignal, pollUntil } from '../../../lib/time.ts'
import type { HostView, PlacementView, ReplicaView } from '../../../views/placement-view.ts'
import { replicaName } from '../../../views/text/replica-labels.ts'
import type { NodeSession } from '../../replace-node/session.ts'

const MAX_WITNESSES = 3
const POLL_MS = 1_000
const NOT_ADOPTED = ['waiting', 'pulling', 'starting']

/** Waits until the node `id` has the host's replicas, and the hosts that were up `before` see it. */
export const confirmReturn = (
  id: string,
  before: PlacementView,
  session: NodeSession,
): Promise<void> =>
  untilNoProblem(async (signal) => {
    const node = createHostClient(session.docker, id, signal)
    const now = await node.hosts()
    const problem = findReturnProblem(before, now)
    if (problem) return problem
    const member = now.hosts.find((host) => host.id === now.self)?.member
    for (const peer of listPeers(before).slice(0, MAX_WITNESSES)) {
      const { hosts } = await askPeer(node, peer)
      if (!hosts.some((host) => host.member === member && isAtWork(host)))
        return `${peer.name} does not see the node`
    }
    return undefined
  }, session)

/** Throws CommandError with the last problem, or the last error, when the time is up. */
export const untilNoProblem = async (
  findProblem: (signal: AbortSignal) => Promise<string | undefined>,
  { timeoutMs, signal: interrupt }: Pick<NodeSession, 'timeoutMs' | 'signal'>,
): Promise<void> => {
  const signal = deadlineSignal(timeoutMs, interrupt)
  let last = 'there is no answer'
  const check = async (): Promise<boolean> => {
    const problem = await findProblem(signal).catch(describeError)
    if (problem && !signal.aborted) last = problem
    return problem === undefined
  }
  if (await pollUntil(check, { timeoutMs, intervalMs: POLL_MS, signal })) return
  interrupt.throwIfAborted()
  throw new CommandError('failed', `after ${timeoutMs / 1000} s, ${last}`)
}

const askPeer = async (node: HostClient, peer: HostView): Promise<PlacementView> => {
  const docker = connectHostEngine(node, peer)
  return createHostClient(
    docker,
    (await requireHostNode(docker, peer.name)).Id,
    node.signal,
  ).hosts()
}

const listPeers = ({ self, hosts }: PlacementView): HostView[] =>
  hosts.filter((host) => host.id !== self && isHostReachable(host))

const isAtWork = ({ state }: HostView): boolean => state === 'up' || state === 'drained'

/** The replicas that were ready on this host, as they are `now`. */
const followReplicas = (before: PlacementView, now: PlacementView): ReplicaView[] => {
  const own = before.replicas.filter(
    ({ host, ready, run }) => host === before.self && ready && !run,
  )
  return now.replicas.filter((replica) =>
    own.some((each) => replicaName(each) === replicaName(replica) && each.only === replica.only),
  )
}

/** A replica that has ended or failed meanwhile is not the node's fault. */
export const findReturnProblem = (
  before: PlacementView,
  now: PlacementView,
): string | undefined => {
  if (now.excluded !== undefined) return now.excluded
  if (now.self !== before.self) return 'the node has not kept the identity of its host'
  const expected = [before.self, ...listPeers(before).map(({ id }) => id)]
  const away = now.hosts.find((host) => expected.includes(host.id) && !isAtWork(host))
  if (away) return `the node does not see ${away.name} as up`
  const waiting = followReplicas(before, now).find(
    ({ host, ready, status }) =>
      host === now.self && !ready && (!status || NOT_ADOPTED.includes(status.state)),
  )
  return waiting && `the node has not taken over ${replicaName(waiting)}`
}

export const listMovedReplicas = (before: PlacementView, now: PlacementView): string[] =>
  followReplicas(before, now)
    .filter(({ host }) => host !== undefined && host !== before.self)
    .map(replicaName)
