import { mkdir, rename, stat, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'
import { BUNDLES } from '../../src/cli/image/bundles.ts'
import { DIST, ROOT } from './paths.ts'

// CommonJS has no import.meta.
const BANNER = "const __url = require('node:url').pathToFileURL(__filename).href;"

type Name = keyof typeof BUNDLES

/** When each file was changed, by its path in the checkout. */
type Times = Record<string, number>

const timeOf = async (file: string): Promise<number> => (await stat(file)).mtimeMs

/** Notes the time of each file before it is read, so that a change meanwhile is seen later. */
const noteTimes = (times: Times): Plugin => ({
  name: 'note times',
  setup: ({ onLoad }) => {
    onLoad({ filter: /./ }, async ({ path }) => {
      times[relative(ROOT, path)] = await timeOf(path)
      return undefined
    })
  },
})

/** Others may be reading the file of before, or making it anew too. */
const replace = async (file: string, contents: Uint8Array, times: Times): Promise<void> => {
  const beside = join(DIST, `${basename(file)}.${process.pid}`)
  await writeFile(beside, contents)
  times[relative(ROOT, file)] = await timeOf(beside)
  await rename(beside, file)
}

/** What `serfnode open` sends to the browser, in dist/page. */
const bundlePage = async (times: Times): Promise<void> => {
  const outdir = join(DIST, 'page')
  await mkdir(outdir, { recursive: true })
  const { outputFiles } = await build({
    entryPoints: ['index.html', 'main.tsx', 'style.css'].map((name) =>
      join(ROOT, 'src/dashboard/browser', name),
    ),
    outdir,
    write: false,
    bundle: true,
    minify: true,
    format: 'esm',
    loader: { '.html': 'copy' },
    banner: { js: '/*! Includes Preact: MIT License, Copyright (c) 2015-present Jason Miller */' },
    plugins: [noteTimes(times)],
    logLevel: 'silent',
  })
  for (const { path, contents } of outputFiles) await replace(path, contents, times)
}

/**
 * Bundles each, dependencies included, into one file: dist/agent.cjs, dist/cli.cjs and so on. Beside
 * it, dist/cli.sources tells `scripts/fresh-command.mjs` of what it was made, and when that was changed.
 * As ES modules they would need 11 MB more: importing `node:http` reads all its exports, and one of
 * them loads a WebSocket client.
 */
export const bundle = async (names = Object.keys(BUNDLES) as Name[]): Promise<void> => {
  await mkdir(DIST, { recursive: true })
  const maker = fileURLToPath(import.meta.url)
  for (const name of names) {
    const times: Times = { [relative(ROOT, maker)]: await timeOf(maker) }
    const outfile = join(DIST, `${name}.cjs`)
    const { outputFiles } = await build({
      entryPoints: [join(ROOT, 'src', BUNDLES[name], 'main.ts')],
      outfile,
      write: false,
      absWorkingDir: ROOT,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      // The command also runs on the Node of whoever has installed it.
      target: name === 'cli' ? 'node20' : 'node24',
      minifyWhitespace: true,
      minifySyntax: true,
      // With short names V8 takes almost twice as long to read the command, at every call.
      minifyIdentifiers: name !== 'cli',
      // The command tells errors by their names. In the agent all names would take 1.7 MB.
      keepNames: name !== 'agent',
      // The licences of what is bundled ask for it.
      legalComments: 'eof',
      banner: { js: BANNER },
      define: { 'import.meta.url': '__url' },
      // Where they are there, `serfnode build` bundles handlers with it.
      external: ['esbuild'],
      plugins: [noteTimes(times)],
      logLevel: 'silent',
    })
    if (name === 'cli') await bundlePage(times)
    for (const { contents } of outputFiles) await replace(outfile, contents, times)
    await writeFile(join(DIST, `${name}.sources`), JSON.stringify(times))
  }
}
