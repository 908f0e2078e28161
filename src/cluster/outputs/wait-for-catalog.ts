import { pause } from '../../lib/time.ts'
import type { Catalog, CatalogSnapshot } from '../catalog/catalog.ts'

/** The longest wait for ports that must be fetched, since their member may not answer. */
const PORTS_TIMEOUT_MS = 5_000

type WaitForCatalogOptions = {
  catalog: Catalog
  isAgentRestart: boolean
  signal: AbortSignal
}

/**
 * Resolves `names` and `ports` when the outputs may first write them. A restarted agent starts with
 * no members, and without the ports that do not fit into tags. Until it has them, the files of the
 * previous agent are more accurate.
 */
export const waitForCatalog = ({ catalog, isAgentRestart, signal }: WaitForCatalogOptions) => {
  const waitUntil = async (isReady: (snapshot: CatalogSnapshot) => boolean): Promise<void> => {
    if (!isAgentRestart || isReady(catalog.snapshot())) return
    for await (const _ of catalog.changes(signal)) if (isReady(catalog.snapshot())) return
  }
  const names = waitUntil(({ version }) => version > 0)
  const ports = names.then(() => {
    const complete = waitUntil(({ incomplete }) => incomplete.length === 0)
    return isAgentRestart ? Promise.race([complete, pause(PORTS_TIMEOUT_MS, signal)]) : complete
  })
  return { names, ports }
}
