// The plan of an `up`, which the real one and its dry run both print.

import type { PostRoutes } from '../../../connect/api/routes.ts'
import { primaryContainerName } from '../../../connect/nodes/nodes.ts'
import type { ContainerSummary, Docker } from '../../../drivers/docker/client.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { listRouteSettings } from '../../../views/route-settings.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import { listProjectSettings, listSpecSettings } from '../../../views/setting-view.ts'
import { hookImages, mainImage, mountedImages } from '../../images/service-images.ts'
import type { Specs } from '../adjust-specs.ts'
import { findRenewedServices } from '../guards/renew-volumes.ts'
import type { ImageStep } from '../observe/image-recorder.ts'
import type { ResolvedUp } from '../observe/observe-up.ts'
import { parseScale, type UpOptions } from '../options.ts'
import { findOrphans, ignoresOrphans } from '../orphans.ts'
import type { MissingVariable } from '../variables/variable-sources.ts'
import { previewFirstUp, type ServicePlan, toServicePlans } from './service-plans.ts'
import { findSettingChanges, type SettingChange } from './setting-changes.ts'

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
  /** Absent if the node is too old to tell. */
  settings?: readonly SettingChange[]
  /** They had a value in the deployed release. */
  missing_variables: readonly MissingVariable[]
  /** Each says that a container would get other data than it has. Absent if there is none. */
  mount_warnings?: readonly string[]
}

/** Stands for the cluster in a dry run on a host without a node. */
export const NO_CLUSTER: PlacementView = { self: '', hosts: [], replicas: [], notices: [] }

type UpPreview = PostRoutes[`/v1/projects/${string}/preview`]

/** `images` are those that are yet to be fetched. Also returns the project's services as they are. */
export const readPlan = async (
  project: LoadedProject,
  { host, cluster, specs, settings, renewable, takenOver, ...resolved }: ResolvedUp,
  options: UpOptions,
  images: readonly ImageStep[] = [],
): Promise<{ plan: UpPlan; deployed: readonly ServiceView[] }> => {
  const hasNode = cluster !== NO_CLUSTER
  const isRemoving = options.removeOrphans === true
  const removed = isRemoving ? findOrphans(project, await host.services()) : []
  const renewed =
    hasNode && options.renewAnonVolumes
      ? await findRenewedServices(project.name, renewable, host)
      : []
  const preview = hasNode
    ? await host.post(`/v1/projects/${project.name}/preview`, {
        services: specs,
        ...(settings.ingress && { ingress: settings.ingress }),
        recreate: options.recreate,
        without: [...removed, ...renewed],
        replicas: Object.fromEntries((options.scale ?? []).map(parseScale)),
      })
    : await previewWithoutNode(specs, settings, host.docker)
  const deployed =
    preview.deployed?.services ??
    (await host.services()).filter((view) => view.project === project.name)
  const orphans = ignoresOrphans(project, options) ? [] : findOrphans(project, deployed)
  const awaitingImage = options.recreate === false ? [] : findUsers(project, specs, images)
  const services = toServicePlans(preview.services, { specs, deployed, awaitingImage, renewed })
  const nextSettings = [...listProjectSettings(settings), ...(preview.settings ?? [])]
  const plan: UpPlan = {
    project: project.name,
    starts_node: !hasNode,
    images,
    ...(takenOver && { take_over: takenOver.map(describeTakenOver) }),
    networks: await findNewNetworks(services, specs, cluster, host.docker),
    volumes: preview.volumes,
    services,
    orphans: orphans.map((name) => ({ name, is_removed: isRemoving })),
    ...(preview.deployed && {
      settings: findSettingChanges(preview.deployed.settings, nextSettings),
    }),
    missing_variables: resolved.missingVariables,
    ...(resolved.mountWarnings.length > 0 && { mount_warnings: resolved.mountWarnings }),
  }
  return { plan, deployed }
}

const previewWithoutNode = async (
  specs: Specs,
  { ingress }: ResolvedUp['settings'],
  docker: Docker,
): Promise<UpPreview> => ({
  services: previewFirstUp(specs),
  volumes: await findNewVolumes(specs, docker),
  settings: [
    ...listSpecSettings(Object.entries(specs)),
    ...listRouteSettings(
      Object.entries(ingress?.routes ?? {}).flatMap(([service, routes]) =>
        routes.map((route) => ({ ...route, service })),
      ),
      ingress?.acme_dns,
    ),
  ],
  deployed: { services: [], settings: [], variables: [] },
})

const describeTakenOver = (container: ContainerSummary) => ({
  container: primaryContainerName(container),
  volumes: container.Mounts.flatMap(({ Name }) => Name || []).sort(),
})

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
  const changed = services.filter(({ action }) => action === 'create' || action === 'update')
  const local = changed.length > 0 ? await docker.listNetworks() : []
  const missing = changed
    .flatMap(({ name }) => specs[name]?.networking?.attachments ?? [])
    .filter(({ network: { name, scope, external } }) =>
      scope === 'cluster'
        ? !shared.some((network) => network.name === name)
        : !external && !local.some(({ Name }) => Name === name),
    )
  return [...new Set(missing.map(({ network }) => network.name))]
}
