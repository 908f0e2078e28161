// The response of `POST /v1/projects/{project}/preview`: what an `up` with the same specs would do.
// It makes the edits of the real one, and writes none. Field names are part of the HTTP API.

import { isDeepStrictEqual } from 'node:util'
import type { Table } from '../../cluster/store/table.ts'
import { isInProject, splitServiceKey, toServiceKey } from '../../lib/replica-key.ts'
import { diffSpecs } from '../../spec/service/diff-specs.ts'
import { listNamedVolumes } from '../../spec/service/members.ts'
import type { ProjectSpec, ServiceSpec } from '../../spec/service/service-spec.ts'
import { constraintCapability } from '../../spec/versions/capabilities.ts'
import { placeReplicas } from '../choose-host.ts'
import { withProtection } from '../custody/protection.ts'
import { planProject } from '../desired-state.ts'
import { listUnmetPlacements } from '../held-by-data.ts'
import { isOpenToAll, listCallers } from '../migrations/open-services.ts'
import { resolveSpec, type UpdateOptions } from '../recreate.ts'
import { isWithoutHost, type Slot } from '../slots.ts'
import { type ClusterState, type ServiceEdit, volumeKey } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { isLost } from '../volumes/lost-volumes.ts'
import { findRestoredVolumes } from '../volumes/volume-edits.ts'
import { isRelease, nextReleaseNumber } from './new-release.ts'

export type PreviewRequest = UpdateOptions & {
  /** The services that are removed first. */
  without?: readonly string[] | undefined
  /** The counts that `scale` sets afterwards. */
  replicas?: Readonly<Record<string, number>> | undefined
}

export type ServicePreview = {
  name: string
  /** `update` replaces the containers, and `configure` changes only how they are scheduled. */
  action: 'create' | 'update' | 'configure' | 'keep'
  /** The number of the release that it would get. */
  release?: number
  changes: readonly string[]
  /** The settings that differ from the request, and stay because of `recreate: false`. */
  skipped_changes?: readonly string[]
  replicas: { from: number; to: number }
  /** For a job: whether it gets a new run. */
  runs?: boolean
  /** Present if it is open to all so far: the projects that have its name in their settings. */
  callers?: readonly string[]
  /** Why a replica would get no host. */
  problem?: string
  steps?: Slot['steps']
  /** Why replicas would stay on a host that the Compose file rules out. */
  misplaced?: readonly string[]
}

export type ProjectPreview = {
  services: readonly ServicePreview[]
  /** The named volumes that no host has yet. */
  volumes: readonly string[]
  /** The keys of the new replicas with data that would go to other hosts, if there are any. */
  data_elsewhere?: readonly string[]
}

/** Also returns the state after that `up`. Throws what `applyProject` would. */
export const previewProject = (
  table: Pick<Table, 'now' | 'index'>,
  current: ClusterView,
  project: string,
  spec: ProjectSpec,
  { without = [], replicas = {}, ...options }: PreviewRequest,
): ProjectPreview & { state: ClusterState } => {
  const removals = without.flatMap((name): ServiceEdit[] => {
    const service = current.state.services.get(toServiceKey(project, name))
    return service ? [[toServiceKey(project, name), { ...service, deleting: true }]] : []
  })
  const before = withEdits(withAcceptedVolumes(current, project), removals)
  const edits = planProject(table, before, project, spec, options).map((edit) =>
    withCount(edit, replicas),
  )
  const after = withEdits(before, edits)
  const existing = new Set([
    ...[...current.state.hosts.values()].flatMap(({ data }) => data),
    // No empty volume takes the place of one that is gone.
    ...[...current.state.volumes.values()].filter(isLost).map(({ name }) => name),
  ])
  const mounted = edits.flatMap(([, { spec }]) => listNamedVolumes(spec))
  const elsewhere = after.slots.flatMap(({ key, service, target }) =>
    isInProject(key, project) &&
    service.spec.placement.has_data &&
    target &&
    target.host !== current.self
      ? key
      : [],
  )
  const { custody } = withProtection(before.state, project, Object.values(spec.services))
  return {
    state: { ...after.state, custody },
    ...(elsewhere.length > 0 && { data_elsewhere: elsewhere }),
    services: edits.map((edit) => {
      const preview = previewService(edit, before, after)
      const skipped = options.recreate === false ? listSkippedChanges(edit, spec, before) : []
      return skipped.length > 0 ? { ...preview, skipped_changes: skipped } : preview
    }),
    volumes: [...new Set(mounted)].filter((volume) => !existing.has(volume)),
  }
}

/** `up` takes restored volumes into use again. */
const withAcceptedVolumes = (view: ClusterView, project: string): ClusterView => {
  const volumes = new Map(view.state.volumes)
  for (const volume of findRestoredVolumes(view, project))
    volumes.set(volumeKey(volume.host, volume.name), { ...volume, state: 'used' })
  return { ...view, state: { ...view.state, volumes } }
}

const withEdits = (view: ClusterView, edits: readonly ServiceEdit[]): ClusterView => {
  const services = new Map(view.state.services)
  for (const [key, service] of edits) services.set(key, { versionVector: {}, ...service })
  const state = { ...view.state, services }
  return { ...view, state, slots: placeReplicas(state, view.liveness) }
}

const withCount = (edit: ServiceEdit, counts: Readonly<Record<string, number>>): ServiceEdit => {
  const [serviceKey, service] = edit
  const replicas = new Map(Object.entries(counts)).get(splitServiceKey(serviceKey)[1])
  return replicas === undefined
    ? edit
    : [serviceKey, { ...service, spec: { ...service.spec, replicas } }]
}

const previewService = (
  edit: ServiceEdit,
  before: ClusterView,
  after: ClusterView,
): ServicePreview => {
  const [serviceKey, { spec, run }] = edit
  const record = before.state.services.get(serviceKey)
  const deployed = record?.deleting ? undefined : record
  const slotsIn = ({ slots }: ClusterView) => slots.filter((slot) => slot.serviceKey === serviceKey)
  const isNew = isRelease(edit, before.state)
  const scheduling = deployed
    ? [
        ...diffScheduling(deployed.spec, spec),
        ...(isNew ? [] : listRenewedCopies(deployed.spec, spec)),
      ]
    : []
  const { blocked: problem, steps } = slotsIn(after).find(isWithoutHost) ?? {}
  const misplaced = listUnmetPlacements(slotsIn(after), after.state)
  return {
    name: splitServiceKey(serviceKey)[1],
    action: !deployed ? 'create' : isNew ? 'update' : scheduling.length > 0 ? 'configure' : 'keep',
    ...(isNew && { release: nextReleaseNumber(before.state, serviceKey) }),
    changes: [...(deployed && isNew ? diffSpecs(spec, deployed.spec) : []), ...scheduling],
    replicas: spec.schedule
      ? { from: deployed?.spec.replicas ?? 0, to: spec.replicas }
      : { from: slotsIn(before).length, to: slotsIn(after).length },
    ...(run && !spec.schedule && { runs: run.id !== deployed?.run?.id && !spec.no_start }),
    ...(deployed &&
      isOpenToAll(deployed.spec) && {
        callers: listCallers(serviceKey, deployed.spec, before.state),
      }),
    ...(problem !== undefined && { problem }),
    ...(steps && { steps }),
    ...(misplaced.length > 0 && { misplaced }),
  }
}

const listSkippedChanges = (
  [serviceKey, { spec: kept }]: ServiceEdit,
  { services }: ProjectSpec,
  { state }: ClusterView,
): string[] => {
  const requested = services[splitServiceKey(serviceKey)[1]]
  const wanted = requested && resolveSpec(requested, state.services.get(serviceKey), {})
  return wanted && wanted.version !== kept.version ? diffSpecs(wanted, kept) : []
}

export const listRenewedCopies = (current: ServiceSpec, { paths = [] }: ServiceSpec): string[] =>
  paths.flatMap(({ path, copy }) =>
    copy && !current.paths?.some((other) => other.path === path && other.copy === copy)
      ? `the copy of ${path}`
      : [],
  )

export const diffScheduling = (first: ServiceSpec, second: ServiceSpec): string[] => {
  const [a, b] = [schedulingSettings(first), schedulingSettings(second)]
  return Object.keys(a).filter((name) => !isDeepStrictEqual(a[name], b[name]))
}

/** What the file sets, and what is no part of a container. */
const schedulingSettings = (spec: ServiceSpec): Record<string, unknown> => {
  const { is_global, is_once, constraints, most_per_host, memory, cpus } = spec.placement
  return {
    depends_on: spec.needs,
    restart: [spec.restart, spec.restart_unhealthy],
    'deploy.mode': is_global,
    'deploy.placement': [constraints.filter((each) => !constraintCapability(each)), most_per_host],
    'deploy.resources': [memory, cpus],
    on_cut: is_once,
    reachable_from: spec.reachable_from ?? [],
    schedule: spec.schedule,
    autoscale: spec.autoscale,
    standby: spec.standby,
    members: spec.members?.needs,
    primary: spec.primary,
  }
}
