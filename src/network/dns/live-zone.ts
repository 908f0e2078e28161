import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { LocalDnsNode } from './local-names.ts'
import { nameServices } from './names.ts'
import { buildZone, type Zone } from './zone.ts'

export type LiveZoneOptions = {
  catalog: Pick<Catalog, 'snapshot'>
  own: LocalDnsNode
  /** It knows no members at first, and must not deny what its predecessor has told. */
  isAgentRestart: boolean
}

/**
 * The zone of the catalog as it is now; made again only when it is asked after a change. Undefined: it
 * is not known yet.
 */
export const createLiveZone = ({ catalog, own, isAgentRestart }: LiveZoneOptions) => {
  let made: { zone: Zone; serial: number } | undefined
  return (): { zone: Zone; serial: number } | undefined => {
    const { services, members, version } = catalog.snapshot()
    if (isAgentRestart && version === 0) return undefined
    if (made?.serial !== version) {
      made = { zone: buildZone(nameServices(services), members, own), serial: version }
    }
    return made
  }
}
