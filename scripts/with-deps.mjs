// Runs a script of this project from a fresh clone: checks the platform and Node.js, installs the
// dependencies if they are missing or out of date, then starts the script through tsx. Plain JavaScript
// without dependencies, because it runs before there are any.
import { spawn } from 'node:child_process'
import { statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { exitIfUnsupported } from './supported.mjs'

exitIfUnsupported()

const root = dirname(dirname(fileURLToPath(import.meta.url)))

const modifiedMs = (path) => statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs
// npm writes package-lock.json shortly after its list of installed packages.
const slackMs = 10_000
const installedMs = modifiedMs('node_modules/.package-lock.json')
const outdated =
  installedMs === undefined || installedMs + slackMs < (modifiedMs('package-lock.json') ?? 0)

const run = (command, args) =>
  new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd: root, stdio: 'inherit' })
    // The terminal sends Ctrl-C to both processes; the child decides when to exit.
    const forward = (signal) => child.kill(signal)
    const ignore = () => {}
    process.on('SIGTERM', forward).on('SIGINT', ignore)
    child.on('error', reject)
    child.on('close', (code, signal) => {
      process.off('SIGTERM', forward).off('SIGINT', ignore)
      resolve(signal ? 130 : code)
    })
  })

if (outdated) {
  console.log('Dependencies: npm ci (package-lock.json is newer than node_modules)')
  const started = Date.now()
  // Without scripts: `prepare` would build the whole package, and each program here builds what it needs.
  const options = ['--ignore-scripts', '--no-fund', '--no-audit']
  // An npm that runs this script passes its own options on in variables, as in `npm install -g`.
  const overrides = ['--global=false', '--location=project', '--dry-run=false', '--include=dev']
  const code = await run('npm', ['ci', ...options, ...overrides])
  if (code !== 0) {
    console.error('npm ci failed; see its output above.')
    process.exit(code)
  }
  console.log(`Dependencies: done (${((Date.now() - started) / 1000).toFixed(1)} s)`)
}

const [script, ...args] = process.argv.slice(2)
if (script === undefined) {
  console.error('usage: node scripts/with-deps.mjs SCRIPT.ts [argument...]')
  process.exit(2)
}
// Without `--`, Node.js would take an `--env-file` among the arguments for itself.
const nodeArgs = ['--import', 'tsx', '--', join(root, script), ...args]
process.exitCode = await run(process.execPath, nodeArgs)
