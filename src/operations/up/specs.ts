import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { stableHash } from '../../lib/hash.ts'
import type { ServiceInputs } from '../../spec/compose/assemble-spec.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import { BACKUP_SERVICE } from '../../spec/service/backup.ts'
import { keptVolume } from '../../spec/service/replicated-volumes.ts'
import {
  findScalingObstacle,
  isJob,
  type ServiceSpec,
  type Specs,
} from '../../spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../spec/versions/capabilities.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { applyClientConfig } from '../images/client-config.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import {
  type ProjectImageDeps,
  type ProjectImageOptions,
  prepareProjectImages,
  type ServiceImages,
} from '../images/project-images.ts'
import { withImageReports } from '../images/report-images.ts'
import { withPaths, withSources } from '../mounts/apply-plans.ts'
import type { DeliveryDeps } from '../mounts/deliver-paths.ts'
import { listOutdatedServices, type ObservedMounts } from '../mounts/judge-mounts.ts'
import type { ChangeRules } from '../mounts/observe-mounts.ts'
import { describeOutsideLinks } from '../mounts/outside-links.ts'
import type { MountPlan } from '../mounts/path-facts.ts'
import { checkImageMounts, withLocalResources } from '../project/local-resources.ts'
import { checkExtensions, readTemplates } from '../project/project-code.ts'
import { checkTotalFileSize, readServiceFiles } from '../project/service-files.ts'
import { readRecipeFiles } from '../recipes/recipe-files.ts'
import { withVariableNames } from '../variables/variable-sources.ts'
import { findCallers, type SpecConverter } from './guards/networks.ts'
import { parseScale, type UpOptions } from './request.ts'

type SpecDeps = Pick<ProjectImageDeps, 'docker' | 'progress' | 'context'> &
  ClusterConnection & {
    /** The project without the overrides of `compose run`. */
    asWritten?: LoadedProject
    isTakeOver?: boolean
  }

/** `configured` is the project with what Docker's client configuration adds. */
export type ProjectImages = { configured: LoadedProject; images: Map<string, ServiceImages> }

/** The converted services, whose mounts still have the paths of this machine. */
export type SpecDrafts = {
  project: LoadedProject
  convert: SpecConverter
  services: readonly { name: string; inputs: ServiceInputs; spec: ServiceSpec }[]
}

/** Pulls and builds. Unlike `connection`, `node` is also that to a first node, which is still starting. */
export const getServiceImages = async (
  loaded: LoadedProject,
  names: readonly string[],
  options: ProjectImageOptions & { oneOff?: string },
  deps: ProjectImageDeps & { node: ClusterConnection | Promise<ClusterConnection> },
): Promise<ProjectImages> => {
  await checkImageMounts(loaded, names, deps.docker)
  const configured = await applyClientConfig(loaded, deps.context)
  const reporting = {
    isForDeploy: options.oneOff === undefined,
    node: async () => (await deps.node).host,
    context: deps.context,
  }
  const images = await withImageReports(deps.docker, reporting, (docker) =>
    prepareProjectImages(configured, names, options, { ...deps, docker }),
  )
  return { configured, images }
}

/** Converts the services that have `images`, and looks at their mounts. */
export const observeServices = async (
  loaded: LoadedProject,
  { configured, images }: ProjectImages,
  options: Pick<ChangeRules, 'allowNewFolders' | 'allowNewVolumes' | 'recreate'>,
  convert: SpecConverter,
  deps: SpecDeps,
): Promise<{ drafts: SpecDrafts; mounts: ObservedMounts }> => {
  const names = [...images.keys()]
  const project = await withLocalResources(configured, names, deps.docker)
  const readPaths = new Set<string>()
  const services = await Promise.all(
    [...images].map(async ([name, serviceImages]) => {
      const variables = (label: string) => variablesFor(loaded, label)
      const files = [
        ...(await readServiceFiles(project, name, variables, (path) => readPaths.add(path))),
        ...(await readRecipeFiles(loaded, name)),
      ]
      const templates = await readTemplates(loaded, name)
      const inputs = { ...serviceImages, files, templates }
      const spec = convert(project, name, inputs)
      checkExtensions(loaded, name, spec)
      return { name, inputs, spec }
    }),
  )
  checkTotalFileSize(services.map(({ spec }) => spec))

  const { observeMounts } = await import('../mounts/observe-mounts.ts')
  const isLocalEngine = (await resolveEngineAddress(deps.context)).type === 'unix'
  const { host, cluster, asWritten, isTakeOver = false } = deps
  const mounts = await observeMounts(
    asWritten ?? loaded,
    Object.fromEntries(
      services.map(({ name, spec, inputs }) => [
        name,
        { spec, imageVolumes: inputs.image.volumes },
      ]),
    ),
    { ...options, isTakeOver, isOneOff: asWritten !== undefined },
    { ...deps, engines: toHostEngines(host, cluster), isLocalEngine },
  )
  const linkWarnings = [
    ...(await describeOutsideLinks([...readPaths], loaded)),
    ...mounts.linkWarnings,
  ]
  return { drafts: { project, convert, services }, mounts: { ...mounts, linkWarnings } }
}

export const applyMountPlans = (
  { project, convert, services }: SpecDrafts,
  plans: readonly MountPlan[],
): Record<string, ServiceSpec> =>
  Object.fromEntries(
    services.map(({ name, inputs, spec }) => {
      const own = plans.filter(({ mount }) => mount.service === name)
      if (own.length === 0) return [name, spec]
      const service = withSources(project.services[name] ?? {}, own)
      const mounted = { ...project, services: { ...project.services, [name]: service } }
      return [name, withPaths(convert(mounted, name, inputs), own)]
    }),
  )

/** Call it only when all guards have passed: a folder that was filled is no longer new. */
export const sendMounts = async (
  project: LoadedProject,
  mounts: ObservedMounts,
  deps: DeliveryDeps,
): Promise<readonly MountPlan[]> => {
  if (!mounts.facts) return mounts.plans
  const { deliverPaths } = await import('../mounts/deliver-paths.ts')
  return deliverPaths(project, mounts, mounts.facts, deps)
}

// From the converted services to the specs that the cluster stores. Pure.

export type SpecSources = {
  project: LoadedProject
  options: UpOptions
  drafts: SpecDrafts
  mounts: ObservedMounts
  /** The project's services. Only `--no-deps` and `rerunsJobs: false` need them. */
  deployed: readonly ServiceView[]
  backupJob?: ServiceSpec | undefined
  /** Makes the version of a forced recreation a new one. */
  nonce: string
}

export const toStoredSpecs = (
  { project, options, drafts, mounts, deployed, backupJob, nonce }: SpecSources,
  mountPlans: readonly MountPlan[],
): Specs => {
  const outdated = listOutdatedServices(mounts)
  // Sending a job's spec runs it.
  const isLeftAlone = (name: string): boolean =>
    options.rerunsJobs === false &&
    !options.services.includes(name) &&
    deployed.some((service) => service.name === name)
  const specs = Object.fromEntries(
    Object.entries(applyMountPlans(drafts, mountPlans))
      .filter(([name, spec]) => !(isJob(spec) && isLeftAlone(name)))
      .map(([name, spec]) => {
        const adjusted = withCapabilityConstraints({
          ...adjustSpec(name, spec, options, nonce, outdated),
          ...(spec.networking && { reachable_from: findCallers(project, name) ?? [] }),
        })
        return [name, withVariableNames(adjusted, project, name)]
      }),
  )
  if (backupJob) specs[BACKUP_SERVICE] = withVariableNames(backupJob, project, BACKUP_SERVICE)
  const ready = deployed.flatMap(({ name, state }) => (state === 'ready' ? name : []))
  return options.deps === false ? withoutIdleDependencies(specs, ready) : specs
}

// What the flags of `up` change in the specs that the Compose file describes. Pure.

/** Whether the flags replace the containers of this service even if it has not changed. */
export const isForced = (name: string, options: UpOptions): boolean => {
  const { services, forceRecreate, renewAnonVolumes, alwaysRecreateDeps } = options
  const isNamed = services.length === 0 || services.includes(name)
  return Boolean(isNamed ? forceRecreate || renewAnonVolumes : alwaysRecreateDeps)
}

/** `nonce` makes the version of a forced recreation a new one. The `outdated` services are forced too. */
export const adjustSpec = (
  name: string,
  spec: ServiceSpec,
  options: UpOptions,
  nonce: string,
  outdated: readonly string[] = [],
): ServiceSpec => ({
  ...spec,
  replicas: replicaCount(name, spec, options),
  ...((isForced(name, options) || outdated.includes(name)) &&
    !keptVolume(spec) && {
      version: stableHash([spec.version, nonce]),
      config_hash: spec.version,
    }),
  ...(options.timeout !== undefined && { replace_timeout: options.timeout }),
  ...(options.isAttached && !spec.members && { replaces_at_once: true }),
  ...(options.allowOutage && spec.members && { members: { ...spec.members, allows_outage: true } }),
  // No container can be created on a replicated volume that is not mounted.
  ...(options.start === false && !keptVolume(spec) && { no_start: true }),
})

const replicaCount = (name: string, spec: ServiceSpec, { scale = [] }: UpOptions): number => {
  const count = new Map(scale.map(parseScale)).get(name)
  if (count === undefined) return spec.replicas
  const obstacle = findScalingObstacle(spec)
  if (obstacle && (count > 1 || spec.placement.is_global))
    throw new CommandError('conflict', `${name} cannot be scaled, because it has ${obstacle}`)
  return count
}

/** `--no-deps`: a service waits only for those that are started with it, or are ready anyway. */
export const withoutIdleDependencies = (specs: Specs, ready: readonly string[]): Specs =>
  Object.fromEntries(
    Object.entries(specs).map(([name, spec]) => {
      const needs = spec.needs.filter(
        ({ service }) => Object.hasOwn(specs, service) || ready.includes(service),
      )
      return [name, { ...spec, needs }]
    }),
  )
