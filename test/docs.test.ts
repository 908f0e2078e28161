import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'

const root = resolve(import.meta.dirname, '..')

/** The commands in the shell blocks of a page, with continuation lines joined. */
const shellCommands = (page: string): string[] =>
  [...readFileSync(join(root, page), 'utf8').matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm)]
    .filter(([, language = '']) => /^(sh)?$/.test(language))
    .flatMap(([, , block = '']) => block.replace(/\\\n\s*/g, '').split('\n'))

test('every node that the docs start has a restart policy, to survive a power loss', () => {
  const docs = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).filter(
    (name) => name.endsWith('.md'),
  )
  const pages = ['README.md', 'templates/README.md', ...docs.map((name) => `docs/${name}`)]
  const started = pages.flatMap(shellCommands).filter((command) => /docker run -d /.test(command))
  assert.ok(started.length > 5)
  assert.deepEqual(
    started.filter((command) => !command.includes('--restart unless-stopped')),
    [],
  )
})
