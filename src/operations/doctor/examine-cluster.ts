// Tries everything on all hosts at once. The command reaches each host's engine, directly or through
// the peer channel, and runs its probes there. So the nodes need no code for it.
import { findMemberHost } from '../../cluster/catalog/display-state.ts'
import { PEER_PORT } from '../../cluster/catalog/tags.ts'
import { type HostClient, withTimeout } from '../../connect/api/host-client.ts'
import { connectHostEngine } from '../../connect/engine/host-engines.ts'
import { deferred } from '../../lib/async.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { hostFaultId, joinWords } from '../../views/diagnosis/problem.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { ProbeTarget } from '../../views/schema/host-probe.ts'
import { GOSSIP_PORT } from '../run-node/gossip-port.ts'
import type { Attempt, Observation } from './observation.ts'
import { attempt, observeHost, withoutProbes } from './observe-host.ts'
import { readEngine } from './read-engine.ts'

type ExamineOptions = {
  commandPrefix: string | undefined
  /** The id of a host. Only the ways between it and the hosts that are up are tried. */
  focus?: string
  /** With `focus`: the other hosts only try its ports. */
  isBrief?: boolean
  progress: Progress
  signal: AbortSignal
}

const RESPONSE_TIMEOUT_MS = 20_000

/** `nodes` are those that the command reaches directly. Other hosts are reached through the first. */
export const examineCluster = async (
  nodes: readonly [HostClient, ...HostClient[]],
  { focus, isBrief = false, progress, signal, commandPrefix }: ExamineOptions,
): Promise<Observation[]> => {
  const all = await listHosts(nodes)
  const hosts = all.filter(
    ({ host, node }) => node || (focus === undefined ? !host.left : isHostReporting(host)),
  )
  const pending = new Set(hosts.map(({ host }) => host))
  const showProgress = (): void =>
    progress.update(`checking ${joinWords([...pending].map(({ name }) => name))}`)
  // Not the command's signal: after Ctrl-C, the helpers still have to be removed.
  const connections = new AbortController()
  const gateway = { ...nodes[0], signal: connections.signal }
  const gatewayPorts = deferred<Observation['node']>()

  const observe = async ({ host, node, services }: ListedHost) => {
    if (!node && host.state === 'degraded') return withoutProbes('its engine does not answer')
    const docker = node?.docker ?? connectHostEngine(gateway, host)
    const state = await Promise.race([
      attempt(readEngine(docker)),
      ...(node ? [] : [untilClosed(host.id, gatewayPorts.promise)]),
    ])
    if (!state.value) return withoutProbes(state.problem)
    const isFocus = host.id === (focus ?? host.id)
    const others = hosts.filter((other) => other.host !== host)
    return observeHost({ docker, signal }, state.value, {
      targets: others.filter((other) => isFocus || other.host.id === focus).map(toTarget),
      services,
      isBrief: isBrief && !isFocus,
      onPorts: node === nodes[0] ? gatewayPorts.resolve : () => {},
    })
  }

  showProgress()
  try {
    const observations = Promise.all(
      hosts.map(async (listed) => {
        const { host, diagnosis, excluded } = listed
        const probes = await observe(listed)
        pending.delete(host)
        if (progress.rewrites && pending.size > 0) showProgress()
        return { host, diagnosis, excluded, commandPrefix, ...probes }
      }),
    )
    return await observations.finally(() => signal.throwIfAborted())
  } finally {
    connections.abort()
    progress.done()
  }
}

/** Spares the wait for a connection that cannot come. Never resolves while the port is open. */
const untilClosed = async (
  id: string,
  ports: Promise<Observation['node']>,
): Promise<Attempt<never>> => {
  const path = (await ports).value?.paths.find((each) => each.id === id)
  const isClosed = path?.ports.some(
    ({ use, result }) => use === 'peer-channel' && result !== 'open',
  )
  return isClosed ? { problem: 'its node cannot be reached from this host' } : new Promise(() => {})
}

type ListedHost = Awaited<ReturnType<typeof listKnownHosts>>[number]

/** A node describes its own host best, and may be the only one to know it. */
const listHosts = async (nodes: readonly HostClient[]): Promise<ListedHost[]> => {
  const known = (await Promise.all(nodes.map(listKnownHosts))).flat()
  const byId = new Map<string, ListedHost>()
  for (const each of known) if (each.node || !byId.has(each.host.id)) byId.set(each.host.id, each)
  return [...byId.values()].sort((a, b) => a.host.name.localeCompare(b.host.name))
}

const listKnownHosts = async (node: HostClient) => {
  const client = withTimeout(node, RESPONSE_TIMEOUT_MS)
  const [placement, { members }] = await Promise.all([client.hosts(), client.get('/v1/members')])
  const faults = (placement.problems ?? []).flatMap((problem) => [problem, ...problem.symptoms])
  return placement.hosts.map((host) => {
    const own = members.filter((member) => findMemberHost(member, [host]))
    // A node that has restarted is a new member, of which the host's record may not tell yet.
    const member =
      own.find(({ status }) => status === 'alive') ?? own.find(({ id }) => id === host.member)
    const isSelf = host.id === placement.self
    return {
      host: { ...host, address: member?.addr },
      member,
      node: isSelf ? node : undefined,
      excluded: isSelf ? placement.excluded : undefined,
      diagnosis: faults.find(({ id }) => id === hostFaultId(host.id)),
      services: placement.replicas.filter((replica) => replica.host === host.id && replica.ready),
    }
  })
}

const toTarget = ({ host, member }: ListedHost): ProbeTarget => ({
  id: host.id,
  address: host.address,
  gossipPort: member?.port || GOSSIP_PORT,
  peerPort: Number(member?.tags['peer_port']) || PEER_PORT,
})
