import type { CommandContext } from '../command.ts'
import type { EngineNodeView } from '../engine/node-views.ts'
import { findHost, requireHost } from '../hosts/host-node.ts'
import { renderNodes } from '../output/node-table.ts'
import { renderReplicas } from '../output/replica-table.ts'

const ANSWER_MS = 15_000

export const printServices = async (
  json: boolean | undefined,
  context: CommandContext,
): Promise<number> => {
  const { index: _, ...shown } = await (await requireHost(context)).hosts()
  context.out.write(
    json ? `${JSON.stringify(shown, null, 2)}\n` : renderReplicas(shown, context.out),
  )
  return 0
}

/** The nodes of an engine, and the replicas of all hosts unless all of them are here. */
export const printNodesAndServices = async (
  nodes: readonly EngineNodeView[],
  context: CommandContext,
): Promise<void> => {
  const { out } = context
  const host = await findHost({ ...context, signal: AbortSignal.timeout(ANSWER_MS) })
  // The line of a node that runs no services has the reason.
  const shown = await host?.hosts().catch(() => undefined)
  if (!shown || (shown.hosts.length === 1 && shown.replicas.every(({ stuck }) => !stuck))) {
    return out.write(renderNodes(nodes, out, Date.now()))
  }
  const notices = shown.notices.map(({ text }) => text).join('; ')
  const rest = nodes.map((one) =>
    shown.hosts.some(({ member }) => member === one.id)
      ? { ...one, children: [], warnings: one.warnings.filter((text) => text !== notices) }
      : one,
  )
  out.write(`${renderNodes(rest, out, Date.now())}\n${renderReplicas(shown, out)}`)
}
