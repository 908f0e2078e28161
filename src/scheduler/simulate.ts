import { placeReplicas } from './choose-host.ts'
import { withReplicaCount } from './desired-state.ts'
import { resolveHostId } from './host-spec.ts'
import type { ClusterView } from './view.ts'

/** Hosts by name or id; `scale` has `PROJECT/SERVICE` and a number of replicas. */
export type WhatIf = {
  dead?: readonly string[] | undefined
  drained?: string | undefined
  scale?: readonly [string, number] | undefined
}

/** The cluster as it would be. Throws WishError for what could not be done. */
export const simulate = (view: ClusterView, { dead, drained, scale }: WhatIf): ClusterView => {
  if (!dead && !drained && !scale) return view
  const presence = new Map(view.presence)
  const [orders, services] = [new Map(view.work.orders), new Map(view.work.services)]
  for (const name of dead ?? []) presence.set(resolveHostId(view, name), 'fenced')
  if (drained) {
    const id = resolveHostId(view, drained)
    orders.set(id, { ...orders.get(id), isDrained: true })
  }
  if (scale) services.set(scale[0], withReplicaCount(...scale, view.work))
  const work = { ...view.work, orders, services }
  return { ...view, work, presence, slots: placeReplicas(work, presence) }
}
