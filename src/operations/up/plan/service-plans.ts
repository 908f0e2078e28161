// Adds to the node's preview of each service what `up` itself does around storing it. Pure.
import type { ServicePreview } from '../../../scheduler/releases/preview.ts'
import { namespaceOwners } from '../../../spec/service/namespaces.ts'
import { isJob, runsAtUp, type ServiceSpec } from '../../../spec/service/service-spec.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import { needsResume } from '../../lifecycle/resume-replicas.ts'
import type { Specs } from '../adjust-specs.ts'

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
