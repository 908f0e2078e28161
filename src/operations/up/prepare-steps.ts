// All that the observation of `up` changes, it changes through these. A dry run has its own.
import { createHostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import { refuseOldHosts, refuseOldNode } from '../../connect/nodes/refuse-old-hosts.ts'
import type { ContainerSummary, Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { matchesPlatform, parsePlatform } from '../../drivers/docker/platform.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { ensureHostNode, HOST_NODE } from '../hosts/host-node.ts'
import { describeOutdatedHosts } from '../hosts/host-versions.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import type { ImageSupplier } from '../images/project-images.ts'
import { findBuilders, imageName, orderBuilds, servicePlatform } from '../images/service-images.ts'
import { NO_CLUSTER } from './observe.ts'

export type UpMeans = {
  docker: Docker
  connect(containers: readonly ContainerSummary[]): Promise<ClusterConnection>
  supplier?: ImageSupplier
  /** The images that were not really pulled or built. */
  listPendingImages(): readonly ImageStep[]
}

export type ObserveDeps = UpMeans & { progress: Progress; context: OperationContext }

/** They start or upgrade the host's node if need be, and pull and build. */
export const createRealMeans = (
  docker: Docker,
  progress: Progress,
  context: OperationContext,
): UpMeans => ({
  docker,
  listPendingImages: () => [],
  connect: async (containers) => {
    const node = await ensureHostNode(docker, context, progress, [...containers])
    const host = createHostClient(docker, node.Id, context.signal)
    const cluster = await awaitCluster(host)
    refuseOldHosts(cluster.hosts)
    const outdated = describeOutdatedHosts(cluster.hosts, commandPrefix(context))
    if (outdated) {
      progress.done()
      warn(context.err, printable(outdated))
    }
    return { host, cluster }
  },
})

/** For a host without a node, where only the engine answers. */
export const connectToNoCluster = (docker: Docker, signal: AbortSignal): ClusterConnection => ({
  host: { ...createHostClient(docker, '', signal), services: async () => [] },
  cluster: NO_CLUSTER,
})

// `up --dry-run` observes like `up`, but starts no node, and only notes what it would pull and build.

export const createDryRunMeans = (
  project: LoadedProject,
  engine: Docker,
  context: OperationContext,
): UpMeans => ({ ...createImageRecorder(project, engine), connect: () => connect(engine, context) })

const connect = async (
  docker: Docker,
  { env, signal }: OperationContext,
): Promise<ClusterConnection> => {
  const node = await findHostNode(docker)
  refuseOldNode(node)
  if (node?.State.Running) {
    const host = createHostClient(docker, node.Id, signal)
    const cluster = await awaitCluster(host)
    refuseOldHosts(cluster.hosts)
    return { host, cluster }
  }
  if (node) {
    throw new CommandError('no-node', 'a dry run needs the node of this host, which is stopped', {
      hint: `start it on its machine: docker start ${node.Name.slice(1)}`,
    })
  }
  if (env['PEER'] || (await docker.listVolumes()).some(({ Name }) => Name === HOST_NODE)) {
    throw new CommandError(
      'no-node',
      'a dry run cannot see the cluster that this host would join',
      {
        hint: 'run it on a host of that cluster',
      },
    )
  }
  return connectToNoCluster(docker, signal)
}

// Takes the place of pulling and building in a dry run, so that the code of the real `up` decides.

export type ImageStep = {
  image: string
  /** `pull-or-build`: it is built if the pull fails. */
  action: 'pull' | 'build' | 'pull-or-build'
}

/** `docker` answers for an image that would have been fetched, with an empty one if it has none. */
export const createImageRecorder = (project: LoadedProject, engine: Docker) => {
  const steps = new Map<string, ImageStep & { platform: string | undefined }>()

  const supplier: ImageSupplier = {
    isPretended: true,
    pull: async (_docker, { ref: image, platform }) => {
      const mayBuild =
        findBuilders(project, image).length > 0 && !(await engine.inspectImage(image))
      steps.set(image, { image, platform, action: mayBuild ? 'pull-or-build' : 'pull' })
    },
    build: async (_project, names) => {
      const services = orderBuilds(project, names)
      for (const name of services) {
        const image = imageName(project, name)
        steps.set(image, { image, platform: servicePlatform(project, name), action: 'build' })
      }
      return services
    },
  }

  const inspectImage = async (ref: string): Promise<ImageInspect | undefined> => {
    const [existing, step] = [await engine.inspectImage(ref), steps.get(ref)]
    if (!step || (existing && (!step.platform || matchesPlatform(existing, step.platform))))
      return existing
    const arch =
      (step.platform && parsePlatform(step.platform).arch) || (await engine.version()).Arch
    return emptyImage(arch)
  }

  return {
    supplier,
    docker: { ...engine, inspectImage } satisfies Docker,
    listPendingImages: (): ImageStep[] =>
      [...steps.values()].map(({ image, action }) => ({ image, action })),
  }
}

export const PENDING_IMAGE_ID = `sha256:${'0'.repeat(64)}`

const emptyImage = (arch: string): ImageInspect => ({
  Id: PENDING_IMAGE_ID,
  RepoTags: [],
  RepoDigests: [],
  Created: new Date(0).toISOString(),
  Architecture: arch,
  Os: 'linux',
  Size: 0,
  RootFS: { Layers: [] },
  Config: { Env: [], Labels: {}, ExposedPorts: {}, Volumes: {}, Cmd: null, Entrypoint: null },
})
