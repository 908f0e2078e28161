// What `up` finds out before it gets any image.

import { randomUUID } from 'node:crypto'
import type { HostClient } from '../../connect/api/host-client.ts'
import { isRefusal } from '../../connect/api/node-error.ts'
import type { PostRoutes } from '../../connect/api/routes.ts'
import { type RememberedHost, requireCluster } from '../../connect/clusters/cluster-store.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import type { ProjectSettings } from '../../spec/service/project-settings.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { type ClusterConnection, mayBeInCluster } from '../images/cluster-images.ts'
import type { ObservedMounts } from '../mounts/judge-mounts.ts'
import { findPortConflict, type PortConflict } from '../ports/check-ports.ts'
import { observeRoutes, type RouteFacts, toIngressRequest } from '../routes/resolve-ingress.ts'
import { canAsk } from '../streams/confirm.ts'
import { type ComposeState, observeCompose } from '../take-over/check-take-over.ts'
import { type OtherHosts, observeOtherHosts } from '../take-over/other-hosts.ts'
import { observeMissingVariables } from '../variables/missing-variables.ts'
import type { MissingVariable } from '../variables/variable-sources.ts'
import {
  type CutCallers,
  chooseConverter,
  findCallers,
  type LocalNetwork,
  readLocalNetworks,
} from './guards/networks.ts'
import {
  observeStaleVolumes,
  observeVolumes,
  type StaleVolume,
  type VolumeFacts,
} from './guards/volumes.ts'
import { findOrphans } from './orphans.ts'
import type { ImageStep } from './prepare-steps.ts'
import { connectToNoCluster, type ObserveDeps } from './prepare-steps.ts'
import { observeRenewal, type Renewal } from './renew-volumes.ts'
import type { ClusterRequest, UpRequest } from './request.ts'
import { parseScale } from './request.ts'
import type { Specs } from './specs.ts'
import { observeServices, type SpecSources, toStoredSpecs } from './specs.ts'

export type ObservedEngine = UpRequest & {
  containers: readonly ContainerSummary[]
  /** Undefined unless Docker Compose has the project on this engine. */
  compose: ComposeState | undefined
}

export type ObservedCluster = ObservedEngine &
  ClusterRequest & {
    /** Undefined unless the command goes to a remembered cluster. */
    logins: readonly RememberedHost[] | undefined
    otherHosts: OtherHosts | undefined
    volumes: VolumeFacts
    networks: readonly LocalNetwork[]
    missingVariables: readonly MissingVariable[]
    /** The services that are no longer in the file, if the user can be asked about them. */
    askableOrphans: readonly string[]
  }

export const observeEngine = async (
  request: UpRequest,
  { docker, context }: ObserveDeps,
): Promise<ObservedEngine> => {
  const containers = await docker.listContainers({ all: true })
  const compose = await observeCompose(request.project, containers, context)
  return { ...request, containers, compose }
}

/** `connection` is undefined if there is no cluster. The first node then starts while `up` gets the images. */
export const observeCluster = async (
  engine: ObservedEngine,
  { docker, connect, context }: ObserveDeps,
): Promise<{ observed: ObservedCluster; connection: ClusterConnection | undefined }> => {
  const { project, narrowed, options, containers } = engine
  const { env, signal, engine: target } = context
  const isInCluster = await mayBeInCluster(docker, containers, env)
  const connection = isInCluster ? await connect(containers) : connectToNoCluster(docker, signal)
  const request = { ...engine, cluster: connection.cluster }
  let preview: Promise<UpPreview | undefined> | undefined
  const readStored = () => (preview ??= readPreview(connection, project.name))
  const logins = target.cluster && (await requireCluster(target.cluster.name, env)).hosts
  const isAsking = options.asksAboutOrphans && canAsk(context)
  const observed = {
    ...request,
    logins,
    otherHosts: await observeOtherHosts(request, connection.host, context),
    volumes: await observeVolumes({ ...request, logins }, docker, readStored),
    networks: await readLocalNetworks(docker, narrowed),
    missingVariables: await observeMissingVariables(request, readStored),
    askableOrphans: isAsking
      ? findOrphans(project, await readProjectServices(connection, project.name))
      : [],
  }
  return { observed, connection: isInCluster ? connection : undefined }
}

// Gets the images, makes the specs, and finds out what deploying them would meet and change.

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
      await import('../backup/backup-job.ts')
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
      ? await (await import('../migrations/open-services.ts')).observeCallers(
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

export type UpPreview = PostRoutes[`/v1/projects/${string}/preview`]

/** Stands for the cluster of a host that has no node yet. */
export const NO_CLUSTER: PlacementView = { self: '', hosts: [], replicas: [], notices: [] }

/** What the node would do with this request. Undefined if there is no node that can tell. */
export const readPreview = async (
  { host, cluster }: ClusterConnection,
  project: string,
  request: object = { services: {} },
): Promise<UpPreview | undefined> =>
  cluster === NO_CLUSTER ? undefined : host.post(`/v1/projects/${project}/preview`, request)

export const readProjectServices = async (
  { host }: ClusterConnection,
  project: string,
): Promise<ServiceView[]> => (await host.services()).filter((view) => view.project === project)
