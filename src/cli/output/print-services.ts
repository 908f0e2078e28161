import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../connect/nodes/find-host.ts'
import { listWarnings, type Warnings } from '../../lib/steps.ts'
import { fetchPlacement, type PlacedCluster } from '../../operations/inspect/fetch-placement.ts'
import type { EngineNodeView } from '../../operations/inspect/node-views.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { type Machines, withMachines } from '../../views/text/machines.ts'
import type { CommandContext } from '../command.ts'
import { exitCodeOfView } from '../exit-code.ts'
import { renderNodes } from './node-table.ts'
import { toReplicaRow } from './replica-rows.ts'
import { renderPlacement } from './replica-table.ts'

/** `ps --services`. */
export const printServices = async (
  json: boolean | undefined,
  context: CommandContext,
): Promise<number> => {
  const { out } = context
  const host = await requireHost(context)
  const { index: _, ...placement } = await host.hosts()
  if (json) out.print(JSON.stringify(placement, null, 2))
  else
    out.write(
      renderPlacement(
        placement,
        await host.machines(placement.hosts),
        out,
        Date.now(),
        commandPrefix(context),
      ),
    )
  return 0
}

/** `ps` on a host: the other nodes of its engine, then all hosts and their replicas. */
export const printNodesAndServices = async (
  nodes: readonly EngineNodeView[],
  json: boolean | undefined,
  context: CommandContext,
): Promise<number> => {
  const { out } = context
  const { cluster, isPartial } = await fetchPlacement(context)
  const nowMs = Date.now()
  const prefix = commandPrefix(context)
  if (json) {
    out.print(JSON.stringify(cluster ? withReplicas(nodes, cluster, nowMs) : nodes, null, 2))
  } else if (cluster) {
    const others = withMachines(cluster.machines, withoutHostNode(nodes, cluster.placement))
    if (others.length > 0) out.write(`${renderNodes(others, out, nowMs, prefix)}\n`)
    out.write(
      renderPlacement(
        cluster.placement,
        withNodeWarnings(nodes, cluster, prefix),
        out,
        nowMs,
        prefix,
      ),
    )
  } else out.write(renderNodes(nodes, out, nowMs, prefix))
  return exitCodeOfView({ isPartial })
}

const isHostNode = ({ id }: EngineNodeView, { self, hosts }: PlacementView): boolean =>
  hosts.some((host) => host.id === self && host.member === id)

const withReplicas = (
  nodes: readonly EngineNodeView[],
  { placement, machines }: PlacedCluster,
  nowMs: number,
): object[] => {
  const { ingress, problems } = placement
  const replicas = placement.replicas.map((replica) => toReplicaRow(replica, machines, nowMs))
  return nodes.map((node) =>
    isHostNode(node, placement) ? { ...node, replicas, ingress, problems } : node,
  )
}

/** The host's node is in the table of hosts, so it is listed only if it has children of its own. */
const withoutHostNode = (
  nodes: readonly EngineNodeView[],
  placement: PlacementView,
): EngineNodeView[] => {
  const replicaNames = new Set(
    placement.replicas.flatMap(({ status, predecessor }) => [
      status?.name,
      predecessor?.status.name,
    ]),
  )
  return nodes.flatMap((node) => {
    if (!isHostNode(node, placement)) return node
    const children = node.children.filter(({ name }) => !replicaNames.has(name))
    return children.length > 0 ? { ...node, children, warnings: [] } : []
  })
}

/** Gives this host those warnings of its node that no table or notice has yet. */
const withNodeWarnings = (
  nodes: readonly EngineNodeView[],
  { placement, machines }: PlacedCluster,
  prefix: string,
): Machines => {
  const { warnings = [], steps }: Partial<Warnings> =
    nodes.find((node) => isHostNode(node, placement)) ?? {}
  const notices = placement.notices.map(({ text }) => text).join('; ')
  const hosts = machines.hosts.map((host) => {
    if (host.id !== placement.self) return host
    const shown = host.warnings.join('; ')
    const added = warnings.filter((text) => text !== notices && !shown.includes(text))
    return {
      ...host,
      warnings: [...host.warnings, ...listWarnings({ warnings: added, steps }, prefix)],
    }
  })
  return { ...machines, hosts }
}
