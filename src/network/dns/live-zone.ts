import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { ReplicaSnapshot } from '../../cluster/catalog/replicas/replica-catalog.ts'
import type { ReplicaListing } from '../../cluster/catalog/replicas/schema.ts'
import {
  isReady,
  listServiceEntries,
  replicaDnsName,
  serviceDnsName,
} from '../../cluster/catalog/replicas/service-entries.ts'
import type { AddressesByKey } from '../topology/assign-addresses.ts'
import type { LocalDnsNode } from './local-names.ts'
import { nameServices } from './names.ts'
import {
  addAddress,
  buildZone,
  ensureName,
  toTxtRecords,
  type WritableZone,
  type Zone,
} from './zone.ts'

/** Returns the replicas, and the virtual addresses at which this node reaches them. */
export type ComposeRecords = () => { listing: ReplicaSnapshot; addresses: AddressesByKey }

type LiveZoneOptions = {
  catalog: Pick<Catalog, 'snapshot'>
  compose?: ComposeRecords
  localNode: LocalDnsNode
  /** A restarted agent knows no members at first, and must not deny names that existed before. */
  isAgentRestart: boolean
}

/** Returns the current zone, rebuilt lazily after a change; undefined until it is known. */
export const createLiveZone = ({
  catalog,
  compose,
  localNode,
  isAgentRestart,
}: LiveZoneOptions) => {
  let cached: { zone: Zone; serial: number; addresses: AddressesByKey | undefined } | undefined
  return (): { zone: Zone; serial: number } | undefined => {
    const { services, members, version } = catalog.snapshot()
    if (isAgentRestart && version === 0) return undefined
    const { listing, addresses } = compose?.() ?? {}
    const serial = version + (listing?.version ?? 0)
    if (cached?.serial !== serial || cached.addresses !== addresses) {
      const zone = buildZone(nameServices(services), members, localNode)
      if (listing && addresses) addServiceRecords(zone, listing, addresses)
      cached = { zone, serial, addresses }
    }
    return cached
  }
}

// The records of Compose services that dnsmasq does not have: SRV and TXT.

/** `addresses` has the virtual address of each replica that this node can reach. */
const addServiceRecords = (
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
