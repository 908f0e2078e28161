import { join, relative } from 'node:path'
import { BUNDLE_SUFFIX } from '../../events/handlers/types.ts'
import { ConfigError, type ConfigProblem } from '../../spec/yaml/config-error.ts'
import { clientModulePath, findInstalled } from './toolchain.ts'

type Esbuild = typeof import('esbuild')

const findEsbuild = (dir: string): Esbuild | undefined =>
  findInstalled(dir, (require) => require('esbuild'))

// A bundled CommonJS dependency may `require` built-in modules, which an ES module cannot do by
// itself.
const BANNER =
  "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url);"

const NO_DEFAULT_EXPORT =
  "exports no handlers: expected export default { 'user:deploy'(event, node) {} }; if this file is not a handler, begin its name with _"

/**
 * Bundles each handler module with its imports and returns the bundles by path, or undefined if
 * esbuild is not installed. Throws ConfigError with the position of each error.
 */
export const bundleModules = async (
  dir: string,
  modules: readonly string[],
): Promise<Record<string, string> | undefined> => {
  const esbuild = findEsbuild(dir)
  if (!esbuild) return undefined
  const clientPath = clientModulePath()
  const bundles: Record<string, string> = {}
  const problems: ConfigProblem[] = []
  for (const module of modules) {
    const target = `${module}${BUNDLE_SUFFIX}`
    try {
      const { outputFiles, metafile } = await esbuild.build({
        entryPoints: [join(dir, module)],
        outfile: join(dir, target),
        absWorkingDir: dir,
        write: false,
        metafile: true,
        bundle: true,
        platform: 'node',
        format: 'esm',
        target: 'node24',
        // Lets stack traces point into the source.
        sourcemap: 'inline',
        sourcesContent: false,
        banner: { js: BANNER },
        ...(clientPath !== undefined && { alias: { serfnode: clientPath } }),
        logLevel: 'silent',
      })
      bundles[target] = outputFiles[0]?.text ?? ''
      const exported = Object.values(metafile.outputs).flatMap((output) => output.exports)
      if (!exported.includes('default')) problems.push({ file: module, message: NO_DEFAULT_EXPORT })
    } catch (error) {
      problems.push(...toProblems(error, dir))
    }
  }
  if (problems.length > 0) throw new ConfigError(problems)
  return bundles
}

type EsbuildMessage = {
  text: string
  location: { file: string; line: number; column: number } | null
}

const toProblems = (error: unknown, dir: string): ConfigProblem[] => {
  const { errors } = error as { errors?: EsbuildMessage[] }
  if (!errors) throw error
  return errors.map(({ text, location }) => ({
    file: location ? relative(dir, join(dir, location.file)) : 'handlers',
    ...(location && { line: location.line, column: location.column + 1 }),
    message: text,
  }))
}
