import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cliIndexPage, cliReferencePages } from '../../../scripts/docs/commands/command-pages.ts'
import { globalOptions } from '../../../src/cli/compose/global-options.ts'
import { ALIASES, COMMANDS } from '../../../src/cli/registry.ts'

const pages = await cliReferencePages()
const allText = Object.values(pages).join('\n')
const names = Object.keys(COMMANDS).filter((name) => !ALIASES[name])

const toAnchor = (heading: string): string => heading.toLowerCase().replaceAll(' ', '-')

const sectionOf = (anchor: string): string =>
  allText.split(/^##+ /m).find((text) => toAnchor(text.split('\n')[0] ?? '') === anchor) ?? ''

const rowsOf = (anchor: string): string[] => sectionOf(anchor).match(/^- `-.*/gm) ?? []

/** The rows that a reader finds in a section, and by following its references once. */
const findRows = (anchor: string): string[] => [
  ...rowsOf(anchor),
  ...(sectionOf(anchor).match(/^(- \[|All of these commands ).*/gm) ?? [])
    .flatMap((line) => [...line.matchAll(/\(cli\.md#(.*?)\)/g)])
    .flatMap(([, set = '']) => rowsOf(set)),
  ...[...sectionOf(anchor).matchAll(/^- As for .*?#(.*?)\): (.*)/gm)].flatMap(
    ([, other = '', flags = '']) =>
      rowsOf(other).filter((row) => flags.includes(`\`${/--[\w-]+/.exec(row)?.[0]}\``)),
  ),
]

test('each command has its section on one page, to which the index links', () => {
  for (const name of names) {
    const files = Object.keys(pages).filter((file) =>
      pages[file]?.includes(`\n## serfnode ${name}\n`),
    )
    assert.equal(files.length, 1, name)
    assert.ok(pages['cli.md']?.includes(`(${files[0]}#serfnode-${toAnchor(name)})`), name)
  }
})

test('the section of a command leads to each of its options, and to no other', async () => {
  const sections = [{ name: 'compose', options: globalOptions() }]
  for (const name of names) sections.push({ name, options: (await COMMANDS[name]!()).options })
  for (const { name, options } of sections) {
    const shown = options.filter(({ hidden }) => !hidden)
    const rows = findRows(`serfnode-${toAnchor(name)}`)
    assert.equal(rows.length, shown.length, name)
    for (const { flags, description } of shown) {
      const isFound = rows.some((row) => row.startsWith(`- \`${flags}\`: ${description}`))
      assert.ok(isFound, `${name}: ${flags}`)
    }
  }
})

test('the pages explain shared options once, and name each alias', () => {
  for (const flags of ['--project-directory <folder>', '--force-recreate', '--no-interactive'])
    assert.equal(allText.split(`- \`${flags}\`:`).length, 2, flags)
  for (const alias of [...Object.keys(ALIASES), 'jobs'])
    assert.ok(allText.includes(`Alias: \`serfnode ${alias}\``), alias)
})

test('the index in docs/ names each command, and leads to its help', () => {
  const index = cliIndexPage()
  for (const name of names) assert.ok(index.includes(`\`${name.replace(/^compose /, '')}\``), name)
  assert.match(index, /`serfnode help COMMAND`/)
})
