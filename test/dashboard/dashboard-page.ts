import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before } from 'node:test'
import type { Page } from 'playwright-core'
import { DIST } from '../../scripts/setup/paths.ts'
import type { NodeLinks } from '../../src/dashboard/link.ts'
import { serveDashboard } from '../../src/dashboard/server/serve-dashboard.ts'
import { findRegion, findViolations, openBrowser, regionText } from '../support/browser.ts'
import { untilMatch } from '../support/eventually.ts'

/** Shows the dashboard in a window of a phone's width, for the tests of the surrounding `describe`. */
export const useDashboardPage = (links: NodeLinks, onOpen: (page: Page) => void) => {
  const end = new AbortController()
  let browser: Awaited<ReturnType<typeof openBrowser>>
  let page: Page

  before(async () => {
    const dashboard = await serveDashboard({
      links,
      listenAddress: { host: '127.0.0.1', port: 0 },
      assetDir: join(DIST, 'page'),
      mayControl: true,
      commandPrefix: 'serfnode -c shop',
      onAction: () => {},
      signal: end.signal,
    })
    browser = await openBrowser()
    page = await browser.window({
      viewport: { width: 360, height: 700 },
      permissions: ['clipboard-read', 'clipboard-write'],
    })
    await page.goto(dashboard.invite())
    onOpen(page)
  })
  after(async () => {
    end.abort()
    await browser?.close()
  })

  return {
    untilRegion: (region: string, text: RegExp) => untilMatch(regionText(page, region), text),
    visit: async (region: string, name: string): Promise<void> => {
      await page.keyboard.press('Escape')
      await findRegion(page, region).getByRole('link', { name, exact: true }).click()
    },
    /** The page is accessible, fits a phone, and has rendered no markup of the cluster. */
    assertSound: async (): Promise<void> => {
      assert.deepEqual(await findViolations(page), [])
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360)
      assert.equal(await page.locator('img').count(), 0)
    },
  }
}
