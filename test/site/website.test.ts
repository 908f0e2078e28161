// @test tier=slow needs=chromium,actionlint

import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { REFERENCE_GROUPS } from '../../scripts/docs/commands/groups.ts'
import { programPath } from '../../scripts/setup/conda.ts'
import { ROOT } from '../../scripts/setup/paths.ts'
import { tryRun } from '../../scripts/setup/run.ts'
import { findShellcheck } from '../../scripts/setup/shellcheck.ts'
import { openBrowser } from '../support/browser.ts'
import { untilMatch } from '../support/eventually.ts'
import { freePort } from '../support/free-port.ts'
import { startProgram, untilPrinted } from '../support/running-program.ts'

const SITE = join(ROOT, 'site')
const BUILT = join(SITE, 'dist')
/** What the workflow has. */
const ENV = {
  GITHUB_SERVER_URL: 'https://forge.test',
  GITHUB_REPOSITORY: 'ann/serfnode',
  GITHUB_SHA: 'abc',
  SITE_BASE: '/serfnode',
}
const FILES_URL = 'https://forge.test/ann/serfnode/blob/abc/'

const run = async (program: string, args: string[], cwd = ROOT, env = ENV) => {
  const { code, stdout, stderr } = await tryRun(program, args, { cwd, env, timeoutMs: 900_000 })
  return { code, output: stdout + stderr }
}

const succeed = async (program: string, ...args: string[]): Promise<string> => {
  const { code, output } = await run(program, args)
  assert.equal(code, 0, output)
  return output
}

/** Builds the site's code with other pages, outside any workflow. */
const buildSmallSite = async (t: TestContext, startPage: string) => {
  const root = await mkdtemp(join(tmpdir(), 'sntest-site-'))
  t.after(() => rm(root, { recursive: true, force: true }))
  const site = join(root, 'site')
  const filter = (path: string) => !['node_modules', 'dist', '.cache'].includes(basename(path))
  await cp(SITE, site, { recursive: true, filter })
  await cp(join(ROOT, 'tsconfig.json'), join(root, 'tsconfig.json'))
  await symlink(join(SITE, 'node_modules'), join(site, 'node_modules'))
  const pages = {
    'README.md': startPage,
    'reference/README.md': '# Reference\n\n## `--env-file` and Node.js\n\n## 2 a_b\n\n## 2 a_b\n',
    'internals/README.md': '# Internals\n',
  }
  for (const [page, text] of Object.entries(pages)) {
    await mkdir(dirname(join(root, 'docs', page)), { recursive: true })
    await writeFile(join(root, 'docs', page), text)
  }
  return { site, ...(await run('npm', ['run', 'build'], site, { ...ENV, GITHUB_SHA: '' })) }
}

describe('the website', () => {
  let browser: Awaited<ReturnType<typeof openBrowser>>

  before(async () => {
    await succeed('npm', 'run', 'site')
    browser = await openBrowser()
  })
  after(() => browser?.close())

  /** Serves a built site as `npm run site:preview` does, and opens its start page. */
  const visit = async (t: TestContext, site: string) => {
    const port = await freePort()
    const vite = join(SITE, 'node_modules/.bin/vite')
    const server = startProgram(vite, ['preview', site, `--port=${port}`, '--strictPort'], ENV)
    t.after(() => {
      server.kill()
      return server.ended
    })
    await untilPrinted(server, /http:\/\/127\.0\.0\.1/)
    const page = await browser.window()
    t.after(() => page.close())
    const problems: string[] = []
    page.on('pageerror', ({ message }) => problems.push(message))
    page.on('console', (line) => line.type() === 'error' && problems.push(line.text()))
    await page.goto(`http://127.0.0.1:${port}/serfnode/`)
    // Until Vue has taken over, the button of the search does nothing.
    await page.waitForFunction(`document.querySelector('#app').__vue_app__`)
    return { page, problems }
  }

  test('has every page, and each link in its HTML leads to an element or to a file of the repository', () => {
    const pages = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
      .concat(REFERENCE_GROUPS.map(({ file }) => `reference/${file}`))
      .filter((name) => name.endsWith('.md'))
      .map((name) => name.replace(/README\.md$/, 'index.md').replace(/\.md$/, '.html'))
    const html = new Map(pages.map((page) => [page, readFileSync(join(BUILT, page), 'utf8')]))
    const isAlive = ({ href, pathname, hash, hostname }: URL): boolean => {
      if (href.startsWith(FILES_URL))
        return existsSync(join(ROOT, href.slice(FILES_URL.length).replace(hash, '')))
      if (hostname !== 'site.test') return true
      const target = html.get(pathname.replace(/\/$/, '/index.html').replace('/serfnode/', ''))
      return target?.includes(hash ? ` id="${hash.slice(1)}"` : '') ?? false
    }
    const links = [...html].flatMap(([page, text]) =>
      [...text.matchAll(/<a [^>]*?href="([^"]*)"/g)].map(
        ([, href = '']) => new URL(href, `http://site.test/serfnode/${page}`),
      ),
    )
    assert.deepEqual(links.filter((link) => !isAlive(link)).map(String), [])
    assert.ok(links.some(({ href }) => href === `${FILES_URL}examples/shop/README.md`))
  })

  test('finds a section by its words, and opens it', async (t) => {
    const { page, problems } = await visit(t, SITE)
    await page.getByRole('button', { name: 'Search' }).click()
    await page.getByRole('searchbox').fill('host takeover')
    await page.getByRole('link', { name: /serfnode host takeover$/ }).click()
    await page.waitForURL(/\/serfnode\/reference\/cli-hosts\.html#serfnode-host-takeover$/)
    await page.waitForFunction(`{
      const top = document.querySelector('#serfnode-host-takeover')?.getBoundingClientRect().top
      top > 0 && top < innerHeight
    }`)
    await page.locator('.VPSidebar').getByRole('link', { name: 'Glossary' }).click()
    await untilMatch(() => page.title(), /^Glossary/)
    assert.deepEqual(problems, [])
  })

  test("shows text as it is written, and has GitHub's anchors", async (t) => {
    const text = `<name> is {{ a.b }} or \${VAR:-1}, <b>, :100: and import.meta.env.MODE in {file}`
    const anchors = ['--env-file-and-nodejs', '2-a_b', '2-a_b-1']
    const blocks = [
      '# Start\n\n<!-- tour -->',
      text,
      `\`${text}\``,
      `\`\`\`yaml\n${text}\n\`\`\``,
      `    ${text}`,
      `| a |\n|---|\n| <!-- mark -->${text} |`,
      '[outside](../tsconfig.json)',
      ...anchors.map((anchor) => `[inside](reference/README.md#${anchor})`),
    ]
    const { site, code, output } = await buildSmallSite(t, blocks.join('\n\n'))
    assert.equal(code, 0, output)
    assert.match(output, /Links that leave docs\/ are plain text/)
    const { page, problems } = await visit(t, site)
    const shown = await page.locator('main').innerText()
    assert.equal(shown.split(text).length - 1, 5, shown)
    assert.doesNotMatch(shown, /tour|mark/)
    assert.match(shown, /^outside$/m)
    assert.equal(await page.getByRole('link', { name: 'outside' }).count(), 0)
    assert.deepEqual(problems, [])
  })

  test('is not built with a dead link or anchor, and names each with its line', async (t) => {
    const start =
      '# Start\n\nA\n[page](gone.md)\n\n| a |\n|---|\n| [anchor](reference/README.md#gone) |\n\n[file](../src/gone.ts)\n'
    const { code, output } = await buildSmallSite(t, start)
    assert.notEqual(code, 0)
    assert.match(output, /README\.md:4: dead link gone\.md: there is no docs\/gone\.md/)
    assert.match(output, /README\.md:8: dead link reference\/README\.md#gone: .* no such heading/)
    assert.match(output, /README\.md:10: dead link \.\.\/src\/gone\.ts: there is no src\/gone\.ts/)
  })

  test('has code whose types are right, and is not in the npm package', async () => {
    await succeed(join(ROOT, 'node_modules/.bin/tsc'), '-p', 'site', '--singleThreaded')
    const { files, devDependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
    assert.doesNotMatch([...files, ...Object.keys(devDependencies)].join(' '), /\bsite\b|vite/)
    assert.doesNotMatch(readFileSync(join(SITE, 'package-lock.json'), 'utf8'), /"resolved"/)
  })
})

test("the repository's workflows pass actionlint, and their commands ShellCheck", async () => {
  const shellcheck = await findShellcheck()
  assert.ok(shellcheck, 'ShellCheck is missing')
  const folder = join(ROOT, '.github/workflows')
  const files = readdirSync(folder).map((name) => join(folder, name))
  await succeed(programPath('actionlint'), `-shellcheck=${shellcheck}`, ...files)
})
