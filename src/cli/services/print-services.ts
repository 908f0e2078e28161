import type { CommandContext } from '../command.ts'
import type { EngineNodeView } from '../engine/node-views.ts'
import { findHost, requireHost } from '../hosts/host-node.ts'
import { withMachines } from '../output/machines.ts'
import { renderNodes } from '../output/node-table.ts'
import { renderPlacement } from '../output/replica-table.ts'

const RESPONSE_TIMEOUT_MS = 15_000

/** `ps --services`. */
export const printServices = async (
  json: boolean | undefined,
  context: CommandContext,
): Promise<number> => {
  const { out } = context
  const host = await requireHost(context)
  const { index: _, ...placement } = await host.hosts()
  if (json) out.line(JSON.stringify(placement, null, 2))
  else out.write(renderPlacement(placement, await host.machines(placement.hosts), out))
  return 0
}

/** The nodes of an engine, then the replicas of all hosts unless all of them are on this one. */
export const printNodesAndServices = async (
  views: readonly EngineNodeView[],
  context: CommandContext,
): Promise<void> => {
  const { out } = context
  const host = await findHost({ ...context, signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS) })
  // If the node cannot run services, its row in the table says why.
  const placement = await host?.hosts().catch(() => undefined)
  if (!host || !placement) return out.write(renderNodes(views, out, Date.now()))
  const machines = await host.machines(placement.hosts)
  const nodes = withMachines(machines, views)
  if (placement.hosts.length === 1 && placement.replicas.every(({ stuck }) => !stuck)) {
    return out.write(renderNodes(nodes, out, Date.now()))
  }
  // The replicas, notices and network problems of the host's node appear in the tables below.
  const notices = placement.notices.map(({ text }) => text).join('; ')
  const trimmed = nodes.map((node) => {
    const below = placement.hosts.find(({ member }) => member === node.id)?.warnings.join('; ')
    if (below === undefined) return node
    const warnings = node.warnings.filter((text) => text !== notices && !below.includes(text))
    return { ...node, children: [], warnings }
  })
  out.write(
    `${renderNodes(trimmed, out, Date.now())}\n${renderPlacement(placement, machines, out)}`,
  )
}
