// `up --dry-run`: runs the checks and conversions of `up`, and asks the node what it would do.

import { createHostClient } from '../../connect/api/host-client.ts'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { HOST_NODE } from '../hosts/host-node.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { hookImages, mainImage, mountedImages } from '../images/service-images.ts'
import { requireHistory } from '../releases/read-releases.ts'
import type { Specs } from '../up/adjust-specs.ts'
import { parseScale, type UpOptions } from '../up/options.ts'
import { findOrphans, ignoresOrphans } from '../up/orphans.ts'
import { findRenewedServices } from '../up/renew-volumes.ts'
import { resolveUp } from '../up/resolve-up.ts'
import { selectUpServices } from '../up/up-project.ts'
import { createImageRecorder, type ImageStep } from './image-recorder.ts'
import { previewFirstUp, type ServicePlan, toServicePlans } from './service-plans.ts'

/** What `up --dry-run --json` prints. */
export type UpPlan = {
  project: string
  /** This host has no node yet, so the node's own checks are missing. */
  starts_node: boolean
  images: readonly ImageStep[]
  /** Only in a take-over: the containers of Docker Compose that go, and their volumes, which stay. */
  take_over?: readonly { container: string; volumes: readonly string[] }[]
  /** Those that would be created. */
  networks: readonly string[]
  volumes: readonly string[]
  services: readonly ServicePlan[]
  /** The services that are no longer in the file. */
  orphans: readonly { name: string; is_removed: boolean }[]
}

const NO_CLUSTER: PlacementView = { self: '', hosts: [], replicas: [], notices: [] }

/** Throws what `up` would throw before it changes anything. */
export const planUp = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
): Promise<UpPlan> => {
  const engine = await context.docker()
  const recorder = createImageRecorder(project, engine)
  const { host, cluster, specs, renewable, takenOver } = await resolveUp(
    project,
    selectUpServices(project, options),
    options,
    context,
    {
      docker: async () => recorder.docker,
      supplier: recorder.supplier,
      connect: () => connect(engine, context),
      progress: createProgress(context.err),
    },
  )
  const hasNode = cluster !== NO_CLUSTER
  const deployed = (await host.services()).filter((view) => view.project === project.name)
  const orphans = ignoresOrphans(project, options) ? [] : findOrphans(project, deployed)
  const isRemoving = options.removeOrphans === true
  const renewed =
    hasNode && options.renewAnonVolumes
      ? await findRenewedServices(project.name, renewable, host)
      : []
  const preview = hasNode
    ? await host.post(`/v1/projects/${project.name}/preview`, {
        services: specs,
        recreate: options.recreate,
        without: [...(isRemoving ? orphans : []), ...renewed],
        replicas: Object.fromEntries((options.scale ?? []).map(parseScale)),
      })
    : { services: previewFirstUp(specs), volumes: await findNewVolumes(specs, engine) }
  const images = recorder.steps()
  const awaitingImage = options.recreate === false ? [] : findUsers(project, specs, images)
  const services = toServicePlans(preview.services, { specs, deployed, awaitingImage, renewed })
  return {
    project: project.name,
    starts_node: !hasNode,
    images,
    ...(takenOver && { take_over: takenOver.map(describeTakenOver) }),
    networks: await findNewNetworks(services, specs, cluster, engine),
    volumes: preview.volumes,
    services,
    orphans: orphans.map((name) => ({ name, is_removed: isRemoving })),
  }
}

const describeTakenOver = (container: ContainerSummary) => ({
  container: primaryContainerName(container),
  volumes: container.Mounts.flatMap(({ Name }) => Name || []).sort(),
})

/** Unlike `up`, it neither starts nor upgrades a node. */
const connect = async (
  docker: Docker,
  { env, signal }: OperationContext,
): Promise<ClusterConnection> => {
  const node = await findHostNode(docker)
  if (node?.State.Running) {
    const host = createHostClient(docker, node.Id, signal)
    const cluster = await awaitCluster(host)
    requireHistory(cluster, 'cannot do a dry run')
    return { host, cluster }
  }
  if (node) {
    throw new CommandError('no-node', 'a dry run needs the node of this host, which is stopped', {
      hint: `start it: docker start ${node.Name.slice(1)}`,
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
  const host = { ...createHostClient(docker, '', signal), services: async () => [] }
  return { host, cluster: NO_CLUSTER }
}

const findUsers = (project: LoadedProject, specs: Specs, steps: readonly ImageStep[]): string[] =>
  Object.keys(specs).filter((name) => {
    const main = mainImage(project, name, {})
    const uses = [main, ...hookImages(project, main), ...mountedImages(project, main)]
    return uses.some(({ ref }) => steps.some(({ image }) => image === ref))
  })

const findNewVolumes = async (specs: Specs, docker: Docker): Promise<string[]> => {
  const existing = (await docker.listVolumes()).map(({ Name }) => Name)
  const mounted = Object.values(specs).flatMap(({ replicas, placement }) =>
    replicas > 0 ? placement.volumes : [],
  )
  return [...new Set(mounted)].filter((name) => !existing.includes(name))
}

const findNewNetworks = async (
  services: readonly ServicePlan[],
  specs: Specs,
  { networks: shared = [] }: PlacementView,
  docker: Docker,
): Promise<string[]> => {
  const local = await docker.listNetworks()
  const missing = services
    .filter(({ action }) => action === 'create' || action === 'update')
    .flatMap(({ name }) => specs[name]?.networking?.attachments ?? [])
    .filter(({ network: { name, scope, external } }) =>
      scope === 'cluster'
        ? !shared.some((network) => network.name === name)
        : !external && !local.some(({ Name }) => Name === name),
    )
  return [...new Set(missing.map(({ network }) => network.name))]
}
