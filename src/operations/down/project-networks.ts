// The networks and published ports of a project during `down`. Each host's node removes those that
// nothing needs any more; the command waits for that, and reports each network as Compose does.

import type { HostClient } from '../../connect/api/host-client.ts'
import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { connectOtherEngines } from '../../connect/engine/host-engines.ts'
import type { ContainerSummary, Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import { isInProject, serviceKeyOf, toServiceKey } from '../../lib/replica-key.ts'
import { reportChange } from '../../lib/terminal/resource-change.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pollUntil } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'
import { FORWARDER_LABEL, findForwarders } from '../../runtime/ports/forwarder-container.ts'
import { removePortTable } from '../../runtime/ports/remove-ports.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { listReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import { removeNetwork } from '../hosts/remove-network.ts'

/** After this time the command tries by itself, which also shows why the node cannot. */
const NODE_TIMEOUT_MS = 30_000
/** The node needs no longer for an empty network, unless the engine miscounts and refuses for good. */
const EMPTY_TIMEOUT_MS = 1_000
const POLL_MS = 50

type LocalEngine = { docker: Docker; host: HostClient | undefined }

/** Those of all reachable hosts, each of which has only the networks that it needs. */
export const listClusterNetworks = async (
  project: string,
  { docker, host }: LocalEngine,
): Promise<DockerNetwork[]> => {
  const others = (await connectOtherEngines(host)).map((engine) =>
    // A host that has just failed must not keep the others from removing the project.
    listProjectNetworks(engine, project).catch(() => []),
  )
  return (await Promise.all([listProjectNetworks(docker, project), ...others])).flat()
}

const listProjectNetworks = (docker: Docker, project: string): Promise<DockerNetwork[]> =>
  docker.listNetworks({ labels: [LABEL.network, `${COMPOSE_PROJECT_LABEL}=${project}`] })

/**
 * `host` is absent if this engine has no node (any more). `known`: the project's networks before
 * the services were removed.
 */
export const awaitNetworkRemoval = async (
  project: string,
  known: readonly DockerNetwork[],
  { docker, host }: LocalEngine,
  context: OperationContext,
): Promise<void> => {
  const { engines, needed, remaining } = host
    ? await readCluster(host)
    : { engines: [docker], needed: new Set<string>(), remaining: await listLocalServices(docker) }
  const isGone = new Map(known.map(({ Name }) => [Name, true]))
  const settle = async (engine: Docker): Promise<void> => {
    const deadline = performance.now() + (host ? NODE_TIMEOUT_MS : 0)
    const isRemoved = (key: string): boolean => isInProject(key, project) && !remaining.has(key)
    const forwarders = await awaitClosedPorts(engine, isRemoved, deadline, context.signal)
    if (!host && forwarders[0]) await removePortTable(engine, forwarders[0].ImageID)
    for (const { Id } of forwarders)
      await ignoreNotFound(engine.removeContainer(Id, { force: true }))
    for (const network of await listProjectNetworks(engine, project)) {
      const { Name } = network
      const stays = needed.has(Name) || (await isInUse(engine, network))
      const hasGone = !stays && (await awaitRemoval(engine, network, deadline, context))
      isGone.set(Name, hasGone && isGone.get(Name) !== false)
    }
  }
  await Promise.all(
    engines.map((engine) =>
      settle(engine).catch((error: unknown) => {
        if (engine === docker || context.signal.aborted) throw error
        warn(context.err, `could not check another host: ${describeError(error)}`)
      }),
    ),
  )
  if (context.err.hidesProgress) return
  for (const name of [...isGone.keys()].sort()) {
    if (isGone.get(name)) reportChange(context.err, { kind: 'Network', name, action: 'remove' })
    else context.err.line(` Network ${name} Resource is still in use`)
  }
}

const readCluster = async (host: HostClient) => {
  const [placement, services] = await Promise.all([host.hosts(), host.services()])
  const needed = new Set(services.flatMap(({ networks = [] }) => networks))
  const remaining = new Set(services.map(serviceKeyOf))
  return { engines: toHostEngines(host, placement).map(({ docker }) => docker), needed, remaining }
}

const listLocalServices = async (docker: Docker): Promise<Set<string>> =>
  new Set(
    (await listReplicas(docker)).map(({ project, service }) => toServiceKey(project, service)),
  )

/** Returns the forwarders that are left at the deadline. */
const awaitClosedPorts = async (
  docker: Docker,
  isRemoved: (serviceKey: string) => boolean,
  deadline: number,
  signal: AbortSignal,
): Promise<ContainerSummary[]> => {
  const listForwarders = async () =>
    findForwarders(await docker.listContainers({ all: true, labels: [FORWARDER_LABEL] })).filter(
      ({ service }) => isRemoved(service),
    )
  if (await pollBefore(deadline, async () => (await listForwarders()).length === 0, signal))
    return []
  return (await listForwarders()).map(({ container }) => container)
}

const pollBefore = async (
  deadline: number,
  check: () => Promise<boolean>,
  signal: AbortSignal,
): Promise<boolean> => {
  const timeoutMs = deadline - performance.now()
  const isMet = await pollUntil(check, { timeoutMs, intervalMs: POLL_MS, signal })
  signal.throwIfAborted()
  return isMet === true
}

/** A replica that is stopped needs its network too. */
const isInUse = async (docker: Docker, { Name }: DockerNetwork): Promise<boolean> =>
  (await listMembers(docker, Name)).some(
    (member) => LABEL.replica in member.Labels || (isAttached(member) && !isRouter(member)),
  )

const listMembers = async (docker: Docker, network: string) =>
  (await docker.listContainers({ all: true })).filter(({ NetworkSettings }) =>
    Object.hasOwn(NetworkSettings.Networks, network),
  )

const isRouter = ({ Labels }: { Labels: Record<string, string> }): boolean =>
  Labels[LABEL.helper] === 'router'

const awaitRemoval = async (
  docker: Docker,
  network: DockerNetwork,
  deadline: number,
  { err, signal }: OperationContext,
): Promise<boolean> => {
  const isGone = async (): Promise<boolean> =>
    (await docker.listNetworks({ names: [network.Name] })).every(({ Id }) => Id !== network.Id)
  const hasRouterLeft = async () => !(await listMembers(docker, network.Name)).some(isRouter)
  await pollBefore(deadline, hasRouterLeft, signal)
  const emptyDeadline = Math.min(deadline, performance.now() + EMPTY_TIMEOUT_MS)
  if (await pollBefore(emptyDeadline, isGone, signal)) return true
  for (const { Id } of (await listMembers(docker, network.Name)).filter(isRouter)) {
    await docker.disconnectNetwork(network.Id, Id).catch((error: unknown) => {
      // The removal says what is in the way.
      if (!isDockerError(error)) throw error
    })
  }
  return removeNetwork(docker, network, err)
}
