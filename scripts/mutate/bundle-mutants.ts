import { readFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin } from 'esbuild'
import type { Mutant } from './find-mutants.ts'

const HARNESS = pathToFileURL(join(import.meta.dirname, 'harness.mjs')).href

/**
 * Compiles the tests of `root` with all mutants behind a switch, and with the harness in place of
 * `node:test`. Returns the programs of the tests that import a mutated file.
 */
export const bundleMutants = async (
  mutants: Mutant[],
  { root, tests, outdir }: { root: string; tests: string[]; outdir: string },
): Promise<string[]> => {
  const plugin: Plugin = {
    name: 'mutants',
    setup: ({ onLoad, onResolve }) => {
      onResolve({ filter: /^node:test$/ }, () => ({ path: HARNESS, external: true }))
      onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const meta = JSON.stringify({ url: pathToFileURL(path).href, dirname: dirname(path) })
        const source = addSwitches(await readFile(path, 'utf8'), relative(root, path), mutants)
        return { loader: 'ts', contents: `const $meta=${meta};${source}` }
      })
    },
  }
  const { metafile } = await build({
    entryPoints: tests,
    absWorkingDir: root,
    outdir,
    outbase: root,
    bundle: true,
    splitting: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    packages: 'external',
    define: { 'import.meta.url': '$meta.url', 'import.meta.dirname': '$meta.dirname' },
    plugins: [plugin],
    metafile: true,
    logLevel: 'silent',
  })
  const importsMutant = (test: string): boolean => {
    const reached = new Set([test])
    for (const file of reached) {
      for (const { path } of metafile.inputs[file]?.imports ?? []) reached.add(path)
    }
    return mutants.some(({ path }) => reached.has(path))
  }
  return tests.filter(importsMutant).map((test) => join(outdir, test.replace(/\.ts$/, '.js')))
}

/** Wraps each condition in `$mutant(INDEX, FORCED, CONDITION)`, which the harness defines. */
const addSwitches = (source: string, path: string, mutants: Mutant[]): string =>
  [...mutants.entries()]
    .filter(([, mutant]) => mutant.path === path)
    .sort(([, a], [, b]) => a.end - b.end)
    .flatMap(([index, { start, end, forced }]) => [
      { at: start, text: `$mutant(${index},${forced},` },
      { at: end, text: ')' },
    ])
    .sort((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), source)
