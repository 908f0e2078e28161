import type { NodeProject } from '../../spec/node-file/project.ts'
import { bundleModules } from './bundle-modules.ts'
import { checkTypes } from './check-types.ts'
import { mayCopy } from './dockerfile.ts'
import { findProjectHandlers, HANDLERS_FOLDER, type ProjectHandlers } from './project-handlers.ts'

export type PlannedHandlers = ProjectHandlers & {
  /** Texts to put into the image beside the modules, by their paths. */
  bundles: Record<string, string>
}

const INSTALL = 'npm install -D esbuild typescript @types/node'
const NO_TOOLS = `esbuild is not installed: handler modules are copied as they are, without a check and without the packages that they import; to have both: ${INSTALL}`
const NO_TYPES = `the types of handler modules are not checked, which needs typescript and @types/node: ${INSTALL}`

/** What the image needs for a project's handlers. Throws ConfigError for what is wrong in modules. */
export const planHandlers = async (
  dir: string,
  written: NodeProject['handlers'] | undefined,
  dockerfile: string | undefined,
): Promise<PlannedHandlers> => {
  const found = await findProjectHandlers(dir, written)
  const warnings = [...found.warnings]
  if (found.hasFolder && dockerfile !== undefined && !mayCopy(dockerfile, HANDLERS_FOLDER)) {
    warnings.push('the Dockerfile does not copy handlers/: add COPY handlers /handlers')
  }
  if (found.modules.length === 0) return { ...found, warnings, bundles: {} }
  const bundles = await bundleModules(dir, found.modules)
  const checked = await checkTypes(dir, found.modules)
  if (!bundles) warnings.push(NO_TOOLS)
  else if (!checked) warnings.push(NO_TYPES)
  return { ...found, warnings, bundles: bundles ?? {} }
}
