// What an `up` changes, which the real one and its dry run both print. Pure.

import { primaryContainerName } from '../../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../../drivers/docker/client.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { listRouteSettings } from '../../../views/route-settings.ts'
import { listProjectSettings, listSpecSettings } from '../../../views/setting-view.ts'
import { hookImages, mainImage, mountedImages } from '../../images/service-images.ts'
import { describeMountChanges } from '../../mounts/judge-mounts.ts'
import { listTakenOver } from '../../take-over/check-take-over.ts'
import type { Specs } from '../adjust-specs.ts'
import type { ImageStep } from '../observe/image-recorder.ts'
import type { ObservedUp } from '../observe/observe-deploy.ts'
import { NO_CLUSTER, type UpPreview } from '../observe/read-preview.ts'
import { findOrphans, ignoresOrphans } from '../orphans.ts'
import { previewFirstUp, type ServicePlan, toServicePlans } from './service-plans.ts'
import { findSettingChanges, type SettingChange } from './setting-changes.ts'

/** What `up --dry-run --json` prints. */
export type UpChanges = {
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
  /** Each says that a container would get other data than it has. Absent if there is none. */
  mount_warnings?: readonly string[]
}

/** Undefined if the node cannot tell. */
export const listChanges = (up: ObservedUp): UpChanges | undefined => {
  const { project, options, specs, settings, deployed, pendingImages: images } = up
  const isFirst = up.cluster === NO_CLUSTER
  const preview = isFirst ? previewWithoutNode(up) : up.preview
  if (!preview) return undefined
  const orphans = ignoresOrphans(project, options) ? [] : findOrphans(project, deployed)
  const awaitingImage = options.recreate === false ? [] : findUsers(project, specs, images)
  const renewed = up.renewal.removed
  const services = toServicePlans(preview.services, { specs, deployed, awaitingImage, renewed })
  const nextSettings = [...listProjectSettings(settings), ...(preview.settings ?? [])]
  const mountWarnings = describeMountChanges(up)
  return {
    project: project.name,
    starts_node: isFirst,
    images,
    ...(up.compose && { take_over: listTakenOver(up).map(describeTakenOver) }),
    networks: findNewNetworks(services, up),
    volumes: preview.volumes,
    services,
    orphans: orphans.map((name) => ({ name, is_removed: up.removed.includes(name) })),
    ...(preview.deployed && {
      settings: findSettingChanges(preview.deployed.settings, nextSettings),
    }),
    ...(mountWarnings.length > 0 && { mount_warnings: mountWarnings }),
  }
}

const previewWithoutNode = ({ specs, settings: { ingress }, local }: ObservedUp): UpPreview => {
  const mounted = Object.values(specs).flatMap(({ replicas, placement }) =>
    replicas > 0 ? placement.volumes : [],
  )
  const routes = Object.entries(ingress?.routes ?? {}).flatMap(([service, list]) =>
    list.map((route) => ({ ...route, service })),
  )
  return {
    services: previewFirstUp(specs),
    volumes: [...new Set(mounted)].filter((name) => !local.volumes.includes(name)),
    settings: [
      ...listSpecSettings(Object.entries(specs)),
      ...listRouteSettings(routes, ingress?.acme_dns),
    ],
    deployed: { services: [], settings: [], variables: [] },
  }
}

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

const findNewNetworks = (
  services: readonly ServicePlan[],
  { specs, cluster: { networks: shared = [] }, local }: ObservedUp,
): string[] => {
  const missing = services
    .filter(({ action }) => action === 'create' || action === 'update')
    .flatMap(({ name }) => specs[name]?.networking?.attachments ?? [])
    .filter(({ network: { name, scope, external } }) =>
      scope === 'cluster'
        ? !shared.some((network) => network.name === name)
        : !external && !local.networks.includes(name),
    )
  return [...new Set(missing.map(({ network }) => network.name))]
}
