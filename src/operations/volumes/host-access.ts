// A host changes only its own data, so the commands for volumes ask the node of that host.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import type { VolumeAction } from '../../connect/api/routes.ts'
import {
  connectHostEngine,
  describeUnreachable,
  isHostReachable,
} from '../../connect/engine/host-engines.ts'
import { findHostNode, requireHost } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { VolumeEngine } from '../../runtime/volumes/copies/copy-volumes.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'

/** This host's node, and what it saw when the command began. */
export type VolumeCluster = { local: HostClient; placement: PlacementView }

export const openVolumeCluster = async (context: OperationContext): Promise<VolumeCluster> => {
  const local = await requireHost(context)
  return { local, placement: await awaitCluster(local) }
}

/** By name or id. */
export const findHostView = ({ hosts }: PlacementView, name: string): HostView => {
  const named = hosts.filter((host) => host.id === name || host.name === name)
  const host = named.find(isHostReachable) ?? named[0]
  if (host) return host
  throw new CommandError('not-found', `there is no host ${name}`, {
    hint: `hosts: ${hosts.map((each) => each.name).join(', ')}`,
  })
}

export type HostAccess = VolumeEngine & {
  /** Posts to `/v1/volumes/ACTION`, and resolves to the id in the response. */
  request(action: VolumeAction, body: object): Promise<string>
  /** A client of its node, whose requests end with the signal. */
  connect(signal: AbortSignal): HostClient
}

export const openHostAccess = async (
  { local, placement }: VolumeCluster,
  hostId: string,
): Promise<HostAccess> => {
  const host = findHostView(placement, hostId)
  if (!isHostReachable(host))
    throw new CommandError('conflict', `${host.name} ${describeUnreachable(host)}`, {
      hint: [{ text: 'see what you can do', command: 'serfnode alerts' }],
    })
  const docker = host.id === placement.self ? local.docker : connectHostEngine(local, host)
  const node = await findHostNode(docker)
  if (!node) throw new CommandError('failed', `${host.name} has no node`)
  const connect: HostAccess['connect'] = (signal) => createHostClient(docker, node.Id, signal)
  const request: HostAccess['request'] = async (action, body) => {
    const { id = '' } = await connect(local.signal).post(`/v1/volumes/${action}`, body)
    return id
  }
  return { docker, name: host.name, image: node.Image, request, connect }
}
