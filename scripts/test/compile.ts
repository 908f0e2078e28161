import { rmSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Metafile, type Plugin } from 'esbuild'
import { DIST, ROOT } from '../setup/paths.ts'

/** Keeps `import.meta.url` and `import.meta.dirname` pointing at the source, so that it finds its files. */
const sourceLocations: Plugin = {
  name: 'source locations',
  setup: ({ onLoad }) => {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8')
      const values = { $url: pathToFileURL(path).href, $dirname: dirname(path) }
      const constants = Object.entries(values).map(
        ([name, value]) => `${name}=${JSON.stringify(value)}`,
      )
      // On the first line, so that line numbers stay the same.
      return { loader: 'ts', contents: `const ${constants.join()};${text}` }
    })
  },
}

export type CompiledTests = {
  /** The path of the JavaScript program for a test file. */
  program(file: string): string
  /** All project files that a test file imports, directly or not. */
  imports(file: string): Set<string>
  remove(): void
}

/** Compiles all test files at once: a compiler in each test process would double its run time. */
export const compileTests = async (files: readonly string[]): Promise<CompiledTests> => {
  const outdir = join(DIST, `test-${process.pid}`)
  const { metafile } = await build({
    entryPoints: [...files],
    absWorkingDir: ROOT,
    outdir,
    outbase: ROOT,
    bundle: true,
    splitting: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    packages: 'external',
    sourcemap: 'linked',
    sourcesContent: false,
    define: { 'import.meta.url': '$url', 'import.meta.dirname': '$dirname' },
    plugins: [sourceLocations],
    metafile: true,
    logLevel: 'silent',
  })
  return {
    program: (file) => join(outdir, file.replace(/\.ts$/, '.js')),
    imports: (file) => transitiveImports(metafile, file),
    remove: () => rmSync(outdir, { recursive: true, force: true }),
  }
}

const transitiveImports = ({ inputs }: Metafile, file: string): Set<string> => {
  const reached = new Set([file])
  for (const importer of reached) {
    for (const { path, external } of inputs[importer]?.imports ?? [])
      if (!external) reached.add(path)
  }
  return reached
}
