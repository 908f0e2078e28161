import { rmSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Metafile, type Plugin } from 'esbuild'
import { DIST, ROOT } from '../setup/paths.ts'

/** Sources go on to find their files: what they know of their own place is that of the source. */
const ownPlaces: Plugin = {
  name: 'own places',
  setup: ({ onLoad }) => {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8')
      const places = { $url: pathToFileURL(path).href, $dirname: dirname(path) }
      const own = Object.entries(places).map(([name, place]) => `${name}=${JSON.stringify(place)}`)
      // In front of the first line, so that lines keep their numbers.
      return { loader: 'ts', contents: `const ${own.join()};${text}` }
    })
  },
}

/** Test files as JavaScript. */
export type Compiled = {
  /** The program to run for a test file. */
  programOf(file: string): string
  /** All files of this project that a test file imports, and those that they import. */
  importsOf(file: string): Set<string>
  remove(): void
}

/** Compiles all test files at once: a compiler in each of their processes would take half its time. */
export const compileTests = async (files: readonly string[]): Promise<Compiled> => {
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
    plugins: [ownPlaces],
    metafile: true,
    logLevel: 'silent',
  })
  return {
    programOf: (file) => join(outdir, file.replace(/\.ts$/, '.js')),
    importsOf: (file) => importsOf(metafile, file),
    remove: () => rmSync(outdir, { recursive: true, force: true }),
  }
}

const importsOf = ({ inputs }: Metafile, file: string): Set<string> => {
  const found = new Set([file])
  for (const each of found) {
    for (const { path, external } of inputs[each]?.imports ?? []) if (!external) found.add(path)
  }
  return found
}
