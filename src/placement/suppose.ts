import { hostCalled } from './orders.ts'
import { place } from './place.ts'
import type { View } from './view.ts'
import { scaled } from './wishes.ts'

/** Hosts by name or id; `scale` has `PROJECT/SERVICE` and a number of replicas. */
export type Supposed = {
  dead?: readonly string[] | undefined
  drained?: string | undefined
  scale?: readonly [string, number] | undefined
}

/** The cluster as it would be. Throws WishError for what could not be done. */
export const suppose = (view: View, { dead, drained, scale }: Supposed): View => {
  if (!dead && !drained && !scale) return view
  const presence = new Map(view.presence)
  const [orders, services] = [new Map(view.work.orders), new Map(view.work.services)]
  for (const name of dead ?? []) presence.set(hostCalled(view, name), 'fenced')
  if (drained) {
    const id = hostCalled(view, drained)
    orders.set(id, { ...orders.get(id), isDrained: true })
  }
  if (scale) services.set(scale[0], scaled(...scale, view.work))
  const work = { ...view.work, orders, services }
  return { ...view, work, presence, slots: place(work, presence) }
}
