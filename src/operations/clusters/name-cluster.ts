import { randomBytes } from 'node:crypto'
import type { HostClient } from '../../connect/api/host-client.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import {
  CLUSTER_LABEL,
  CLUSTER_NAME_RULE,
  type ClusterIdentity,
  findClusterIdentity,
  formatClusterLabel,
  isClusterName,
} from '../../spec/compose/cluster-name.ts'
import type { HostView } from '../../views/placement-view.ts'

export const assertClusterName = (name: string): void => {
  if (isClusterName(name)) return
  throw new CommandError('usage', `${name} cannot name a cluster: use ${CLUSTER_NAME_RULE}`)
}

/** Names the cluster of this host; may be repeated. Throws CommandError if it has another name. */
export const nameCluster = async (client: HostClient, name: string): Promise<ClusterIdentity> => {
  assertClusterName(name)
  const { hosts } = await client.until('/v1/hosts', (view) => {
    if (view.excluded !== undefined) throw new CommandError('conflict', view.excluded)
    return view.hosts.some(({ id, state }) => id === view.self && state !== 'starting') && view
  })
  const identity = findClusterIdentity(hosts) ?? { name, id: randomBytes(8).toString('hex') }
  if (identity.name !== name) {
    throw new CommandError('conflict', `this cluster is called ${identity.name}, not ${name}`, {
      hint: 'check the address, or use that name',
    })
  }
  await spreadClusterName(client, identity, hosts)
  return identity
}

/**
 * Labels the hosts that lack the name, such as those that joined by token. Hosts that are away are
 * left alone: the write could undo a drain or a removal on the other side of a partition.
 */
export const spreadClusterName = async (
  client: HostClient,
  identity: ClusterIdentity,
  hosts: readonly HostView[],
): Promise<void> => {
  const label = formatClusterLabel(identity)
  for (const host of hosts) {
    if (!isHostReachable(host) || host.labels[CLUSTER_LABEL] === label) continue
    await labelHost(client, host.id, { [CLUSTER_LABEL]: label })
  }
}

export const labelHost = (
  client: HostClient,
  id: string,
  labels: Record<string, string>,
): Promise<undefined> => client.post(`/v1/hosts/${encodeURIComponent(id)}`, { labels })
