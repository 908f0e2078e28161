import { mkdir, rename, stat, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'
import { stableHash } from '../../src/lib/hash.ts'
import { BUNDLES, CACHED_BUNDLES } from '../../src/operations/base-image/bundles.ts'
import { embedScripts } from './embed-scripts.ts'
import { collectLicenses } from './licenses.ts'
import { DIST, ROOT } from './paths.ts'

// CommonJS has no import.meta.
const BANNER = "const __url = require('node:url').pathToFileURL(__filename).href;"

/** Modification times by path in the checkout. */
type ModifiedTimes = Record<string, number>

const modifiedMs = async (file: string): Promise<number> => (await stat(file)).mtimeMs

const recordTime = async (times: ModifiedTimes, path: string): Promise<void> => {
  times[relative(ROOT, path)] = await modifiedMs(path)
}

/** Records the time of each file before it is read, so that a change during the build is detected later. */
const recordTimes = (times: ModifiedTimes): Plugin => ({
  name: 'record times',
  setup: ({ onLoad }) => {
    onLoad({ filter: /./ }, async ({ path }) => {
      await recordTime(times, path)
      return undefined
    })
  },
})

/** Replaces a file atomically: other processes may be reading or rebuilding it. */
const replace = async (
  file: string,
  contents: Uint8Array | string,
  times: ModifiedTimes,
): Promise<void> => {
  const temporary = join(DIST, `${basename(file)}.${process.pid}`)
  await writeFile(temporary, contents)
  times[relative(ROOT, file)] = await modifiedMs(temporary)
  await rename(temporary, file)
}

/** Bundles the dashboard into dist/page, which `serfnode open` serves. */
const bundleDashboard = async (times: ModifiedTimes): Promise<void> => {
  const outdir = join(DIST, 'page')
  await mkdir(outdir, { recursive: true })
  const { outputFiles } = await build({
    entryPoints: ['index.html', 'main.tsx', 'style.css'].map((name) =>
      join(ROOT, 'src/dashboard/browser', name),
    ),
    outdir,
    absWorkingDir: ROOT,
    write: false,
    bundle: true,
    minify: true,
    format: 'esm',
    loader: { '.html': 'copy' },
    banner: { js: '/*! Includes Preact: MIT License, Copyright (c) 2015-present Jason Miller */' },
    plugins: [recordTimes(times)],
    logLevel: 'silent',
  })
  for (const { path, contents } of outputFiles) await replace(path, contents, times)
}

/** esbuild leaves other characters in regular expressions, and one doubles the source in memory. */
const toAscii = (code: string): string =>
  code.replace(/[^\0-~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)

/** Writes the program in the form that `src/lib/launcher` runs, and the launcher as `outfile`. */
const writeWithLauncher = async (
  outfile: string,
  program: string,
  times: ModifiedTimes,
): Promise<void> => {
  const wrapped = `//${stableHash(program)}\n(function(require,__filename,__dirname){${toAscii(program)}})`
  await replace(outfile.replace(/\.cjs$/, '.bundle.cjs'), wrapped, times)
  const { outputFiles } = await build({
    entryPoints: [join(ROOT, 'src/lib/launcher/main.ts')],
    absWorkingDir: ROOT,
    write: false,
    platform: 'node',
    format: 'cjs',
    plugins: [recordTimes(times)],
    logLevel: 'silent',
  })
  for (const { contents } of outputFiles) await replace(outfile, contents, times)
}

/**
 * Bundles each program with its dependencies into one file: dist/agent.cjs, dist/cli.cjs and so on.
 * dist/sources.json lists the sources with their modification times, for `scripts/fresh-command.mjs`.
 * The format is CommonJS because ES modules would need 11 MB more memory: importing `node:http` reads all
 * its exports, and one of them loads a WebSocket client.
 */
export const bundle = async (): Promise<void> => {
  await mkdir(DIST, { recursive: true })
  const thisFile = fileURLToPath(import.meta.url)
  const times: ModifiedTimes = { [relative(ROOT, thisFile)]: await modifiedMs(thisFile) }
  for (const [name, folder] of Object.entries(BUNDLES)) {
    const outfile = join(DIST, `${name}.cjs`)
    const { outputFiles } = await build({
      entryPoints: [join(ROOT, 'src', folder, 'main.ts')],
      outfile,
      write: false,
      absWorkingDir: ROOT,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      // The CLI also runs on the user's Node.js.
      target: name === 'cli' ? 'node20' : 'node24',
      minifyWhitespace: true,
      minifySyntax: true,
      // With minified names V8 takes almost twice as long to load the CLI, at every call.
      minifyIdentifiers: name !== 'cli',
      // Keeping names costs the agent 1.7 MB. The CLI has its own, and would only start later.
      keepNames: !CACHED_BUNDLES.includes(name),
      // Required by the licences of the bundled packages.
      legalComments: 'eof',
      banner: { js: BANNER },
      define: { 'import.meta.url': '__url' },
      // `serfnode build` uses it to bundle handlers, if it is installed.
      external: ['esbuild'],
      plugins: [recordTimes(times), embedScripts((path) => recordTime(times, path))],
      logLevel: 'silent',
    })
    const write = CACHED_BUNDLES.includes(name) ? writeWithLauncher : replace
    for (const { text } of outputFiles) await write(outfile, text, times)
  }
  await bundleDashboard(times)
  const licenses = await collectLicenses(ROOT, Object.keys(times))
  await replace(join(DIST, 'THIRD-PARTY-LICENSES'), licenses, times)
  await writeFile(join(DIST, 'sources.json'), JSON.stringify(times))
}
