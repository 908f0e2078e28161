import type { NodeProject } from '../../spec/node-file/project.ts'
import { bundleModules } from './bundle-modules.ts'
import { checkTypes } from './check-types.ts'
import { mayCopy } from './dockerfile.ts'
import { findProjectHandlers, HANDLERS_FOLDER, type ProjectHandlers } from './project-handlers.ts'

type PlannedHandlers = ProjectHandlers & {
  /** Bundles to add to the image next to the modules, by path. */
  bundles: Record<string, string>
}

const INSTALL_COMMAND = 'npm install -D esbuild typescript @types/node'
const NO_BUNDLER_WARNING = `esbuild is not installed: handler modules are copied unchecked and without the packages that they import; to bundle and check them: ${INSTALL_COMMAND}`
const NO_COMPILER_WARNING = `the types of handler modules are not checked, because typescript or @types/node is missing: ${INSTALL_COMMAND}`

/**
 * Finds, bundles and type-checks a project's handlers. Throws ConfigError for errors in modules.
 */
export const planHandlers = async (
  dir: string,
  declared: NodeProject['handlers'] | undefined,
  dockerfile: string | undefined,
): Promise<PlannedHandlers> => {
  const handlers = await findProjectHandlers(dir, declared)
  const warnings = [...handlers.warnings]
  if (handlers.hasFolder && dockerfile !== undefined && !mayCopy(dockerfile, HANDLERS_FOLDER)) {
    warnings.push('the Dockerfile does not copy handlers/: add COPY handlers /handlers')
  }
  if (handlers.modules.length === 0) return { ...handlers, warnings, bundles: {} }
  const bundles = await bundleModules(dir, handlers.modules)
  const checked = await checkTypes(dir, handlers.modules)
  if (!bundles) warnings.push(NO_BUNDLER_WARNING)
  else if (!checked) warnings.push(NO_COMPILER_WARNING)
  return { ...handlers, warnings, bundles: bundles ?? {} }
}
