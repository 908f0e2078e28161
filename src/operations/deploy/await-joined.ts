import { isHostMember } from '../../cluster/catalog/display-state.ts'
import { decodeToken } from '../../cluster/secret/token.ts'
import type { HostClient } from '../../connect/api/host-client.ts'
import { hasApiCode } from '../../connect/api/node-error.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { joinHostPort } from '../../lib/net.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pollUntil } from '../../lib/time.ts'
import type { OperationContext } from '../context.ts'
import { checkNewHost, explainAbsence } from '../doctor/check-new-host.ts'
import { listAddressedHosts } from '../hosts/address/host-addresses.ts'
import type { ClusterToJoin } from './cluster-token.ts'

type NewHost = {
  added: HostClient
  /** Absent if the user has named the cluster. */
  localHost: HostClient | undefined
  joins: ClusterToJoin | undefined
}

const JOIN_TIMEOUT_MS = 60_000
const POLL_MS = 500

/**
 * Waits until the new host is in the cluster, has fetched the images it needs to take over, and
 * reaches another host through the tunnel. Throws with what `doctor` finds if it does not.
 */
export const awaitJoined = async (
  { added, localHost, joins = {} }: NewHost,
  context: OperationContext,
): Promise<void> => {
  const { err } = context
  const progress = createProgress(err)
  const { self: id } = await acrossRestart(() => added.hosts())
  const nodes = localHost ? ([localHost, added] as const) : ([added] as const)
  if (localHost) await joinIfApart(added, id, localHost)
  const state = await (localHost
    ? awaitListed(localHost, id, progress)
    : awaitOthers(added, joins, progress, context)
  ).finally(progress.done)
  if (state === 'absent') throw await explainAbsence(nodes, id, context)
  if (state === 'only-host')
    return warn(err, 'no other host is up in that cluster, so the tunnel is not checked')
  const name = await checkNewHost({ nodes, added, id }, context)
  err.line(`${name} has joined the cluster`)
}

/** The agent of a new host restarts once, when it learns the settings of `host set`. */
const acrossRestart = <Result>(read: () => Promise<Result>): Promise<Result> =>
  read().catch((error: unknown) => (hasApiCode(error, 'lost') ? read() : Promise.reject(error)))

/** A node that was kept has no new token, and so knows only the addresses that the hosts once had. */
const joinIfApart = async (added: HostClient, id: string, localHost: HostClient): Promise<void> => {
  const hosts = await listAddressedHosts(localHost)
  const own = hosts.find(({ isSelf }) => isSelf)?.gossip
  if (!own || !hosts.some((host) => host.id === id && !isHostReachable(host))) return
  const cmd = ['/usr/local/bin/serf', 'join', joinHostPort(own.addr, own.port)]
  const { docker, signal } = added
  // If it fails, the checks that follow say why.
  await docker
    .exec(added.id, { cmd, timeoutMs: JOIN_TIMEOUT_MS, signal })
    .catch(() => signal.throwIfAborted())
}

const awaitListed = async (localHost: HostClient, id: string, progress: Progress) => {
  let [deadline, lastFetching] = [performance.now() + JOIN_TIMEOUT_MS, '']
  for (const snapshots = localHost.watch('/v1/hosts'); ; ) {
    const host = (await snapshots.next()).value.hosts.find(
      (candidate) =>
        candidate.id === id && isHostReachable(candidate) && candidate.state !== 'starting',
    )
    const fetching = host?.fetching.join(', ') ?? ''
    if (fetching !== lastFetching)
      [deadline, lastFetching] = [performance.now() + JOIN_TIMEOUT_MS, fetching]
    if ((host && !fetching) || performance.now() >= deadline) return host ? 'joined' : 'absent'
    progress.update(host ? `${host.name} is fetching ${fetching}` : 'waiting for it to join')
  }
}

/** Without a host here, only the new one can tell. Its cluster may be new, or have no other host. */
const awaitOthers = async (
  added: HostClient,
  { token, peer }: ClusterToJoin,
  progress: Progress,
  context: OperationContext,
) => {
  const seeds = token === undefined ? [] : decodeToken(token).seeds.map(({ address }) => address)
  const check = async () => {
    const { self, members } = await added.get('/v1/members')
    const alive = members.filter(({ status }) => status === 'alive')
    const address = members.find(({ id }) => id === self)?.addr
    // Other nodes on its own machine prove nothing about the network.
    const own = alive
      .filter(({ addr }) => addr === address)
      .map((each) => `${address}:${each.port}`)
    const others = alive.filter(({ addr }) => addr !== address)
    const isFirst = [...seeds, ...(peer ? [peer] : [])].every((seed) => own.includes(seed))
    if (others.length === 0) return isFirst && 'only-host'
    if (!others.some(isHostMember)) return 'only-host'
    const view = await added.hosts()
    return view.hosts.some((host) => host.id !== view.self && isHostReachable(host)) && 'joined'
  }
  progress.update('waiting for it to join')
  const { signal } = context
  const wait = { timeoutMs: JOIN_TIMEOUT_MS, intervalMs: POLL_MS, signal }
  const state = await pollUntil(() => acrossRestart(check), wait)
  signal.throwIfAborted()
  return state ?? 'absent'
}
