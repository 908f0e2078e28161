// The records of Compose services that dnsmasq does not have: SRV and TXT.
import type { ReplicaListing } from '../../cluster/catalog/replicas/schema.ts'
import {
  isReady,
  listServiceEntries,
  replicaDnsName,
  serviceDnsName,
} from '../../cluster/catalog/replicas/service-entries.ts'
import type { AddressesByKey } from '../topology/assign-addresses.ts'
import { addAddress, ensureName, toTxtRecords, type WritableZone } from './zone.ts'

/** `addresses` has the virtual address of each replica that this node can reach. */
export const addServiceRecords = (
  zone: WritableZone,
  listing: ReplicaListing,
  addresses: AddressesByKey,
): void => {
  for (const { service, replicas } of listServiceEntries(listing)) {
    if (!service.exported) continue
    const portRecords = service.ports.map(({ number, protocol }) => ({
      port: number,
      // The proxy does not carry UDP.
      srv:
        protocol === 'tcp'
          ? ensureName(zone, `_${number}._tcp.${serviceDnsName(service)}`).srv
          : [],
    }))
    for (const entry of replicas) {
      const { replica, host } = entry
      const [target, address] = [replicaDnsName(service, replica), addresses[replica.id]]
      if (address === undefined) continue
      addAddress(zone, [target], address)
      const facts = { ...service.labels, health: replica.health, host: host?.name ?? '' }
      ensureName(zone, target).txt.push(...toTxtRecords(facts))
      if (isReady(entry)) for (const { port, srv } of portRecords) srv.push({ port, target })
    }
  }
}
