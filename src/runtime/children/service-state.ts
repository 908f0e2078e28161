import type { AdvertisedPorts } from './advertised-ports.ts'
import type { ChildrenView } from './children-view.ts'

/** Whether other nodes may see the service of a node, its ports, and those of which the child is ill. */
export type NodeServiceState = { up: boolean; ports: AdvertisedPorts; out: readonly string[] }

/**
 * What a node reports of its service: others see it while every child is up. Undefined means that
 * the last report stays valid: before the engine was asked, since an earlier agent may have
 * reported children that still run, and once the node stops, since stopping hides the service.
 */
export const toServiceState = (
  view: Pick<ChildrenView, 'looked' | 'children' | 'up' | 'ports' | 'out'>,
  stop: AbortSignal,
): NodeServiceState | undefined => {
  const { looked, children, up, ports, out } = view
  if (!looked || stop.aborted) return undefined
  return { up: up.length === children.length || out !== undefined, ports, out: out ?? [] }
}
