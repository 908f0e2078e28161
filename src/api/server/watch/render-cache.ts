import type { CatalogSnapshot } from '../../../cluster/catalog/snapshot.ts'
import { toJsonLine } from '../route.ts'

/**
 * Serializes each snapshot once, however many clients ask: 1,000 members are 300 kB, and a hundred
 * watchers may be answered at the same moment.
 */
export const cacheRendering = <Body>(
  render: (snapshot: CatalogSnapshot, index: string) => Body,
) => {
  const cache = new WeakMap<CatalogSnapshot, { index: string; bytes: Buffer }>()
  return (snapshot: CatalogSnapshot, index: string): Buffer => {
    const cached = cache.get(snapshot)
    if (cached?.index === index) return cached.bytes
    const bytes = Buffer.from(toJsonLine(render(snapshot, index)))
    cache.set(snapshot, { index, bytes })
    return bytes
  }
}
