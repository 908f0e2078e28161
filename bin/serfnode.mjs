#!/usr/bin/env node
// Starts the command: dist/cli.cjs, which a package brings along and a checkout makes of its sources.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'

const [major, minor] = process.versions.node.split('.').map(Number)
if (major < 20 || (major === 20 && minor < 6)) {
  console.error(`serfnode: Node.js 20.6 or newer is needed, this is ${process.versions.node}`)
  process.exit(1)
}

const pathOf = (file) => fileURLToPath(new URL(`../${file}`, import.meta.url))

const start = async () => {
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
