import { createSerialQueue } from '../../lib/async.ts'
import { writeDnsmasqHosts } from '../../network/dns/write-dnsmasq-hosts.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import type { HostStore } from '../../runtime/replicas/host-store.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import { formatRoleNames, roleEndpoints, roleKey } from '../../runtime/replicas/role-endpoints.ts'
import { allocateAddresses, type HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import {
  formatServiceNames,
  type RemoteReplicas,
  serviceAddressKey,
  serviceEndpoints,
} from '../../runtime/replicas/service-endpoints.ts'
import type { NodeProxy } from '../network/proxy.ts'
import { DNS_DIR } from '../node/paths.ts'

type HostNamesOptions = {
  net: HostSubnet
  store: HostStore
  proxy: Pick<NodeProxy, 'names' | 'serveServices'>
  onError(error: unknown): void
}

/** Gives each service and role an address on this host, and points the proxy and DNS at its backends. */
export const createHostNames = ({ net, store, proxy, onError }: HostNamesOptions) => {
  const enqueue = createSerialQueue()
  let lastWritten = ''

  const assignAddresses = (keys: readonly string[]) => {
    const current = store.current().addresses
    const addresses = allocateAddresses(keys, current, net)
    if (keys.some((key) => current[key] !== addresses[key]))
      store.change({ addresses }).catch(onError)
    return addresses
  }

  /** Service names have a file of their own because other nodes on this host read it too. */
  const writeNames = async (serviceNames: string, roleNames: string): Promise<void> => {
    if (serviceNames + roleNames === lastWritten) return
    await writeDnsmasqHosts(DNS_DIR, 'names', serviceNames, 'services')
    await writeDnsmasqHosts(DNS_DIR, 'roles', roleNames, 'services')
    lastWritten = serviceNames + roleNames
  }

  return {
    addressOf: (project: string, service: string): string =>
      store.current().addresses[serviceAddressKey(project, service)] ?? '',
    /** Updates the proxy before the names, because a program may use a name at once. */
    update: (
      assignments: HostAssignments,
      observed: ObservedReplicas | undefined,
      remoteBackends: ReadonlyMap<string, RemoteReplicas[]>,
    ): void => {
      const { endpoints: roles = new Map() } = proxy.names.snapshot()
      const keys = Object.entries(assignments).flatMap(([project, { services }]) =>
        Object.keys(services).map((service) => serviceAddressKey(project, service)),
      )
      const addresses = assignAddresses([...keys, ...[...roles.keys()].map(roleKey)])
      if (observed) {
        const endpoints = serviceEndpoints(assignments, addresses, {
          observed,
          gateway: net.gateway,
          remoteBackends,
        })
        proxy.serveServices({
          address: net.node,
          endpoints: [...endpoints, ...roleEndpoints(roles, addresses)],
        })
      }
      enqueue(() =>
        writeNames(formatServiceNames(assignments, addresses), formatRoleNames(roles, addresses)),
      ).catch(onError)
    },
  }
}
