// @test tier=fast needs=none

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { VERSION } from '../src/lib/version.ts'
import { isNewerVersion } from '../src/spec/versions/version-floor.ts'
import { ROOT } from './support/docs.ts'
import { RELEASE_COMMITS } from './support/released.ts'

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

const HEADINGS: string[] = read('CHANGELOG.md').match(/(?<=^## ).*/gm) ?? []
/** A commit cannot name itself, so the one that releases a version has its heading, and no row yet. */
const RELEASED = [
  ...new Set([...(HEADINGS[0] === VERSION ? [VERSION] : []), ...RELEASE_COMMITS.keys()]),
]

/** Any number of three parts, and one of two after a word that introduces a version. */
const VERSION_NUMBER =
  /(?<![\w./:-])\d+\.\d+\.\d+(?!\w|\.\d)|(?<=\b(?:before|since|from|of|to|versions?|releases?|Serfnode) )\d+\.\d+(?!\w|\.\d| (?:ms|s|[kMG]i?B|%|times)(?!\w))/gi
const OTHER_PROGRAM = /\b(musl|Consul|TLS) (before )?$/

/** The numbers in a text that look like versions of Serfnode, and were not released. */
const findUnreleased = (text: string): string[] =>
  [...text.matchAll(VERSION_NUMBER)]
    .filter(({ index }) => !OTHER_PROGRAM.test(text.slice(Math.max(0, index - 20), index)))
    .map(([number]) => number)
    .filter((number) => number.split('.')[0] === VERSION.split('.')[0])
    .filter((number) => !RELEASED.includes(number))

test('the changelog has a heading for what is unreleased, and then one for each release', () => {
  assert.deepEqual(HEADINGS, RELEASED.includes(VERSION) ? RELEASED : ['Unreleased', ...RELEASED])
})

test("the package's version has no suffix, and is not lower than that of any release", () => {
  assert.match(VERSION, /^\d+\.\d+\.\d+$/)
  for (const release of RELEASED)
    assert.ok(release === VERSION || isNewerVersion(VERSION, release), release)
})

test('the README, the changelog and the docs name released versions only', () => {
  const docs = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`)
  const mentions = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', ...docs].flatMap((page) =>
    findUnreleased(read(page)).map((number) => `${page}: ${number}`),
  )
  assert.deepEqual(mentions, [])
})

test('an unreleased version is told from a release, an address, a time and another program', () => {
  const unreleased = 'Hosts before 1.7.0, since 1.11, or h1 up 1.8.0. It needs 1.10.0.'
  assert.deepEqual(findUnreleased(unreleased), ['1.7.0', '1.11', '1.8.0', '1.10.0'])
  const others = '1.9.4 at 1.2.3.4, web:1.5.0, up to 1.5 s, musl before 1.2.4, Docker 28.5.2'
  assert.deepEqual(findUnreleased(others), [])
})

test('in the docs and the sources, only the table of releases names their commits', () => {
  const patterns = [...RELEASE_COMMITS.values()].flatMap((commit) => ['-e', commit.slice(0, 7)])
  const files = execFileSync(
    'grep',
    ['-rl', ...patterns, 'README.md', 'CHANGELOG.md', 'docs', 'src'],
    { cwd: ROOT, encoding: 'utf8' },
  )
  assert.equal(files, 'docs/internals/releases.md\n')
})
