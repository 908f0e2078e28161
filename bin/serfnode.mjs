#!/bin/sh
':' //; for _sn do shift; case $_sn in --env-file*) _sn=serfnode:$_sn; esac; set -- "$@" "$_sn"; done
':' //; _SERFNODE_ENV="$({ grep -az '^\([0-9]\|[^=]*[^[:alnum:]_=]\)' | base64; } 2>/dev/null </proc/self/environ)"; export _SERFNODE_ENV
':' //; exec node -- "$0" "$@"

// The lines above are comments to Node.js, and all that `sh` runs. They keep our arguments from Node.js
// (see src/lib/launcher/hidden-flags.ts). `env -S` could pass on only `--`, and BusyBox lacks it.
//
// Starts the command: dist/cli.cjs, which a package brings along and a checkout makes of its sources.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { exitIfUnsupported } from '../scripts/supported.mjs'

exitIfUnsupported()

// dash passes on no variable with a name like `discovery.type`, so those come encoded.
for (const entry of Buffer.from(process.env._SERFNODE_ENV ?? '', 'base64')
  .toString()
  .split('\0')) {
  const [name, value] = entry.split(/=(.*)/s)
  if (value !== undefined) process.env[name] ??= value
}
delete process.env._SERFNODE_ENV

const pathOf = (file) => fileURLToPath(new URL(`../${file}`, import.meta.url))

const start = async () => {
  try {
    process.cwd()
  } catch ({ code }) {
    console.error(
      `serfnode: the current folder is gone or unreadable (${code}); change to another one`,
    )
    process.exit(1)
  }
  let program = pathOf('dist/cli.cjs')
  if (existsSync(pathOf('src/cli/main.ts'))) {
    const { freshCommand } = await import('../scripts/fresh-command.mjs')
    try {
      program = await freshCommand()
    } catch (error) {
      console.error(`serfnode: ${error.message}`)
      process.exit(1)
    }
  }
  // `import` would first look through the whole bundle for the names that it exports.
  if (program.endsWith('.cjs')) createRequire(import.meta.url)(program)
  else await import(pathToFileURL(program).href)
}

const words = process.argv.slice(2)
if (words.length === 1 && ['-V', '--version'].includes(words[0])) {
  // Answered here, since it needs nothing of the program.
  const { version } = JSON.parse(readFileSync(pathOf('package.json'), 'utf8'))
  try {
    // `console.log` would ignore a full disk.
    writeFileSync(1, `${version}\n`)
  } catch ({ code, message }) {
    if (code !== 'EPIPE') console.error(`error: cannot write the output: ${message}`)
    process.exit(code === 'EPIPE' ? 0 : 1)
  }
} else {
  await start()
}
