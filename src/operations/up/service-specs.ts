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
import { withPaths, withSources } from '../mounts/apply-plans.ts'
import type { ChangeRules, MountChanges } from '../mounts/check-changes.ts'
import { warnOfLinks } from '../mounts/outside-links.ts'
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

/** Gets the images of the named services while `converter` is chosen, prepares their mounts, and converts them. */
export const buildServiceSpecs = async (
  loaded: LoadedProject,
  names: readonly string[],
  options: ProjectImageOptions & Pick<ChangeRules, 'allowNewFolders' | 'recreate'>,
  converter: SpecConverter | Promise<SpecConverter>,
  deps: SpecDeps,
): Promise<{ specs: Record<string, ServiceSpec>; mountChanges: MountChanges }> => {
  await checkImageMounts(loaded, names, deps.docker)
  const configured = await applyClientConfig(loaded, deps.context)
  const images = await prepareProjectImages(configured, names, options, deps)
  const project = await withLocalResources(configured, names, deps.docker)
  const convert = await converter
  const readPaths = new Set<string>()
  const drafts = await Promise.all(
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
  checkTotalFileSize(drafts.map(({ spec }) => spec))
  const specs = Object.fromEntries(drafts.map(({ name, spec }) => [name, spec]))
  await warnOfLinks([...readPaths], loaded, deps)

  const { prepareMounts } = await import('../mounts/observe-mounts.ts')
  const { host, cluster } = await deps.node
  const isLocalEngine = (await resolveEngineAddress(deps.context)).type === 'unix'
  const engines = toHostEngines(host, cluster)
  const { asWritten, isTakeOver = false } = deps
  const { plans, changes } = await prepareMounts(
    asWritten ?? loaded,
    Object.fromEntries(
      drafts.map(({ name, spec, inputs }) => [name, { spec, imageVolumes: inputs.image.volumes }]),
    ),
    { ...options, isTakeOver, isOneOff: asWritten !== undefined },
    { ...deps, host, cluster, engines, isLocalEngine, isDryRun: deps.supplier !== undefined },
  )
  for (const { name, inputs } of drafts) {
    const own = plans.filter(({ mount }) => mount.service === name)
    if (own.length === 0) continue
    const services = { ...project.services, [name]: withSources(project.services[name] ?? {}, own) }
    specs[name] = withPaths(convert({ ...project, services }, name, inputs), own)
  }
  return { specs, mountChanges: changes }
}

export type SpecConverter = (
  project: LoadedProject,
  name: string,
  inputs: ServiceInputs,
) => ServiceSpec
