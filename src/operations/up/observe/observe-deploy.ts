// Gets the images, makes the specs, and finds out what deploying them would meet and change.

import { randomUUID } from 'node:crypto'
import type { HostClient } from '../../../connect/api/host-client.ts'
import { isRefusal } from '../../../connect/api/node-error.ts'
import type { ProjectSettings } from '../../../spec/service/project-settings.ts'
import { isJob } from '../../../spec/service/service-spec.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import type { ObservedMounts } from '../../mounts/judge-mounts.ts'
import type { Specs } from '../adjust-specs.ts'
import { chooseConverter } from '../guards/choose-networks.ts'
import { type CutCallers, findCallers } from '../guards/cut-callers.ts'
import { observeRenewal, type Renewal } from '../guards/renew-volumes.ts'
import { observeStaleVolumes, type StaleVolume } from '../guards/stale-volumes.ts'
import { parseScale } from '../options.ts'
import { findOrphans } from '../orphans.ts'
import { type SpecSources, toStoredSpecs } from '../plan/stored-specs.ts'
import { findPortConflict, type PortConflict } from '../ports/check-ports.ts'
import { observeRoutes, type RouteFacts, toIngressRequest } from '../routes/resolve-ingress.ts'
import { observeServices } from '../service-specs.ts'
import type { ImageStep } from './image-recorder.ts'
import type { ObserveDeps } from './means.ts'
import type { ObservedCluster } from './observe-cluster.ts'
import { NO_CLUSTER, readPreview, readProjectServices, type UpPreview } from './read-preview.ts'

type AgreedCluster = ObservedCluster & { agreedRemovals: readonly string[] }

export type ObservedUp = Omit<AgreedCluster, 'settings'> &
  Previewed & {
    specSources: SpecSources
    specs: Specs
    settings: Partial<ProjectSettings>
    pendingImages: readonly ImageStep[]
    mounts: ObservedMounts
    staleVolumes: readonly StaleVolume[]
    routing: RouteFacts
    cutCallers: CutCallers
    portConflict: PortConflict | undefined
    renewal: Renewal
    /** The orphans that `up` removes. */
    removed: readonly string[]
  }

type Previewed = {
  /** Undefined if there is no node that can tell, or if it refuses. */
  preview: UpPreview | undefined
  previewRefusal?: Error
  /** The project's services as they are. */
  deployed: readonly ServiceView[]
  /** The names of this engine's networks and volumes, as far as the list of changes needs them. */
  local: { networks: readonly string[]; volumes: readonly string[] }
}

export const observeDeploy = async (
  before: AgreedCluster,
  existing: ClusterConnection | undefined,
  deps: ObserveDeps,
): Promise<{ observed: ObservedUp; host: HostClient }> => {
  const { project, selected, options, containers } = before
  const node = existing ?? deps.connect(containers)
  const serviceDeps = { ...deps, connection: existing, node, isTakeOver: Boolean(before.compose) }
  const [connection, { drafts, mounts }] = await Promise.all([
    node,
    observeServices(project, selected, options, chooseConverter(before), serviceDeps),
  ])
  const { host, cluster } = connection
  const hasJob = drafts.services.some(({ spec }) => isJob(spec))
  const needsServices =
    options.removeOrphans || options.deps === false || (options.rerunsJobs === false && hasJob)
  const deployed = needsServices ? await readProjectServices(connection, project.name) : []
  const removed = options.removeOrphans ? findOrphans(project, deployed) : before.agreedRemovals
  const backupJob =
    before.backup &&
    (await (
      await import('../../backup/backup-job.ts')
    ).observeBackupJob(project, before.backup, connection, deps))
  const specSources = { project, options, drafts, mounts, deployed, backupJob, nonce: randomUUID() }
  const specs = toStoredSpecs(specSources, mounts.plans)
  const { ingress, problems } = toIngressRequest(before, specs)
  const settings = { ...before.settings, ingress }
  const up = { ...before, cluster, specs, settings, removed }
  const routing = await observeRoutes(up, problems, host)
  const renewal = await observeRenewal(up, host)
  const previewed = await observePreview({ ...up, renewal }, connection)
  const open = (previewed.preview?.services ?? []).filter(
    ({ name, callers }) => callers && !findCallers(project, name),
  )
  const cutCallers =
    open.length > 0
      ? await (await import('../../migrations/open-services.ts')).observeCallers(
          project.name,
          open,
          connection,
        )
      : new Map()
  const observed = {
    ...up,
    specSources,
    pendingImages: deps.listPendingImages(),
    mounts,
    staleVolumes: await observeStaleVolumes(specs, connection),
    routing,
    portConflict: await findPortConflict(up, routing.newPorts, host),
    renewal,
    cutCallers,
    ...previewed,
  }
  return { observed, host }
}

type PreviewRequest = Pick<
  ObservedUp,
  'project' | 'options' | 'specs' | 'settings' | 'removed' | 'renewal'
>

const observePreview = async (
  { project, options, specs, settings, removed, renewal }: PreviewRequest,
  connection: ClusterConnection,
): Promise<Previewed> => {
  const { docker } = connection.host
  const request = {
    services: specs,
    ingress: settings.ingress,
    recreate: options.recreate,
    without: [...removed, ...renewal.removed],
    replicas: Object.fromEntries((options.scale ?? []).map(parseScale)),
  }
  const storesNothing = options.oneOff !== undefined && options.services.length === 0
  let preview: UpPreview | undefined
  try {
    if (!storesNothing) preview = await readPreview(connection, project.name, request)
  } catch (error) {
    if (!isRefusal(error)) throw error
    const local = { networks: [], volumes: [] }
    return { preview, previewRefusal: error as Error, deployed: [], local }
  }
  const isFirst = connection.cluster === NO_CLUSTER
  const mayCreate = isFirst || preview?.services.some(({ action }) => action !== 'keep')
  return {
    preview,
    deployed: preview?.deployed?.services ?? (await readProjectServices(connection, project.name)),
    local: {
      networks: mayCreate ? (await docker.listNetworks()).map(({ Name }) => Name) : [],
      volumes: isFirst ? (await docker.listVolumes()).map(({ Name }) => Name) : [],
    },
  }
}
