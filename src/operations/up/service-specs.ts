import type { ServiceInputs } from '../../spec/compose/assemble-spec.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import { hostBinds } from '../../spec/compose/placement.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { applyClientConfig } from '../images/client-config.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import {
  type ProjectImageDeps,
  type ProjectImageOptions,
  prepareProjectImages,
} from '../images/project-images.ts'
import { withPaths, withSources } from '../mounts/apply-plans.ts'
import { checkTotalFileSize, readServiceFiles } from '../project/service-files.ts'
import { checkImageMounts, withLocalResources } from './local-resources.ts'
import { checkExtensions, readTemplates } from './project-code.ts'

type SpecDeps = ProjectImageDeps & {
  /** Unlike `connection`, also that to a node which is still starting. */
  node: ClusterConnection | Promise<ClusterConnection>
  /** The project without the overrides of `compose run`. */
  asWritten?: LoadedProject
}

/** Gets the images of the named services while `converter` is chosen, prepares their mounts, and converts them. */
export const buildServiceSpecs = async (
  loaded: LoadedProject,
  names: readonly string[],
  options: ProjectImageOptions,
  converter: SpecConverter | Promise<SpecConverter>,
  deps: SpecDeps,
): Promise<Record<string, ServiceSpec>> => {
  await checkImageMounts(loaded, names, deps.docker)
  const configured = await applyClientConfig(loaded, deps.context)
  const images = await prepareProjectImages(configured, names, options, deps)
  const project = await withLocalResources(configured, names, deps.docker)
  const convert = await converter
  const drafts = await Promise.all(
    names.map(async (name) => {
      const files = await readServiceFiles(project, name, (label) => variablesFor(loaded, label))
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
  if (names.every((name) => hostBinds(loaded.services[name] ?? {}).length === 0)) return specs

  const { prepareMounts } = await import('../mounts/prepare-mounts.ts')
  const means = { ...deps, ...(await deps.node), isDryRun: deps.supplier !== undefined }
  const plans = await prepareMounts(deps.asWritten ?? loaded, specs, means)
  for (const { name, inputs } of drafts) {
    const own = plans.filter(({ mount }) => mount.service === name)
    if (own.length === 0) continue
    const services = { ...project.services, [name]: withSources(project.services[name] ?? {}, own) }
    specs[name] = withPaths(convert({ ...project, services }, name, inputs), own)
  }
  return specs
}

export type SpecConverter = (
  project: LoadedProject,
  name: string,
  inputs: ServiceInputs,
) => ServiceSpec
