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

const MANUAL = [
  'README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md') && !name.startsWith('internals/'))
    .map((name) => `docs/${name}`),
]
const read = (page: string): string => readFileSync(join(root, page), 'utf8')

test('the whole manual has at most 100,000 words', () => {
  const words = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .flatMap((name) => read(`docs/${name}`).trim().split(/\s+/)).length
  assert.ok(words <= 100_000, `${words} words: delete what a page repeats`)
})

test('the manual has at most 30,000 words outside the reference', () => {
  const guides = MANUAL.filter((page) => !page.startsWith('docs/reference/'))
  const words = guides.flatMap((page) => read(page).trim().split(/\s+/)).length
  assert.ok(words <= 30_000, `${words} words: move exact rules to docs/reference`)
})

test('only the page on upgrading has notes on older versions', () => {
  const NOTE = /(?<!musl )\b(before|since|version|release) 1\.\d|\b1\.\d(\.\d)? or (older|later)/i
  assert.deepEqual(
    MANUAL.filter((page) => NOTE.test(read(page))),
    ['docs/operate/upgrading.md'],
  )
})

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
