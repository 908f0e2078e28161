import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { ReplicaSnapshot } from '../../cluster/catalog/replicas/replica-catalog.ts'
import type { AddressesByKey } from '../topology/assign-addresses.ts'
import type { LocalDnsNode } from './local-names.ts'
import { nameServices } from './names.ts'
import { addServiceRecords } from './service-records.ts'
import { buildZone, type Zone } from './zone.ts'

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
