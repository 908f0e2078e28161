// Up to 1.1.0, for stored data. Takes over the replacement of a node that their `up` has begun.
import { listNodes } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { pollUntil } from '../../lib/time.ts'
import { backUpNode } from '../replace-node/backup-node.ts'
import type { NodeSession } from '../replace-node/session.ts'
import { findLegacyUpgrade } from './replacement-names.ts'

/** That `up` does not hold the lock. Its upgrade counts as interrupted after this time. */
const LEGACY_UPGRADE_MS = 45_000

/** Gives the containers the names that they would have today, and resolves to the nodes after that. */
export const adoptLegacyUpgrade = async (
  listed: ContainerSummary[],
  name: string,
  { docker, signal }: NodeSession,
): Promise<ContainerSummary[]> => {
  let upgrade = findLegacyUpgrade(listed, name)
  if (!upgrade.successor && upgrade.predecessors.length === 0) return listed
  const hasEnded = async (): Promise<boolean> => {
    upgrade = findLegacyUpgrade(await listNodes(docker), name)
    return !upgrade.successor || Date.now() - upgrade.successor.Created * 1000 > LEGACY_UPGRADE_MS
  }
  await pollUntil(hasEnded, { timeoutMs: LEGACY_UPGRADE_MS, intervalMs: 500, signal })
  signal.throwIfAborted()
  for (const { Id } of upgrade.predecessors) await backUpNode(docker, Id, name)
  if (upgrade.successor) await docker.renameContainer(upgrade.successor.Id, name)
  return listNodes(docker)
}
