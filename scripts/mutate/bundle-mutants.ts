import { readFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin } from 'esbuild'
import type { Mutant } from './find-mutants.ts'

/** Most tests load these, and `require` would lose a default export. Other packages stay outside the bundle, where they find their files. */
const BUNDLED_PACKAGES = [
  'commander',
  'fast-string-truncated-width',
  'fast-string-width',
  'valibot',
  'yaml',
]

/**
 * Compiles the tests into the script `mutants.js` in `root`, with all mutants behind a switch. Unlike
 * modules, one script can start from V8's code cache. Returns the tests that import a mutated file.
 */
export const bundleMutants = async (
  mutants: Mutant[],
  { root, tests }: { root: string; tests: string[] },
): Promise<string[]> => {
  const plugin: Plugin = {
    name: 'mutants',
    setup: ({ onLoad, onResolve }) => {
      onResolve({ filter: /^[^./]/ }, ({ path }) =>
        BUNDLED_PACKAGES.includes(path) ? undefined : { path, namespace: 'required' },
      )
      onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
        contents: `module.exports = $require('${path}')`,
      }))
      onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const meta = JSON.stringify({
          url: pathToFileURL(path).href,
          dirname: dirname(path),
          filename: path,
        })
        const source = addSwitches(await readFile(path, 'utf8'), relative(root, path), mutants)
        return { loader: 'ts', contents: `const $meta=${meta};${source}` }
      })
    },
  }
  const loaders = tests.map((test) => `'${test}': () => import('./${test}')`)
  const { metafile } = await build({
    stdin: { contents: `Object.assign($tests, {${loaders.join()}})`, resolveDir: root },
    banner: { js: '(async ($require, $tests) => { "use strict";' },
    footer: { js: '})' },
    absWorkingDir: root,
    outfile: join(root, 'mutants.js'),
    bundle: true,
    minifyWhitespace: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    define: { 'import.meta': '$meta' },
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
  return tests.filter(importsMutant)
}

/** The text before a mutant's code, which a `)` follows. The harness defines the two functions. */
const openSwitch = ({ type, forced }: Mutant, index: number): string => {
  if (type === 'call') return `$mutant(${index},false,true)&&(`
  return `${type === 'predicate' ? '$predicate' : '$mutant'}(${index},${forced},`
}

const addSwitches = (source: string, path: string, mutants: Mutant[]): string =>
  [...mutants.entries()]
    .filter(([, mutant]) => mutant.path === path)
    .sort(([, a], [, b]) => a.end - b.end)
    .flatMap(([index, mutant]) => [
      { at: mutant.start, text: openSwitch(mutant, index) },
      { at: mutant.end, text: ')' },
    ])
    .sort((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), source)
