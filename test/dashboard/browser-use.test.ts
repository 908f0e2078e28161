// @test tier=slow needs=chromium

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Page } from 'playwright-core'
import type { DashboardBackups } from '../../src/dashboard/protocol.ts'
import { previousLog } from '../runtime/logs/previous-log.ts'
import { findRegion } from '../support/browser.ts'
import { untilEqual, untilMatch } from '../support/eventually.ts'
import { useDashboardPage } from './dashboard-page.ts'
import { fakeCluster, logAt, SINCE } from './fake-cluster.ts'
import { createShop } from './shop-fixture.ts'

const MARKUP = '<img src=x>'

describe('using the dashboard of a fake cluster, in a browser', () => {
  const shop = createShop()
  const previousLogs = [previousLog()]
  const cluster = fakeCluster(shop.members, {
    '/hosts': () => shop.hosts,
    '/projects': () => ({ services: shop.services }),
    '/children/web-1/logs': logAt(1, 4),
    '/children/web-2/logs': logAt(2),
    '/previous-logs': () => previousLogs,
  })
  let page: Page
  const { untilRegion, visit, assertSound } = useDashboardPage(cluster.links, (opened) => {
    page = opened
  })

  test('keeps a search through Back and a reload, and leaves it by Esc', async () => {
    const search = page.getByRole('searchbox')
    await page.getByLabel('Find by name').fill('web')
    await findRegion(page, 'Services').getByRole('link', { name: 'shop/web', exact: true }).click()
    await page.getByLabel('Search the log').fill('line4')
    await page.reload()
    await untilRegion('Log of', /Previous containers [^a-z]*(\w+ \d+ \S+ )?web\.1 line4$/)
    await page.goBack()
    await untilEqual(() => search.inputValue(), 'web')
    await page.goForward()
    await page.getByLabel('Search the log').press('Escape')
    await untilRegion('Log of', /line1.*line4$/)
    await search.press('Escape')
    await findRegion(page, 'Hosts').waitFor()
  })

  test('scales by Enter, explains a bad number, and shows the failure on another page', async () => {
    await visit('Services', 'shop/web')
    await page.getByRole('button', { name: 'Scale…' }).click()
    const dialogText = () => page.getByRole('dialog').innerText()
    await page.getByRole('spinbutton').fill('-1')
    await untilMatch(dialogText, /enter a whole number from 0 to 1000/)
    await page.getByRole('spinbutton').fill('4')
    await untilMatch(dialogText, /No replica is started/)
    await page.keyboard.press('Enter')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    await visit('Hosts', 'h2')
    await untilMatch(
      () => page.getByRole('alert').innerText(),
      /^Scale shop\/web to 4 has failed: /,
    )
    await assertSound()
    await page.getByRole('button', { name: 'Dismiss' }).click()
    await page.getByRole('alert').waitFor({ state: 'detached' })
  })

  test('rolls back to what its dialog shows after a deploy', async () => {
    const deploy = (version: string): void => {
      Object.assign(shop.services[0]!, {
        previous: { image: `web:${version}`, version, differs: [] },
      })
      cluster.changed()
    }
    deploy('1')
    await visit('Services', 'shop/web')
    await page.getByRole('button', { name: 'Roll back…' }).click()
    await untilMatch(() => page.getByRole('dialog').innerText(), /back to web:1/)
    deploy('2')
    await untilRegion('Facts', /Rollback to web:2/)
    await untilMatch(() => page.getByRole('dialog').innerText(), /back to web:2/)
    const [request] = await Promise.all([
      page.waitForRequest('**/act'),
      page.getByRole('button', { name: 'Roll back', exact: true }).click(),
    ])
    assert.equal(request.postDataJSON().version, '2')
    await page.getByRole('button', { name: 'Dismiss' }).click()
  })

  test('shows the window of a database, a failed rehearsal, and storage that does not answer', async () => {
    Object.assign(shop.job, { backup: { series: 'a' } })
    cluster.changed()
    await visit('Jobs', 'shop/backup')
    await untilRegion('Backups', /Could not be read: the fake cluster has no engine/)
    const backups = [{ id: 'b1', time: SINCE, isFaulty: true, details: MARKUP }]
    const json: DashboardBackups = {
      repository: { oldest: undefined, rehearsal: { time: SINCE, has_failed: true }, backups },
      windows: [{ service: 'db', from: SINCE, until: SINCE }],
      errors: [],
    }
    await page.route('**/backups', (route) => route.fulfill({ json }))
    await page.getByRole('button', { name: 'Read again' }).click()
    await untilRegion(
      'Backups',
      /^Backups Reaches back to no complete .* rehearsal failed, .* Any time db, from .* until .* b1 <img/,
    )
    await assertSound()
  })

  test('adds a container that is replaced meanwhile, and keeps the chosen one through a reload', async () => {
    await visit('Services', 'shop/web')
    await page.getByRole('button', { name: 'Previous containers' }).click()
    const choice = page.getByRole('combobox', { name: 'Container' })
    const [first, id] = [await choice.inputValue(), 'c2']
    previousLogs.push(previousLog({ id, ended: '2099-01-01T00:00:00.000Z' }, 'newer'))
    await choice.locator(`[value="${id}"]`).first().waitFor({ state: 'attached' })
    await page.reload()
    await untilEqual(() => choice.inputValue(), first)
    await choice.selectOption(id)
    await page.reload()
    await untilEqual(() => choice.inputValue(), id)
  })
})
