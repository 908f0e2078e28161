// The Docker engines of all hosts, for commands that go on when some of them are unreachable.

import { UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { formatAdvice } from '../../lib/steps.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { hostState } from '../../views/text/machines.ts'
import {
  createHostClient,
  describeSilence,
  type HostClient,
  withTimeout,
} from '../api/host-client.ts'
import { commandPrefix } from '../clusters/command-prefix.ts'
import type { ConnectContext } from '../context.ts'
import { findHostNode, findNodeOutage } from '../nodes/find-host.ts'
import { OldHostError, refuseOldNode } from '../nodes/refuse-old-hosts.ts'
import { connectHostEngine, type HostEngineOptions, isHostReachable } from './host-engines.ts'

const RESPONSE_TIMEOUT_MS = 30_000

export type HostEngine = {
  docker: Docker
  /** The host's name; empty if no node runs here. */
  host: string
  hostId?: string
  isLocal: boolean
}

export type ClusterEngines = {
  /** This host's engine, then those of the other reachable hosts. */
  engines: HostEngine[]
  /** Both are absent if no node runs services here. */
  node?: HostClient
  placement?: PlacementView
  /** This host's node does not answer, so nothing is known of other hosts. */
  isPartial?: boolean
}

/** Whether tables need a column for the host. */
export const hasSeveralHosts = ({ placement }: ClusterEngines): boolean =>
  (placement?.hosts.length ?? 0) > 1

export const toHostEngines = (
  node: HostClient,
  { self, hosts }: PlacementView,
  options: HostEngineOptions = {},
): HostEngine[] => [
  {
    docker: node.docker,
    host: hosts.find(({ id }) => id === self)?.name ?? '',
    hostId: self,
    isLocal: true,
  },
  ...hosts
    .filter((host) => host.id !== self && isHostReachable(host))
    .map((host) => ({
      docker: connectHostEngine(node, host, options),
      host: host.name,
      hostId: host.id,
      isLocal: false,
    })),
]

/** The services of all projects, with the ports that this host publishes for them. */
export const listServiceViews = async ({
  node,
}: ClusterEngines): Promise<readonly ServiceView[]> =>
  node ? withTimeout(node, RESPONSE_TIMEOUT_MS).services() : []

export const warnOfPartialView = (reason: string, { err }: Pick<ConnectContext, 'err'>): void =>
  warn(err, `other hosts are left out: ${reason}`)

/** With `needsIdleHosts`, a host that runs nothing is missed too. */
export type HostCoverage = { needsIdleHosts?: boolean }

/** Finds the engines of all hosts, and warns about those that are unreachable. */
export const connectClusterEngines = async (
  context: ConnectContext,
  { needsIdleHosts, ...options }: HostEngineOptions & HostCoverage = {},
): Promise<ClusterEngines> => {
  const { err, signal } = context
  const docker = await context.docker()
  const engines = [{ docker, host: '', isLocal: true }]
  const partial = (reason: string): ClusterEngines => {
    warnOfPartialView(reason, context)
    return { engines, isPartial: true }
  }
  const container = await findHostNode(docker)
  if (!container) return { engines }
  refuseOldNode(container)
  const outage = findNodeOutage(container)
  if (outage) return partial(formatAdvice(outage, commandPrefix(context)))
  const node = createHostClient(docker, container.Id, signal)
  const client = withTimeout(node, RESPONSE_TIMEOUT_MS)
  try {
    const placement = await client.hosts()
    const machines = await client.machines(placement.hosts)
    for (const host of placement.hosts) {
      const state = hostState(machines, host)
      const isLeftOut =
        state === UNREACHABLE || (state === 'degraded' && host.id !== placement.self)
      const name = printable(host.name)
      if (isLeftOut) warn(err, `the host ${name} is ${state}, so it is left out`)
      const isMissed = needsIdleHosts || placement.replicas.some((each) => each.host === host.id)
      if (state === 'node-stopped' && isMissed)
        warn(err, `the node of the host ${name} is stopped, so the host is left out`)
    }
    return { engines: toHostEngines(node, placement, options), node, placement }
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof OldHostError) throw error
    return partial(describeSilence(error, commandPrefix(context)))
  }
}

/** Collects what `read` finds on each engine. Another host that fails is left out with a warning. */
export const readEachEngine = async <Item>(
  engines: readonly HostEngine[],
  read: (engine: HostEngine) => Promise<Item[]>,
  { err, signal }: Pick<ConnectContext, 'err' | 'signal'>,
): Promise<Item[]> => {
  const readOrWarn = (engine: HostEngine): Promise<Item[]> =>
    read(engine).catch((error: unknown) => {
      if (engine.isLocal || signal.aborted) throw error
      warn(err, `the host ${engine.host} is left out: ${describeError(error)}`)
      return []
    })
  return (await Promise.all(engines.map(readOrWarn))).flat()
}
