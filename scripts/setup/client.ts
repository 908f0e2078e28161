import { execFile } from 'node:child_process'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import { DIST, ROOT } from './paths.ts'

const SOURCE = join(ROOT, 'src/api/client/index.ts')

/** Builds the module and the types for `import ... from 'serfnode'` outside a checkout. */
export const buildClient = async (outDir = join(DIST, 'client')): Promise<void> => {
  await build({
    entryPoints: [SOURCE],
    outfile: join(outDir, 'index.js'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    logLevel: 'silent',
  })
  const require = createRequire(import.meta.url)
  // Not bin/tsc: before 20.10, Node.js runs no ES module that lacks an extension.
  const compiler = join(dirname(require.resolve('typescript/package.json')), 'lib/tsc.js')
  const output = ['--ignoreConfig', '--declaration', '--emitDeclarationOnly', '--types', 'node']
  const language = ['--module', 'nodenext', '--target', 'es2023', '--strict']
  const imports = ['--rewriteRelativeImportExtensions', '--outDir', outDir]
  await promisify(execFile)(
    process.execPath,
    [compiler, SOURCE, ...output, ...language, ...imports],
    {
      cwd: ROOT,
      timeout: 120_000,
    },
  )
}
