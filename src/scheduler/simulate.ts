import { placeReplicas } from './choose-host.ts'
import { withReplicaCount } from './desired-state.ts'
import { resolveHostId } from './host-spec.ts'
import type { ClusterView } from './view.ts'

/** A hypothetical change. Hosts are given by name or id. */
export type WhatIf = {
  dead?: readonly string[] | undefined
  drained?: string | undefined
  scale?: readonly [serviceKey: string, replicas: number] | undefined
}

/** The placement that a change would lead to. Throws SchedulerError if it is not possible. */
export const simulate = (view: ClusterView, { dead, drained, scale }: WhatIf): ClusterView => {
  if (!dead && !drained && !scale) return view
  const liveness = new Map(view.liveness)
  const hostSpecs = new Map(view.state.hostSpecs)
  const services = new Map(view.state.services)
  for (const name of dead ?? []) liveness.set(resolveHostId(view, name), 'fenced')
  if (drained) {
    const id = resolveHostId(view, drained)
    hostSpecs.set(id, { ...hostSpecs.get(id), isDrained: true })
  }
  if (scale) services.set(scale[0], withReplicaCount(...scale, view.state))
  const state = { ...view.state, hostSpecs, services }
  return { ...view, state, liveness, slots: placeReplicas(state, liveness) }
}
