import { join, relative } from 'node:path'
import { BUNDLE_SUFFIX } from '../../events/handlers/types.ts'
import { ConfigError, type ConfigProblem } from '../../spec/yaml/config-error.ts'
import { clientModulePath, findInstalled } from './toolchain.ts'

type Esbuild = typeof import('esbuild')

const findEsbuild = (dir: string): Esbuild | undefined =>
  findInstalled(dir, (require) => require('esbuild'))

// A CommonJS package that a module imports may load Node's own modules with `require`.
const BANNER =
  "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url);"

const NO_DEFAULT =
  "exports no handlers: expected export default { 'user:deploy'(event, node) {} }; if this file is not a handler, begin its name with _"

/**
 * Each module of the project in `dir`, bundled into one file with all its imports, by its path;
 * undefined when there is no bundler here. Throws ConfigError with the places of what is wrong.
 */
export const bundleModules = async (
  dir: string,
  modules: readonly string[],
): Promise<Record<string, string> | undefined> => {
  const esbuild = findEsbuild(dir)
  if (!esbuild) return undefined
  const own = clientModulePath()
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
        // Errors then tell the place in the source.
        sourcemap: 'inline',
        sourcesContent: false,
        banner: { js: BANNER },
        ...(own !== undefined && { alias: { serfnode: own } }),
        logLevel: 'silent',
      })
      bundles[target] = outputFiles[0]?.text ?? ''
      const exported = Object.values(metafile.outputs).flatMap((output) => output.exports)
      if (!exported.includes('default')) problems.push({ file: module, message: NO_DEFAULT })
    } catch (error) {
      problems.push(...problemsOf(error, dir))
    }
  }
  if (problems.length > 0) throw new ConfigError(problems)
  return bundles
}

type Found = { text: string; location: { file: string; line: number; column: number } | null }

const problemsOf = (error: unknown, dir: string): ConfigProblem[] => {
  const { errors } = error as { errors?: Found[] }
  if (!errors) throw error
  return errors.map(({ text, location }) => ({
    file: location ? relative(dir, join(dir, location.file)) : 'handlers',
    ...(location && { line: location.line, column: location.column + 1 }),
    message: text,
  }))
}
