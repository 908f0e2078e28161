import { pause } from '../../lib/time.ts'
import type { Catalog, CatalogSnapshot } from '../catalog/catalog.ts'

/** How long to wait at most for ports that have to be fetched: the member that has them may be silent. */
const PORTS_MS = 5_000

export type WaitForCatalogOptions = {
  catalog: Catalog
  isAgentRestart: boolean
  signal: AbortSignal
}

/**
 * When this agent may write the catalog to its surfaces for the first time. A restarted agent knows no
 * members at first, and none of the ports that do not fit into tags; until it does, what its
 * predecessor wrote is better.
 */
export const waitForCatalog = ({ catalog, isAgentRestart, signal }: WaitForCatalogOptions) => {
  const until = async (isEnough: (known: CatalogSnapshot) => boolean): Promise<void> => {
    if (!isAgentRestart || isEnough(catalog.snapshot())) return
    for await (const _ of catalog.changes(signal)) if (isEnough(catalog.snapshot())) return
  }
  const names = until(({ version }) => version > 0)
  const ports = names.then(() => {
    const all = until(({ incomplete }) => incomplete.length === 0)
    return isAgentRestart ? Promise.race([all, pause(PORTS_MS, signal)]) : all
  })
  return { names, ports }
}
