import assert from 'node:assert/strict'
import { test } from 'node:test'
import { globalOptions } from '../../src/cli/compose/global-options.ts'
import { cliReferencePage } from '../../src/cli/help/reference-page.ts'
import { ALIASES, COMMANDS } from '../../src/cli/registry.ts'

const page = await cliReferencePage()

const sectionOf = (anchor: string): string =>
  page
    .split(/^##+ /m)
    .find((text) => text.split('\n')[0]?.toLowerCase().replaceAll(' ', '-') === anchor) ?? ''

const rowsOf = (anchor: string): string[] => sectionOf(anchor).match(/^\| `-.*/gm) ?? []

/** The rows that a reader finds in a section, and by following its references once. */
const findRows = (anchor: string): string[] => [
  ...rowsOf(anchor),
  ...(sectionOf(anchor).match(/^(Shared:|All of these commands) .*/gm) ?? [])
    .flatMap((line) => [...line.matchAll(/\(#(.*?)\)/g)])
    .flatMap(([, set = '']) => rowsOf(set)),
  ...[...sectionOf(anchor).matchAll(/^As for .*?\(#(.*?)\): (.*)/gm)].flatMap(
    ([, other = '', flags = '']) =>
      rowsOf(other).filter((row) => flags.includes(`\`${/--[\w-]+/.exec(row)?.[0]}\``)),
  ),
]

test('the section of a command leads to each of its options, and to no other', async () => {
  const sections = [{ anchor: 'compose', options: globalOptions() }]
  for (const [name, load] of Object.entries(COMMANDS)) {
    const anchor = `serfnode-${name.replaceAll(' ', '-')}`
    if (!ALIASES[name]) sections.push({ anchor, options: (await load()).options })
  }
  for (const { anchor, options } of sections) {
    const shown = options.filter(({ hidden }) => !hidden)
    const rows = findRows(anchor).map((row) => row.replaceAll('\\|', '|'))
    assert.equal(rows.length, shown.length, anchor)
    for (const { flags, description } of shown) {
      const isFound = rows.some((row) => row.startsWith(`| \`${flags}\` | ${description}`))
      assert.ok(isFound, `${anchor}: ${flags}`)
    }
  }
})

test('the page explains shared options once, and names each alias', () => {
  for (const flags of ['--project-directory <folder>', '--force-recreate', '--no-interactive'])
    assert.equal(page.split(`| \`${flags}\` |`).length, 2, flags)
  for (const alias of Object.keys(ALIASES)) assert.ok(page.includes(`\`serfnode ${alias}\``), alias)
})
