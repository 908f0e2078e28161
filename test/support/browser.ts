import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BrowserContextOptions, chromium, type Page } from 'playwright-core'
import { PATIENCE_MS } from './eventually.ts'

/** Launches the `chromium` on the PATH; with `pid`, in the network namespace of that process. */
export const openBrowser = async (pid?: number) => {
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-browser-'))
  const executablePath = join(folder, 'chromium')
  const prefix = pid === undefined ? '' : `nsenter --target ${pid} --net`
  await writeFile(executablePath, `#!/bin/sh\nexec ${prefix} chromium "$@"\n`, { mode: 0o755 })
  const args = ['--disable-gpu', '--disable-quic', '--no-proxy-server']
  const browser = await chromium
    .launch({ executablePath, args })
    .finally(() => rm(folder, { recursive: true }))
  return {
    /** Opens a blank window with its own cookies and storage. */
    window: async (options: BrowserContextOptions = {}): Promise<Page> => {
      const page = await browser.newPage({ viewport: { width: 1366, height: 768 }, ...options })
      page.setDefaultTimeout(PATIENCE_MS)
      return page
    },
    close: () => browser.close(),
  }
}

export const findRegion = (page: Page, name: string) => page.getByRole('region', { name }).first()

/** The visible text of a region of the page, as one line. */
export const regionText = (page: Page, name: string) => async (): Promise<string> =>
  (await findRegion(page, name).innerText()).replace(/\s+/g, ' ').trim()
