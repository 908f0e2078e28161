import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BrowserContextOptions, chromium, type Page } from 'playwright-core'
import { PATIENCE_MS, untilMatch } from './eventually.ts'
import { runLocally } from './lab/programs.ts'

/** A root in PEM that the user has installed (`needs=certutil`), and the address of all names in `.test`. */
type BrowserSite = { root: string; address: string }

/** Launches the `chromium` on the PATH; with `pid`, in the network namespace of that process. */
export const openBrowser = async (pid?: number, site?: BrowserSite) => {
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-browser-'))
  const executablePath = join(folder, 'chromium')
  const prefix = pid === undefined ? '' : `nsenter --target ${pid} --net`
  await writeFile(executablePath, `#!/bin/sh\nexec ${prefix} chromium "$@"\n`, { mode: 0o755 })
  const args = ['--disable-gpu', '--disable-quic', '--no-proxy-server']
  const removeFolder = () => rm(folder, { recursive: true, force: true, maxRetries: 3 })
  const launch = async () => {
    if (!site) return chromium.launch({ executablePath, args })
    await installRoot(folder, site.root)
    args.push(`--host-resolver-rules=MAP *.test ${site.address}`)
    return chromium.launch({ executablePath, args, env: { ...process.env, HOME: folder } })
  }
  const browser = await launch().catch(async (error: unknown) => {
    await removeFolder()
    throw error
  })
  return {
    /** Opens a blank window with its own cookies and storage. */
    window: async (options: BrowserContextOptions = {}): Promise<Page> => {
      const page = await browser.newPage({ viewport: { width: 1366, height: 768 }, ...options })
      page.setDefaultTimeout(PATIENCE_MS)
      return page
    },
    close: () => browser.close().finally(removeFolder),
  }
}

const installRoot = async (home: string, root: string): Promise<void> => {
  const store = join(home, '.pki/nssdb')
  await mkdir(store, { recursive: true })
  await runLocally('certutil', ['-d', `sql:${store}`, '-N', '--empty-password'])
  await runLocally('certutil', ['-d', `sql:${store}`, '-A', '-a', '-n', 'root', '-t', 'C,,'], {
    input: root,
  })
}

const AXE = createRequire(import.meta.url).resolve('axe-core/axe.min.js')

/** The accessibility rules that the page violates, in dark and light mode. */
export const findViolations = async (page: Page): Promise<string[]> => {
  await page.evaluate(await readFile(AXE, 'utf8'))
  const violations: string[] = []
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    violations.push(
      ...(await page.evaluate<string[]>(
        `axe.run({ preload: false }).then((all) => all.violations.map((one) => one.id + ' ' + one.nodes[0].html))`,
      )),
    )
  }
  return violations
}

export const findRegion = (page: Page, name: string) => page.getByRole('region', { name }).first()

/** The visible text of a region of the page, as one line. */
export const regionText = (page: Page, name: string) => async (): Promise<string> =>
  (await findRegion(page, name).innerText()).replace(/\s+/g, ' ').trim()

/** Presses a button of the dashboard, and confirms once its preview matches. Resolves to that preview. */
export const confirmAction = async (
  page: Page,
  verb: string,
  preview: RegExp,
  replicas?: string,
): Promise<string> => {
  await page.getByRole('button', { name: `${verb}…`, exact: true }).click()
  if (replicas) await page.getByRole('spinbutton').fill(replicas)
  const text = await untilMatch(() => page.getByRole('dialog').innerText(), preview)
  await page.getByRole('button', { name: verb, exact: true }).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  return text
}
