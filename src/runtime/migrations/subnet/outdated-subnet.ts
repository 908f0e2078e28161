// Up to 1.1.0. That version gave the network `serfnode` a subnet which firewall rules
// for private addresses do not match. The code that replaces it is loaded only on such a host.
import type { Docker } from '../../../drivers/docker/client.ts'
import type { HostSubnet } from '../../replicas/service-addresses.ts'
import type { MigrationOptions } from './migrate.ts'

export const OUTDATED_SUBNET = '240.78.0.0/16'

/** Returns any other subnet as it is. */
export const replaceOutdatedSubnet = async (
  docker: Docker,
  net: HostSubnet,
  readOptions: () => Promise<MigrationOptions>,
): Promise<HostSubnet> => {
  if (net.subnet !== OUTDATED_SUBNET) return net
  const { migrateHostNetwork } = await import('./migrate.ts')
  return migrateHostNetwork(docker, net, await readOptions())
}
