import type { ReplicaSnapshot } from '../../../cluster/catalog/replicas/replica-catalog.ts'
import type { CatalogSnapshot } from '../../../cluster/catalog/snapshot.ts'
import { toJsonLine } from '../route.ts'

type Snapshots = { catalog: CatalogSnapshot; replicas: ReplicaSnapshot }

/**
 * Serializes each snapshot once, however many clients ask: 1,000 members are 300 kB, and a hundred
 * watchers may be answered at the same moment.
 */
export const cacheRendering = <Body, Topic extends keyof Snapshots = 'catalog'>(
  render: (snapshot: Snapshots[Topic], index: string) => Body,
) => {
  const cache = new WeakMap<Snapshots[Topic], { index: string; bytes: Buffer }>()
  return (snapshot: Snapshots[Topic], index: string): Buffer => {
    const cached = cache.get(snapshot)
    if (cached?.index === index) return cached.bytes
    const bytes = Buffer.from(toJsonLine(render(snapshot, index)))
    cache.set(snapshot, { index, bytes })
    return bytes
  }
}
