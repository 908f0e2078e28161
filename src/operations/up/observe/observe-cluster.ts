// What `up` finds out before it gets any image.
import { type RememberedHost, requireCluster } from '../../../connect/clusters/cluster-store.ts'
import type { ContainerSummary } from '../../../drivers/docker/client.ts'
import { type ClusterConnection, mayBeInCluster } from '../../images/cluster-images.ts'
import { canAsk } from '../../streams/confirm.ts'
import { type ComposeState, observeCompose } from '../../take-over/check-take-over.ts'
import { type OtherHosts, observeOtherHosts } from '../../take-over/other-hosts.ts'
import { observeVolumes, type VolumeFacts } from '../guards/check-volumes.ts'
import { type LocalNetwork, readLocalNetworks } from '../guards/choose-networks.ts'
import { findOrphans } from '../orphans.ts'
import { observeMissingVariables } from '../variables/missing-variables.ts'
import type { MissingVariable } from '../variables/variable-sources.ts'
import { connectToNoCluster, type ObserveDeps } from './means.ts'
import { readPreview, readProjectServices, type UpPreview } from './read-preview.ts'
import type { ClusterRequest, UpRequest } from './request.ts'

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
