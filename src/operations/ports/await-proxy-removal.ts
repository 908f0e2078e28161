import type { HostClient } from '../../connect/api/host-client.ts'
import { pollUntil } from '../../lib/time.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { toPortOwners } from './port-owners.ts'

const LIMITS = { timeoutMs: 60_000, intervalMs: 250 }

/**
 * The proxies hold their ports for a moment after the last route. Resolves at once while a route
 * exists, and also after the timeout: the port check of `up` then names the port's owner.
 */
export const awaitProxyRemoval = async (node: HostClient): Promise<void> => {
  const isSettled = async (): Promise<boolean> => {
    const { ingress, replicas } = await node.hosts()
    if (ingress) return true
    const owners = toPortOwners(await node.docker.listContainers())
    return ![...replicas, ...owners].some(({ project }) => project === INGRESS_PROJECT)
  }
  await pollUntil(isSettled, { ...LIMITS, signal: node.signal })
}
