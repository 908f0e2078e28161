import type { HostClient } from '../../../connect/api/host-client.ts'
import { connectHostEngine, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import {
  type ClusterListeners,
  findClusterListeners,
} from '../../../network/advertise/cluster-listeners.ts'
import type { HostView } from '../../../views/placement-view.ts'

/** A host with the address and port of its gossip, as far as this host knows its node. */
export type AddressedHost = HostView & { isSelf: boolean; gossip?: { addr: string; port: number } }

export const listAddressedHosts = async (client: HostClient): Promise<AddressedHost[]> => {
  const [{ self, hosts }, { members }] = await Promise.all([
    client.get('/v1/hosts'),
    client.get('/v1/members'),
  ])
  return hosts.map((host) => {
    const member = members.find(({ id }) => id === host.member)
    const gossip = member && { addr: member.addr, port: member.port }
    return { ...host, isSelf: host.id === self, ...(gossip && { gossip }) }
  })
}

export const engineOf = (client: HostClient, host: AddressedHost): Docker =>
  host.isSelf ? client.docker : connectHostEngine(client, host)

export const readListeners = async (
  docker: Docker,
  nodeId: string,
  { gossip }: AddressedHost,
): Promise<ClusterListeners> =>
  findClusterListeners(await docker.listContainers(), nodeId, gossip?.port ?? 0)

/** What `host address` shows. `listens_on` is absent if the host's engine cannot be asked. */
export type HostAddressRow = { name: string; address?: string; listens_on?: string[] }

export const describeHostAddress = async (
  client: HostClient,
  host: AddressedHost,
): Promise<HostAddressRow> => {
  const ask = async () => {
    const docker = engineOf(client, host)
    const node = await findHostNode(docker)
    return node && readListeners(docker, node.Id, host)
  }
  // A host that does not answer is listed all the same.
  const listeners = isHostReachable(host) ? await ask().catch(() => undefined) : undefined
  // Until its ports are published, a node has only the address of its container.
  const address = listeners?.addresses.length === 0 ? undefined : host.gossip?.addr
  return {
    name: host.name,
    ...(address && { address }),
    ...(listeners && { listens_on: listeners.addresses }),
  }
}
