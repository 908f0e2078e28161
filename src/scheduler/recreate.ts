// Whether `up` replaces a service's containers. It does when the version changes, and this decides
// which spec, and so which version, is stored.

import { isDeepStrictEqual } from 'node:util'
import { stableHash } from '../lib/hash.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'
import { isJob } from '../spec/service/service-spec.ts'
import { isNeverRetried } from '../spec/task/status.ts'
import { withCapabilityConstraints } from '../spec/versions/capabilities.ts'
import { withChangedCopies } from './mounted-paths.ts'
import type { Slot } from './slots.ts'
import type { ServiceRecord } from './state.ts'
import type { ClusterView } from './view.ts'

export type UpdateOptions = {
  /** False: existing containers stay, even if their configuration has changed. */
  recreate?: boolean | undefined
  /** False: a version that fails stays, so that its containers can be examined. */
  rollback?: boolean | undefined
}

/** The spec to store for a service that `up` has requested. */
export const resolveUpdate = (
  serviceKey: string,
  requested: ServiceSpec,
  { state, slots }: ClusterView,
  options: UpdateOptions,
): ServiceSpec => {
  const current = state.services.get(serviceKey)
  const own = slots.filter((slot) => slot.serviceKey === serviceKey)
  const resolved = resolveSpec(requested, current, options)
  const spec =
    resolved.restart.kills_only && own.some(isSupervisedWorker)
      ? { ...resolved, restart: { policy: 'on-failure' as const } }
      : resolved
  const hostIds = own.flatMap(({ claimants }) => claimants.map(({ host }) => host))
  return withChangedCopies(spec, [current?.spec, current?.rollbackTarget], hostIds)
}

/** It is restarted so far, and keeps running. So it is no script, whatever its file leaves open. */
const isSupervisedWorker = ({ service: { spec }, owner }: Slot): boolean => {
  const { state, crash_loop } = owner?.claim.report?.status ?? {}
  return !isNeverRetried(spec.restart) && !isJob(spec) && state === 'running' && !crash_loop
}

export const resolveSpec = (
  requested: ServiceSpec,
  current: ServiceRecord | undefined,
  { recreate = true }: UpdateOptions,
): ServiceSpec => {
  if (!current || current.deleting) return requested
  const { spec } = current
  if (!recreate && spec.replicas > 0)
    return withCapabilityConstraints(keepContainers(spec, requested), 'short-failover')
  // `restart` has given the containers other files than those from which the version was derived.
  const isSameConfig = [spec.version, spec.config_hash].includes(requested.version)
  if (isSameConfig && !isDeepStrictEqual(spec.files, requested.files)) {
    const version = stableHash([spec.version, spec.files])
    return { ...requested, version, config_hash: requested.version }
  }
  // A forced recreation gave the same configuration a version of its own.
  const isUnchanged = spec.config_hash === requested.version
  return isUnchanged
    ? { ...requested, version: spec.version, config_hash: requested.version }
    : requested
}

/** Takes over only what is no part of a container. */
const keepContainers = (
  { no_start: _, autoscale: __, standby: ___, replace_timeout: ____, ...stored }: ServiceSpec,
  {
    replicas,
    needs,
    restart,
    no_start,
    autoscale,
    schedule,
    standby,
    replace_timeout,
    reachable_from,
  }: ServiceSpec,
): ServiceSpec => ({
  ...stored,
  replicas,
  needs,
  restart,
  ...(replace_timeout !== undefined && { replace_timeout }),
  ...(reachable_from && { reachable_from }),
  ...(no_start && { no_start }),
  ...(autoscale && !stored.placement.has_data && { autoscale }),
  ...(standby && { standby }),
  ...(schedule && stored.schedule && { schedule }),
})
