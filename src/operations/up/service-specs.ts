import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import type { ServiceInputs } from '../../spec/compose/assemble-spec.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { applyClientConfig } from '../images/client-config.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import {
  type ProjectImageDeps,
  type ProjectImageOptions,
  prepareProjectImages,
} from '../images/project-images.ts'
import { withImageReports } from '../images/report-images.ts'
import { withPaths, withSources } from '../mounts/apply-plans.ts'
import type { DeliveryDeps } from '../mounts/deliver-paths.ts'
import type { ObservedMounts } from '../mounts/judge-mounts.ts'
import type { ChangeRules } from '../mounts/observe-mounts.ts'
import { describeOutsideLinks } from '../mounts/outside-links.ts'
import type { MountPlan } from '../mounts/path-facts.ts'
import { checkTotalFileSize, readServiceFiles } from '../project/service-files.ts'
import { checkImageMounts, withLocalResources } from './local-resources.ts'
import { checkExtensions, readTemplates } from './project-code.ts'

type SpecDeps = ProjectImageDeps & {
  /** Unlike `connection`, also that to a node which is still starting. */
  node: ClusterConnection | Promise<ClusterConnection>
  /** The project without the overrides of `compose run`. */
  asWritten?: LoadedProject
  isTakeOver?: boolean
}

export type SpecConverter = (
  project: LoadedProject,
  name: string,
  inputs: ServiceInputs,
) => ServiceSpec

/** The converted services, whose mounts still have the paths of this machine. */
export type SpecDrafts = {
  project: LoadedProject
  convert: SpecConverter
  services: readonly { name: string; inputs: ServiceInputs; spec: ServiceSpec }[]
}

/** Gets the images of the named services, converts them, and looks at their mounts. */
export const observeServices = async (
  loaded: LoadedProject,
  names: readonly string[],
  options: ProjectImageOptions &
    Pick<ChangeRules, 'allowNewFolders' | 'allowNewVolumes' | 'recreate'> & { oneOff?: string },
  convert: SpecConverter,
  deps: SpecDeps,
): Promise<{ drafts: SpecDrafts; mounts: ObservedMounts }> => {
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
  const project = await withLocalResources(configured, names, deps.docker)
  const readPaths = new Set<string>()
  const services = await Promise.all(
    names.map(async (name) => {
      const variables = (label: string) => variablesFor(loaded, label)
      const files = await readServiceFiles(project, name, variables, (path) => readPaths.add(path))
      const templates = await readTemplates(loaded, name)
      const serviceImages = images.get(name)
      if (!serviceImages) throw new Error(`no image for ${name}`)
      const inputs = { ...serviceImages, files, templates }
      const spec = convert(project, name, inputs)
      checkExtensions(loaded, name, spec)
      return { name, inputs, spec }
    }),
  )
  checkTotalFileSize(services.map(({ spec }) => spec))

  const { observeMounts } = await import('../mounts/observe-mounts.ts')
  const { host, cluster } = await deps.node
  const isLocalEngine = (await resolveEngineAddress(deps.context)).type === 'unix'
  const { asWritten, isTakeOver = false } = deps
  const mounts = await observeMounts(
    asWritten ?? loaded,
    Object.fromEntries(
      services.map(({ name, spec, inputs }) => [
        name,
        { spec, imageVolumes: inputs.image.volumes },
      ]),
    ),
    { ...options, isTakeOver, isOneOff: asWritten !== undefined },
    { ...deps, host, cluster, engines: toHostEngines(host, cluster), isLocalEngine },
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
