// What the scheduler must know of a replicated volume beyond its two services.

import { splitServiceKey } from '../../lib/replica-key.ts'
import type { Advice } from '../../lib/steps.ts'
import { mountedVolume, parseReplicaCopy } from '../../spec/service/replicated-volumes.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { isFinalState } from '../../spec/task/status.ts'
import { currentReport, isUpToDate, type Slot } from '../slots.ts'
import type { ClusterState } from '../state.ts'
import { type ClusterView, isWorking } from '../view.ts'

/** Why an earlier release cannot run: it would see another form of a volume than the one with the data. */
export const checkVolumeForms = (
  serviceKey: string,
  spec: ServiceSpec,
  { volumes, services }: ClusterState,
): Advice | undefined => {
  const [project] = splitServiceKey(serviceKey)
  const { placement, replicated = [] } = spec
  const isRemount = services.get(serviceKey)?.spec.placement.is_global !== placement.is_global
  const copied = [...volumes.values()].map(({ name }) => parseReplicaCopy(name)?.volume)
  const changed =
    (isRemount ? mountedVolume(spec) : undefined) ??
    placement.volumes.find((name) => copied.includes(name)) ??
    replicated.find(({ service, is_shared }) => {
      const mount = services.get(`${project}/${service}`)
      return !mount || mount.deleting || mount.spec.placement.is_global !== is_shared
    })?.volume
  if (changed === undefined) return undefined
  return {
    text: `that release of ${serviceKey} is from before ${changed} changed the way in which it is replicated`,
    steps: [{ text: 'name its image in the file instead, and run', command: 'serfnode up' }],
  }
}

/** A new mount restarts its users. The next host waits for them, unless they fail. */
export const areUsersRestarting = (mounts: readonly Slot[], view: ClusterView): boolean => {
  const volume = mounts[0] && mountedVolume(mounts[0].service.spec)
  if (volume === undefined) return false
  const updated = mounts.flatMap((slot) => (isUpToDate(slot) && slot.owner?.host) || [])
  return view.slots.some((slot) => {
    const { owner, service, run } = slot
    if (run || !owner || !updated.includes(owner.host) || !isWorking(view, owner.host)) return false
    if (!service.spec.replicated?.some((each) => each.volume === volume)) return false
    const { isReady, trouble, status } = currentReport(slot) ?? { isReady: true }
    const isFailing = trouble || status?.crash_loop || status?.health?.status === 'unhealthy'
    return !isReady && !isFailing && !isFinalState(status?.state)
  })
}
