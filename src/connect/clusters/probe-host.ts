// Whether a machine may answer for a remembered cluster.
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { type ClusterIdentity, findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { createHostClient } from '../api/host-client.ts'
import { REMOTE_TIMEOUT_MS } from '../engine/connect.ts'
import { isHostReachable } from '../engine/host-engines.ts'
import { assertNoOutage, requireHostNode } from '../nodes/find-host.ts'
import { refuseOldNode } from '../nodes/refuse-old-hosts.ts'
import { readRoster } from './read-roster.ts'

type HostsView = Pick<PlacementView, 'self' | 'hosts' | 'excluded' | 'clone'>

/** Asks the engine's host node about its cluster. It starts and changes nothing. */
export const probeHost = async (docker: Docker, signal: AbortSignal) => {
  const node = await requireHostNode(docker, 'that machine')
  refuseOldNode(node)
  assertNoOutage(node)
  const roster = await readRoster(createHostClient(docker, node.Id, signal, REMOTE_TIMEOUT_MS))
  if (roster.excluded === undefined) return { nodeId: node.Id, roster }
  const reason = roster.clone ? 'it is a clone of a host' : 'it was removed from its cluster'
  throw new CommandError('conflict', reason)
}

export type HostProbe = Awaited<ReturnType<typeof probeHost>>

export const assertInCluster = ({ hosts }: HostsView, { id }: ClusterIdentity): void => {
  const found = findClusterIdentity(hosts)
  if (found?.id === id) return
  const name = found ? `called ${found.name}` : 'which has no name'
  throw new CommandError('conflict', `it is in another cluster, ${name}`)
}

/** A host that is starting, degraded or cut off from most others may have outdated records. */
export const mayBeBehind = ({ self, hosts }: HostsView): boolean => {
  const members = hosts.filter(({ left }) => !left)
  const state = hosts.find(({ id }) => id === self)?.state
  const isInMinority = members.filter(isHostReachable).length * 2 < members.length
  return isInMinority || (state !== 'up' && state !== 'drained')
}
