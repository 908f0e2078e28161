// npm runs this after an install in a checkout, before it packs, and when it installs the command from
// a clone or from git. It builds what the package ships.
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { loadTypeScript } from './fresh-command.mjs'
import { exitIfUnsupported } from './supported.mjs'

exitIfUnsupported()

const { npm_command, npm_config_global, npm_config_location, _PACOTE_NO_PREPARE_ } = process.env
const isGlobal = npm_config_global === 'true' || npm_config_location === 'global'
const isTemporaryClone = _PACOTE_NO_PREPARE_ !== undefined

if (isGlobal && isTemporaryClone) {
  // npm would link the command to this clone, delete the clone, and report success.
  console.error(
    'npm cannot install this package globally from git. Run `npm pack` with that URL, then `npm install -g` with the file that it writes.',
  )
  process.exitCode = 1
} else if (isGlobal || npm_command === 'pack') {
  // In these cases npm has not installed the build tools. Standard output is for the name that `pack` prints.
  const withDeps = fileURLToPath(new URL('with-deps.mjs', import.meta.url))
  const stdio = ['ignore', process.stderr, process.stderr]
  process.exitCode =
    spawnSync(process.execPath, [withDeps, 'scripts/build-package.ts'], { stdio }).status ?? 1
} else if (await loadTypeScript()) {
  await import('./build-package.ts')
} else {
  // `npm ci --omit=dev` must not fail here.
  console.error('dist/ is not built, since its tools are missing; `npm ci` installs them')
}
