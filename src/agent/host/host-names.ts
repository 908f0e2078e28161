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

export type HostNamesOptions = {
  net: HostSubnet
  store: HostStore
  forward: Pick<NodeProxy, 'names' | 'serveServices'>
  onError(error: unknown): void
}

/** The names that replicas on this host use: an address for each service and role, and where it leads. */
export const createHostNames = ({ net, store, forward, onError }: HostNamesOptions) => {
  const takeTurn = createSerialQueue()
  let written = ''

  const addressesOf = (keys: readonly string[]) => {
    const known = store.current().addresses
    const addresses = allocateAddresses(keys, known, net)
    if (keys.some((key) => known[key] !== addresses[key]))
      store.change({ addresses }).catch(onError)
    return addresses
  }

  /** Those of services are read by other nodes, too. */
  const write = async (ofServices: string, ofRoles: string): Promise<void> => {
    if (ofServices + ofRoles === written) return
    await writeDnsmasqHosts(DNS_DIR, 'names', ofServices, 'services')
    await writeDnsmasqHosts(DNS_DIR, 'roles', ofRoles, 'services')
    written = ofServices + ofRoles
  }

  return {
    addressOf: (project: string, service: string): string =>
      store.current().addresses[serviceAddressKey(project, service)] ?? '',
    /** The forwarder first, then the names, since a program may use a name at once. */
    lead: (
      projects: HostAssignments,
      sight: ObservedReplicas | undefined,
      elsewhere: ReadonlyMap<string, RemoteReplicas[]>,
    ): void => {
      const { endpoints: roles = new Map() } = forward.names.snapshot()
      const keys = Object.entries(projects).flatMap(([project, { services }]) =>
        Object.keys(services).map((service) => serviceAddressKey(project, service)),
      )
      const addresses = addressesOf([...keys, ...[...roles.keys()].map(roleKey)])
      if (sight) {
        const endpoints = serviceEndpoints(projects, addresses, {
          sight,
          gateway: net.gateway,
          elsewhere,
        })
        forward.serveServices({
          address: net.node,
          endpoints: [...endpoints, ...roleEndpoints(roles, addresses)],
        })
      }
      takeTurn(() =>
        write(formatServiceNames(projects, addresses), formatRoleNames(roles, addresses)),
      ).catch(onError)
    },
  }
}
