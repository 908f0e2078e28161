// Where `host add --new` begins, or continues what an earlier run began.

import { createHostClient } from '../../../connect/api/host-client.ts'
import { findNodeOutage } from '../../../connect/nodes/find-host.ts'
import type { ContainerInspect, Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { formatAdvice } from '../../../lib/steps.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { type ClusterIdentity, findClusterIdentity } from '../../../spec/compose/cluster-name.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'

/** `blank`: `host add` has started its node, and was interrupted before it named the cluster. */
export type Membership =
  | { type: 'none' | 'blank' | 'unnamed' }
  | ({ type: 'named' } & ClusterIdentity)

/** Throws CommandError if the machine has a node that cannot be asked. */
export const readMembership = async (
  { docker, at, node }: { docker: Docker; at: string; node?: ContainerInspect | undefined },
  signal: AbortSignal,
): Promise<Membership> => {
  if (!node) return { type: 'none' }
  const outage = findNodeOutage(node)
  if (outage) throw new CommandError('no-node', `on ${at}, ${formatAdvice(outage)}`)
  const client = createHostClient(docker, node.Id, signal)
  const { hosts, excluded } = await awaitCluster(client)
  if (excluded !== undefined) return { type: 'none' }
  const identity = findClusterIdentity(hosts)
  if (identity) return { type: 'named', ...identity }
  const isAlone = hosts.length === 1 && LABEL.deployed in node.Config.Labels
  return { type: isAlone && (await client.services()).length === 0 ? 'blank' : 'unnamed' }
}

export const isBegun = (membership: Membership, name: string): boolean =>
  membership.type === 'named' ? membership.name === name : membership.type === 'blank'

/** The machine on which an earlier run began this cluster, in whatever order they are given now. */
export const findBegun = <Machine extends { membership: Membership }>(
  machines: readonly Machine[],
  name: string,
): Machine | undefined => {
  const begun = machines.filter(({ membership }) => isBegun(membership, name))
  return begun.find(({ membership }) => membership.type === 'named') ?? begun[0]
}
