// Whether services could run with their data on another host. Pure.

import type { Advice } from '../../lib/steps.ts'
import { shellQuote } from '../../lib/strings.ts'
import { listSpecs } from '../../scheduler/custody/data-unit.ts'
import { describeAbsence } from '../../scheduler/departed-hosts.ts'
import { checkConstraints, isDrained } from '../../scheduler/filters.ts'
import { checkUnitCapacity } from '../../scheduler/groups/place-group.ts'
import { isDegraded, isLowOnDisk } from '../../scheduler/health/host-health.ts'
import { computeLoads } from '../../scheduler/scoring.ts'
import { type ClusterState, hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { type Folder, listBinds, toConvertStep } from '../../spec/service/folder-conversion.ts'
import { hostBoundResources, type ServiceSpec } from '../../spec/service/service-spec.ts'

/** Why no volume can be handed over, or these services cannot leave their host, with the next step. */
export const checkMovable = (
  state: ClusterState,
  services: readonly string[],
): Advice | undefined => {
  for (const [index, spec] of listSpecs(state, services).entries()) {
    const { placement } = spec
    if (placement.is_global)
      return { text: `${services[index]} has mode: global, and so a volume on each host` }
    if (placement.has_folder)
      return {
        text: `${services[index]} writes to a mounted folder, and only volumes can move`,
        steps: [toConvertStep('turn it into one', findWritableFolder(spec))],
      }
  }
  return undefined
}

const findWritableFolder = (spec: ServiceSpec): Folder =>
  listBinds(spec).find(
    ({ source, isWritable }) => isWritable && hostBoundResources(spec).includes(`path ${source}`),
  ) ?? { source: 'PATH' }

const checkArch = (state: ClusterState, from: string, to: string): string | undefined => {
  const [before, after] = [from, to].map((id) => state.hosts.get(id)?.arch)
  return before && after && before !== after
    ? `is an ${after} machine, and may misread database files from ${before}; restore a dump there instead`
    : undefined
}

/** A drained host keeps the copy that it has, because a drain is usually brief. */
export const mayKeepCopy = (
  state: ClusterState,
  services: readonly string[],
  from: string,
  to: string,
): boolean =>
  !(isDrained(state, to) ? checkArch(state, from, to) : checkFit(state, services, from, to))

/** Follows the name of `to`. */
const checkFit = (
  state: ClusterState,
  services: readonly string[],
  from: string,
  to: string,
): string | undefined => {
  const mismatch = checkArch(state, from, to)
  if (mismatch) return mismatch
  for (const serviceKey of services) {
    const service = state.services.get(serviceKey)
    const reason = service && checkConstraints(service, to, state)
    if (reason) return services.length > 1 ? `${reason} (for ${serviceKey})` : reason
  }
  return undefined
}

/** Like `checkFit`, and also whether `to` can take them now. */
export const checkTarget = (
  view: ClusterView,
  services: readonly string[],
  from: string,
  to: string,
): string | undefined => {
  const { state, liveness, slots } = view
  const host = state.hosts.get(to)
  if (!host || liveness.get(to) !== 'up') return describeAbsence(state, to)
  if (isDegraded(state, to)) return 'is degraded'
  const movable = slots.filter(
    ({ serviceKey, owner }) => services.includes(serviceKey) && (owner?.host ?? from) === from,
  )
  const [slot] = movable
  const unit = slot && { slot, members: movable, movable, currentHosts: [] }
  return (
    checkFit(state, services, from, to) ??
    (unit && checkUnitCapacity(unit, to, host, computeLoads(slots)))
  )
}

/** The best of the candidates for data from this host, or why none will do. `checkMore` follows a name. */
export const chooseTarget = (
  view: ClusterView,
  services: readonly string[],
  candidates: readonly string[],
  checkMore?: (id: string) => string | undefined,
): { to: string; error?: undefined } | { to?: undefined; error: string } => {
  const { self, state } = view
  const others = candidates.filter((id) => id !== self)
  const check = (id: string): string | undefined =>
    checkTarget(view, services, self, id) ?? checkMore?.(id)
  const loads = computeLoads(view.slots)
  const [to] = others
    .filter((id) => !check(id))
    .sort(
      (a, b) =>
        Number(isLowOnDisk(state, a)) - Number(isLowOnDisk(state, b)) ||
        loads.get(a).replicas - loads.get(b).replicas,
    )
  if (to !== undefined) return { to }
  return {
    error:
      others.map((id) => `${hostName(state, id)} ${check(id)}`).join(', ') ||
      'there is no other host',
  }
}

export const describeDrain = (name: string): Advice => ({
  text: `${name} is drained`,
  steps: [{ text: 'to end that', command: `serfnode host undrain ${shellQuote(name)}` }],
})
