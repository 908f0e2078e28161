// Up to 1.1.0. Such a host has its cluster ports open at all addresses. Its peers may
// use any of them, so an upgrade leaves them open.
import { readPeers } from '../../cluster/partition/peers-file.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { addressesOutsideBridges } from '../../network/advertise/networks.ts'

/** For a node without a saved address: only one of an earlier version already knows other hosts. */
export const hasJoinedUnbound = async (docker: Pick<Docker, 'listNetworks'>): Promise<boolean> => {
  const networks = await docker.listNetworks()
  const peers = (await readPeers()).map(({ addr }) => addr)
  return addressesOutsideBridges(networks, peers).length > 0
}
