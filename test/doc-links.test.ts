import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { test } from 'node:test'
import { cliReferencePages } from '../scripts/docs/commands/command-pages.ts'

const ROOT = resolve(import.meta.dirname, '..')

/** The pages that only the website has, as if they were in docs/. */
const SITE_PAGES = new Map(
  Object.entries(await cliReferencePages()).map(([name, text]) => [`docs/reference/${name}`, text]),
)

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

const filesBelow = (folder: string, pattern: RegExp): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => pattern.test(file))
    .map((file) => join(folder, file))

const PAGES = [
  ...readdirSync(ROOT).filter((file) => file.endsWith('.md')),
  ...['docs', 'bench', 'examples', 'src', 'templates'].flatMap((dir) => filesBelow(dir, /\.md$/)),
]

/** The anchors that a Markdown renderer gives the headings of a page. */
const anchors = (text: string): string[] =>
  [...text.matchAll(/^#+ (.*)/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )

/** The targets of a page's relative links and pictures, by their paths in the project. */
const links = (page: string, text = read(page)): { file: string; anchor: string | undefined }[] =>
  [...text.matchAll(/(?:\]\(|<img src=")([^)#:\s"]*)(?:#([^)]*))?[)"]/g)].map(
    ([, path, anchor]) => ({ file: path ? join(dirname(page), path) : page, anchor }),
  )

test('every link in the docs points to a file, and to a heading that it has', () => {
  const broken = PAGES.flatMap((page) =>
    links(page)
      .filter(
        ({ file, anchor }) =>
          !existsSync(join(ROOT, file)) || (anchor && !anchors(read(file)).includes(anchor)),
      )
      .map(({ file, anchor }) => `${page}: ${file}${anchor ? `#${anchor}` : ''}`),
  )
  assert.deepEqual(broken, [])
})

test("every link on the website's pages of commands points to a page, and to a heading that it has", () => {
  const broken = [...SITE_PAGES]
    .flatMap(([page, text]) => links(page, text))
    .filter(({ file, anchor }) => {
      const headings = anchors(SITE_PAGES.get(file) ?? read(file))
      return anchor && !headings.includes(anchor)
    })
  assert.deepEqual(broken, [])
})

test('the tables of contents list every page of the manual', () => {
  const contents = ['docs/README.md', 'docs/reference/README.md', 'docs/internals/README.md']
  const listed = [
    'docs/README.md',
    ...contents.flatMap((page) => links(page)).map(({ file }) => file),
  ]
  assert.deepEqual(
    filesBelow('docs', /\.md$/).filter((page) => !listed.includes(page)),
    [],
  )
})

test('every page that a message or comment names exists', () => {
  const missing = ['src', 'image', 'templates', 'recipes', 'deploy']
    .flatMap((folder) => filesBelow(folder, /\.(tsx?|ya?ml|md|sh)$/))
    .flatMap((file) => [...read(file).matchAll(/\bdocs\/[\w/-]+\.md/g)].map(([page]) => page))
    .filter((page) => !existsSync(join(ROOT, page)))
  assert.deepEqual(missing, [])
})
