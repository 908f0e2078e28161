// Up to 1.1.0, for stored data. The containers that their commands leave when they are killed while
// they replace a node. Pure.
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { LABEL } from '../../runtime/labels.ts'

/** `deploy` renames the old node NAME_before. A running node just happens to have such a name. */
export const isLegacyBackup = (node: ContainerSummary, name: string): boolean =>
  primaryContainerName(node) === `${name}_before` &&
  node.State !== 'running' &&
  LABEL.deployed in node.Labels

/** `up` starts the successor as NAME_new, and may rename its predecessor NAME_old. */
export const findLegacyUpgrade = (nodes: readonly ContainerSummary[], name: string) => {
  const [named, old, successor] = ['', '_old', '_new'].map((suffix) =>
    nodes.find((node) => LABEL.byUp in node.Labels && primaryContainerName(node) === name + suffix),
  )
  const predecessors = old || successor ? [named, old].filter((node) => node !== undefined) : []
  return { predecessors, successor }
}
