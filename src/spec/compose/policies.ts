// Converts the policies of a Compose file to the form that hosts store, and supplies their defaults.

import {
  ALERT_FORMATS,
  type AlertSettings,
  type Autoscale,
  clampReplicas,
  type Schedule,
} from '../service/policies.ts'
import { findScalingObstacle, isJob, type ServiceSpec } from '../service/service-spec.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import type { ComposeAutoscale, ComposeSchedule } from './policy-model.ts'
import { toMilliseconds } from './units.ts'

export const withPolicies = (service: ComposeService, spec: ServiceSpec): ServiceSpec => {
  const { schedule, autoscale } = service['x-serfnode'] ?? {}
  if (schedule) {
    const { placement } = spec
    // The volume that an image such as postgres declares must not tie the job to one host.
    const has_data = placement.volumes.length > 0 || placement.has_folder
    return { ...spec, schedule: toSchedule(schedule), placement: { ...placement, has_data } }
  }
  if (!autoscale) return spec
  const policy = toAutoscale(autoscale)
  return { ...spec, autoscale: policy, replicas: clampReplicas(spec.replicas, policy) }
}

const toSchedule = ({ cron, timezone, deadline = '1h', timeout }: ComposeSchedule): Schedule => ({
  cron,
  ...(timezone !== undefined && timezone !== 'UTC' && { timezone }),
  deadline: toMilliseconds(deadline),
  ...(timeout !== undefined && { timeout: toMilliseconds(timeout) }),
})

const toAutoscale = (settings: ComposeAutoscale): Autoscale => {
  const { min, max, cpu, connections = 1, scale_down_after = '5m' } = settings
  return {
    min,
    max,
    metric: cpu === undefined ? 'connections' : 'cpu',
    target: cpu ?? connections,
    scale_down_after: toMilliseconds(scale_down_after),
  }
}

/** Follows "because". It needs the spec, since an image may declare a volume. On too few hosts, a `replicated` volume is a plain one. */
export const findAutoscaleObstacle = (
  spec: ServiceSpec,
  replicated: readonly string[] = [],
): string | undefined => {
  const { placement, autoscale, host, networking } = spec
  if (placement.volumes.some((name) => !replicated.includes(name)) || placement.has_folder)
    return 'it has data in a volume or a writable folder'
  if (placement.has_data && placement.volumes.length === 0)
    return 'it has data in an anonymous volume; if that is only a cache, mount a tmpfs there'
  if (isJob(spec)) return 'it is a job'
  const fixedBy = findScalingObstacle(spec)
  if (fixedBy) return `it has ${fixedBy}`
  if (autoscale?.metric === 'connections') {
    const isShared =
      networking?.namespaces?.network || /^(host$|container:)/.test(host.NetworkMode ?? '')
    return isShared ? 'its network_mode gives it no connections of its own; use cpu' : undefined
  }
  const limit = (host.NanoCpus ?? 0) / 1e7
  return autoscale && limit > 0 && autoscale.target > 0.9 * limit
    ? `its limit of ${limit}% of a core keeps it from exceeding the target; lower cpu`
    : undefined
}

export const toAlertSettings = (project: ComposeProject): AlertSettings => {
  const alerts = project['x-serfnode']?.alerts ?? {}
  const { heartbeat = [], heartbeat_interval = '1m', resolve_after = '2m' } = alerts
  return {
    destinations: ALERT_FORMATS.flatMap((format) =>
      (alerts[format] ?? []).flatMap((url) => (url ? { format, url } : [])),
    ),
    heartbeats: heartbeat.filter(Boolean),
    heartbeat_interval: toMilliseconds(heartbeat_interval),
    resolve_after: toMilliseconds(resolve_after),
  }
}

/** The keys of `alerts` that have an empty URL. */
export const listEmptyReceivers = (project: ComposeProject): string[] =>
  [...ALERT_FORMATS, 'heartbeat' as const].filter((key) =>
    project['x-serfnode']?.alerts?.[key]?.includes(''),
  )
