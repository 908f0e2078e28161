// What `up` finds out in each of its rounds. It changes nothing.

import { randomUUID } from 'node:crypto'
import { createHostClient } from '../../connect/api/host-client.ts'
import { isRefusal } from '../../connect/api/node-error.ts'
import type { UpPreview } from '../../connect/api/routes.ts'
import { type RememberedHost, requireCluster } from '../../connect/clusters/cluster-store.ts'
import { refuseOldHosts } from '../../connect/nodes/refuse-old-hosts.ts'
import type { ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { ProjectSettings } from '../../spec/service/project-settings.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { isJob, type ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { type ObservedHostNode, observeHostNode } from '../hosts/host-node.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { NO_CLUSTER } from '../images/cluster-images.ts'
import type { ImageStep } from '../images/image-recorder.ts'
import type { ObservedMounts } from '../mounts/judge-mounts.ts'
import { findPortConflict, type PortConflict } from '../ports/check-ports.ts'
import { readPreview } from '../project/read-preview.ts'
import { observeRoutes, type RouteFacts, toIngressRequest } from '../routes/resolve-ingress.ts'
import { canAsk } from '../streams/confirm.ts'
import { type ComposeState, observeCompose } from '../take-over/check-take-over.ts'
import { type OtherHosts, observeOtherHosts } from '../take-over/other-hosts.ts'
import { observeMissingVariables } from '../variables/missing-variables.ts'
import type { MissingVariable } from '../variables/variable-sources.ts'
import {
  listReplaced,
  type ReplicatedRequest,
  withReplication,
} from '../volumes/replicated/with-replication.ts'
import {
  type CutCallers,
  chooseConverter,
  findCallers,
  type LocalNetwork,
  readLocalNetworks,
} from './guards/networks.ts'
import type { UpVerdict } from './guards/verdict.ts'
import {
  observeStaleVolumes,
  observeVolumes,
  type StaleVolume,
  type VolumeFacts,
} from './guards/volumes.ts'
import { findOrphans } from './orphans.ts'
import { observeRenewal, type Renewal } from './renew-volumes.ts'
import type { ClusterRequest, UpRequest } from './request.ts'
import { parseScale } from './request.ts'
import { observeServices, type ProjectImages, type SpecSources, toStoredSpecs } from './specs.ts'

/** What the steps of the first two rounds provide. */
export type Preparation = {
  docker: Docker
  progress: Progress
  /** To `NO_CLUSTER` without a node, and a promise while the first one starts. */
  connection: ClusterConnection | Promise<ClusterConnection>
  images?: ProjectImages
  /** Those that a dry run has not pulled or built. */
  pendingImages: readonly ImageStep[]
  backupJob?: ServiceSpec
}

export type ObservedEngine = ReplicatedRequest & {
  node: ObservedHostNode
  /** For the folders that still have the files of a recipe. */
  copiedRecipes: readonly UpVerdict[]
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
  context: OperationContext,
): Promise<ObservedEngine> => {
  const { project } = request
  const docker = await context.docker()
  const containers = await docker.listContainers({ all: true })
  const node = await observeHostNode(docker, containers, context)
  const compose = await observeCompose(project, containers, context)
  const hasRecipe = Object.values(project.services).some(
    (each) => each.build && each['x-serfnode']?.members,
  )
  const copiedRecipes = hasRecipe
    ? (await import('../migrations/recipes/copied-recipes.ts')).warnOfCopiedRecipes(
        project,
        context.cwd,
      )
    : []
  return { ...request, containers, node, compose, copiedRecipes }
}

export const connectToCluster = async (
  docker: Docker,
  id: string,
  signal: AbortSignal,
): Promise<ClusterConnection> => {
  const host = createHostClient(docker, id, signal)
  const cluster = await awaitCluster(host)
  refuseOldHosts(cluster.hosts)
  return { host, cluster }
}

export const openPreparation = async (
  { node: { container, needsStart }, options }: ObservedEngine,
  { progress, context }: { progress: Progress; context: OperationContext },
): Promise<Preparation> => {
  const [docker, { signal }] = [await context.docker(), context]
  // A dry run does not recover an interrupted replacement, and asks the node as it is.
  const connection =
    container?.State.Running && (!needsStart || options.dryRun)
      ? await connectToCluster(docker, container.Id, signal)
      : {
          host: { ...createHostClient(docker, '', signal), services: async () => [] },
          cluster: NO_CLUSTER,
        }
  return { docker, progress, connection, pendingImages: [] }
}

const listOrphans = (engine: ObservedEngine, deployed: readonly ServiceView[]): string[] =>
  findOrphans(engine.project, deployed).filter((name) => !listReplaced(engine).includes(name))

export const observeCluster = async (
  written: ObservedEngine,
  prepared: Preparation,
  context: OperationContext,
): Promise<ObservedCluster> => {
  const [{ docker }, connection] = [prepared, await prepared.connection]
  let preview: Promise<UpPreview | undefined> | undefined
  const readStored = () => (preview ??= readPreview(connection, written.project.name))
  const engine = await withReplication(written, connection, readStored)
  const { project, narrowed, options } = engine
  const { env, engine: target } = context
  const request = { ...engine, cluster: connection.cluster }
  const logins = target.cluster && (await requireCluster(target.cluster.name, env)).hosts
  const isAsking = options.asksAboutOrphans && canAsk(context)
  return {
    ...request,
    logins,
    otherHosts: await observeOtherHosts(request, connection.host, context),
    volumes: await observeVolumes({ ...request, logins }, docker, readStored),
    networks: await readLocalNetworks(docker, narrowed),
    missingVariables: await observeMissingVariables(request, readStored),
    askableOrphans: isAsking
      ? listOrphans(engine, await readProjectServices(connection, project.name))
      : [],
  }
}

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
    /** Those, and the services that end before a volume changes its form. */
    ended: readonly string[]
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
  { docker, progress, images, pendingImages, backupJob, ...prepared }: Preparation,
  context: OperationContext,
): Promise<ObservedUp> => {
  const { project, options } = before
  const connection = await prepared.connection
  const { host, cluster } = connection
  const deps = { ...connection, docker, progress, context, isTakeOver: Boolean(before.compose) }
  const { drafts, mounts } = await observeServices(
    project,
    images!,
    options,
    chooseConverter(before),
    deps,
  )
  const hasJob = drafts.services.some(({ spec }) => isJob(spec))
  const needsServices =
    options.removeOrphans || options.deps === false || (options.rerunsJobs === false && hasJob)
  const deployed = needsServices ? await readProjectServices(connection, project.name) : []
  const removed = options.removeOrphans ? listOrphans(before, deployed) : before.agreedRemovals
  const specSources = { project, options, drafts, mounts, deployed, backupJob, nonce: randomUUID() }
  const specs = toStoredSpecs(specSources, mounts.plans)
  const { ingress, problems } = toIngressRequest(before, specs)
  const settings = { ...before.settings, ingress }
  const ended = [...removed, ...listReplaced(before)]
  const up = { ...before, cluster, specs, settings, removed, ended }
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
  return {
    ...up,
    specSources,
    pendingImages,
    mounts,
    staleVolumes: await observeStaleVolumes(specs, connection),
    routing,
    portConflict: await findPortConflict(up, routing.newPorts, host),
    renewal,
    cutCallers,
    ...previewed,
  }
}

type PreviewRequest = Pick<
  ObservedUp,
  'project' | 'options' | 'specs' | 'settings' | 'ended' | 'renewal'
>

const observePreview = async (
  { project, options, specs, settings, ended, renewal }: PreviewRequest,
  connection: ClusterConnection,
): Promise<Previewed> => {
  const { docker } = connection.host
  const request = {
    services: specs,
    ingress: settings.ingress,
    recreate: options.recreate,
    without: [...ended, ...renewal.removed],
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

export const readProjectServices = async (
  { host }: ClusterConnection,
  project: string,
): Promise<ServiceView[]> => (await host.services()).filter((view) => view.project === project)
