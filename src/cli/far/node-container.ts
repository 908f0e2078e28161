import { childContainerName } from '../../children/wanted.ts'
import type { ReportedNodeStatus } from '../node-status.ts'

const RELAY = '_relay'

/**
 * The name of a node's container, which its children and its relay have in their names. Undefined for a
 * node that has neither.
 */
export const inferNodeContainer = ({
  relay,
  children,
}: Pick<ReportedNodeStatus, 'relay' | 'children'>): string | undefined => {
  for (const { name, container } of children) {
    const before = childContainerName(name, '')
    if (container.startsWith(before)) return container.slice(before.length)
  }
  return relay?.endsWith(RELAY) ? relay.slice(0, -RELAY.length) : undefined
}
