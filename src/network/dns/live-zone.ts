import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { LocalDnsNode } from './local-names.ts'
import { nameServices } from './names.ts'
import { buildZone, type Zone } from './zone.ts'

type LiveZoneOptions = {
  catalog: Pick<Catalog, 'snapshot'>
  localNode: LocalDnsNode
  /** A restarted agent knows no members at first, and must not deny names that existed before. */
  isAgentRestart: boolean
}

/** Returns the current zone, rebuilt lazily after a change; undefined until it is known. */
export const createLiveZone = ({ catalog, localNode, isAgentRestart }: LiveZoneOptions) => {
  let cached: { zone: Zone; serial: number } | undefined
  return (): { zone: Zone; serial: number } | undefined => {
    const { services, members, version } = catalog.snapshot()
    if (isAgentRestart && version === 0) return undefined
    if (cached?.serial !== version) {
      cached = { zone: buildZone(nameServices(services), members, localNode), serial: version }
    }
    return cached
  }
}
