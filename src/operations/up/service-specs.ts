import type { ServiceInputs } from '../../spec/compose/assemble-spec.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { applyClientConfig } from '../images/client-config.ts'
import {
  type ProjectImageDeps,
  type ProjectImageOptions,
  prepareProjectImages,
} from '../images/project-images.ts'
import { checkTotalFileSize, readServiceFiles } from '../project/service-files.ts'
import { checkImageMounts, withLocalResources } from './local-resources.ts'
import { checkExtensions, readTemplates } from './project-code.ts'

/** Builds or pulls the images of the named services while `converter` is chosen, and converts them. */
export const buildServiceSpecs = async (
  loaded: LoadedProject,
  names: readonly string[],
  options: ProjectImageOptions,
  converter: SpecConverter | Promise<SpecConverter>,
  deps: ProjectImageDeps,
): Promise<Record<string, ServiceSpec>> => {
  await checkImageMounts(loaded, names, deps.docker)
  const configured = await applyClientConfig(loaded, deps.context)
  const images = await prepareProjectImages(configured, names, options, deps)
  const project = await withLocalResources(configured, names, deps.docker)
  const convert = await converter
  const specs = await Promise.all(
    names.map(async (name) => {
      const files = await readServiceFiles(project, name, (label) => variablesFor(loaded, label))
      const templates = await readTemplates(loaded, name)
      const serviceImages = images.get(name)
      if (!serviceImages) throw new Error(`no image for ${name}`)
      const spec = convert(project, name, { ...serviceImages, files, templates })
      checkExtensions(loaded, name, spec)
      return [name, spec] as const
    }),
  )
  checkTotalFileSize(specs.map(([, spec]) => spec))
  return Object.fromEntries(specs)
}

export type SpecConverter = (
  project: LoadedProject,
  name: string,
  inputs: ServiceInputs,
) => ServiceSpec
