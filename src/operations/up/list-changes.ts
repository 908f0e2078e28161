// What an `up` changes, which the real one and its dry run both print. Pure.

import type { UpPreview } from '../../connect/api/routes.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import type { ServicePreview } from '../../scheduler/releases/preview.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { namespaceOwners } from '../../spec/service/namespaces.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { isJob, runsAtUp, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { listRouteSettings } from '../../views/route-settings.ts'
import type { ServiceView } from '../../views/service-view.ts'
import {
  listProjectSettings,
  listSpecSettings,
  type SettingView,
} from '../../views/setting-view.ts'
import { NO_CLUSTER } from '../images/cluster-images.ts'
import type { ImageStep } from '../images/image-recorder.ts'
import { hookImages, mainImage, mountedImages } from '../images/service-images.ts'
import { needsResume } from '../lifecycle/resume-replicas.ts'
import { describeMountChanges } from '../mounts/judge-mounts.ts'
import { listTakenOver } from '../take-over/check-take-over.ts'
import type { ObservedUp } from './observe.ts'
import { findOrphans, ignoresOrphans } from './orphans.ts'

/** What `up --dry-run --json` prints. */
export type UpChanges = {
  project: string
  /** This host has no node yet, so the node's own checks are missing. */
  starts_node: boolean
  /** Its node would get the version of this command first. */
  upgrades_node?: true
  images: readonly ImageStep[]
  /** Only in a take-over: the containers of Docker Compose that go, and their volumes, which stay. */
  take_over?: readonly { container: string; volumes: readonly string[] }[]
  /** Those that would be created. */
  networks: readonly string[]
  volumes: readonly string[]
  services: readonly ServicePlan[]
  /** The services that are no longer in the file. */
  orphans: readonly { name: string; is_removed: boolean }[]
  settings: readonly SettingChange[]
  /** Each says that a container would get other data than it has. Absent if there is none. */
  mount_warnings?: readonly string[]
}

export const listChanges = (up: ObservedUp): UpChanges => {
  const { project, options, specs, settings, deployed, pendingImages: images } = up
  const isFirst = up.cluster === NO_CLUSTER
  const preview = up.preview ?? previewWithoutNode(up)
  const orphans = ignoresOrphans(project, options) ? [] : findOrphans(project, deployed)
  const awaitingImage = options.recreate === false ? [] : findUsers(project, specs, images)
  const removed = up.ended
  const renewed = up.renewal.removed
  const services = toServicePlans(preview.services, { specs, deployed, awaitingImage, renewed })
  const nextSettings = [...listProjectSettings(settings), ...(preview.settings ?? [])]
  const mountWarnings = describeMountChanges(up)
  return {
    project: project.name,
    starts_node: isFirst,
    ...(up.node.isUpgradeDue && { upgrades_node: true }),
    images,
    ...(up.compose && { take_over: listTakenOver(up).map(describeTakenOver) }),
    networks: findNewNetworks(services, up),
    volumes: preview.volumes,
    services,
    orphans: orphans.map((name) => ({ name, is_removed: removed.includes(name) })),
    settings: preview.deployed ? findSettingChanges(preview.deployed.settings, nextSettings) : [],
    ...(mountWarnings.length > 0 && { mount_warnings: mountWarnings }),
  }
}

/** Also for a `run` that deploys nothing. */
const previewWithoutNode = ({
  specs,
  settings: { ingress },
  local,
  cluster,
}: ObservedUp): UpPreview => {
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
    ...(cluster === NO_CLUSTER && { deployed: { services: [], settings: [], variables: [] } }),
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

// Adds to the node's preview of each service what `up` itself does around storing it. Pure.

export type ServicePlan = ServicePreview & {
  /** A build or pull may change an image of it, and so update it. */
  awaits_image?: true
  /** Replicas of it that are stopped or have exited start again. */
  starts?: true
  /** It is unchanged, but restarts because these services are replaced. */
  restarts_with?: readonly string[]
}

type Surroundings = {
  specs: Specs
  /** The project's services at present. */
  deployed: readonly ServiceView[]
  /** The services with an image that would be built or pulled. */
  awaitingImage: readonly string[]
  /** The services that `-V` removes first, so that the node takes them for new. */
  renewed: readonly string[]
}

export const toServicePlans = (
  previews: readonly ServicePreview[],
  { specs, deployed, awaitingImage, renewed }: Surroundings,
): ServicePlan[] => {
  const viewOf = (name: string) => deployed.find((view) => view.name === name)
  const corrected = previews.map((preview) =>
    renewed.includes(preview.name) ? asRenewal(preview, viewOf(preview.name)) : preview,
  )
  const replaced = corrected.flatMap(({ name, action }) => (action === 'update' ? name : []))
  return corrected.map((preview) => {
    const { name, action } = preview
    const [spec, view] = [specs[name], viewOf(name)]
    if (!spec || !view || action === 'create') return preview
    const plan: ServicePlan = {
      ...preview,
      ...(awaitingImage.includes(name) && { awaits_image: true }),
    }
    if (action === 'update') return plan
    const causes = findRestartCauses(spec, view, replaced)
    const starts =
      !spec.no_start && view.replicas.some((each) => needsResume(each, spec, view.replicas))
    return {
      ...plan,
      ...(starts && { starts }),
      ...(causes.length > 0 && { restarts_with: causes }),
    }
  })
}

/** On a host without a node, every service is new, and this host is the only one. */
export const previewFirstUp = (specs: Specs): ServicePreview[] =>
  Object.entries(specs).map(([name, spec]) => ({
    name,
    action: 'create',
    changes: [],
    replicas: { from: 0, to: spec.placement.is_global ? 1 : spec.replicas },
    ...(runsAtUp(spec) && { runs: !spec.no_start }),
  }))

const asRenewal = (preview: ServicePreview, view: ServiceView | undefined): ServicePreview => ({
  ...preview,
  action: 'update',
  changes: ['anonymous volumes'],
  replicas: { ...preview.replicas, from: view?.wanted ?? 0 },
})

const findRestartCauses = (
  spec: ServiceSpec,
  { replicas }: ServiceView,
  replaced: readonly string[],
): string[] => {
  if (isJob(spec) || !replicas.some(({ state }) => state === 'running')) return []
  const dependencies = spec.needs.flatMap(({ service, restart }) => (restart ? service : []))
  return replaced.filter((name) => [...dependencies, ...namespaceOwners(spec)].includes(name))
}

// Compares the alerts, handlers, schedules, autoscaling and protection before and after an `up`. Pure.

export type SettingChange = Pick<SettingView, 'kind' | 'name'> & {
  /** `replace`: a receiver gets another URL in the same domain. */
  action: 'add' | 'remove' | 'change' | 'replace'
  from?: string
  to?: string
}

const hasSameName = (a: SettingView, b: SettingView): boolean =>
  a.kind === b.kind && a.name === b.name

const isSame = (a: SettingView, b: SettingView): boolean => hasSameName(a, b) && a.hash === b.hash

/** Several receivers may have one name. */
export const findSettingChanges = (
  before: readonly SettingView[],
  after: readonly SettingView[],
): SettingChange[] => {
  const gone = new Set(before.filter((old) => !after.some((next) => isSame(old, next))))
  const changes = after.flatMap((next): SettingChange[] => {
    const { kind, name, value: to } = next
    const kept = before.find((each) => isSame(each, next))
    if (kept?.value === to) return []
    const old = kept ?? [...gone].find((each) => hasSameName(each, next))
    if (!old) return [{ kind, name, action: 'add', to }]
    gone.delete(old)
    const action = kind === 'alerts' && !kept ? 'replace' : 'change'
    return [{ kind, name, action, from: old.value, to }]
  })
  const removals = [...gone].map(
    ({ kind, name, value }): SettingChange => ({ kind, name, action: 'remove', from: value }),
  )
  return [...removals, ...changes]
}
