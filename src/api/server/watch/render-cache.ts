import type { CatalogSnapshot } from '../../../cluster/catalog/snapshot.ts'

/**
 * The bytes of a snapshot, made once however many ask: a thousand members are 300 kB, and a hundred
 * watchers are answered at the same moment.
 */
export const cacheRendering = (render: (snapshot: CatalogSnapshot) => object) => {
  const kept = new WeakMap<CatalogSnapshot, { index: string; bytes: Buffer }>()
  return (snapshot: CatalogSnapshot, index: string): Buffer => {
    const before = kept.get(snapshot)
    if (before?.index === index) return before.bytes
    const bytes = Buffer.from(`${JSON.stringify({ index, ...render(snapshot) })}\n`)
    kept.set(snapshot, { index, bytes })
    return bytes
  }
}
