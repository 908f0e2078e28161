// @test tier=proof needs=docker,chromium,minio

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { Page } from 'playwright-core'
import {
  confirmAction,
  findRegion,
  findViolations,
  openBrowser,
  regionText,
} from '../../support/browser.ts'
import { untilMatch } from '../../support/eventually.ts'
import {
  APP,
  openReplicatedVolume,
  type ReplicatedVolume,
} from '../../support/lab/replicated-volume.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildBackupImage, startS3Server } from '../../support/lab/s3-server.ts'
import { readInvitations } from '../../support/lab/workstation.ts'

const WEB = { ...APP, command: ['sleep', 'infinity'], volumes: ['files:/files'], scale: 2 }

describe('the dashboard of three hosts with data, in a browser', { skip: noLab() }, () => {
  let app: ReplicatedVolume
  let browser: Awaited<ReturnType<typeof openBrowser>>
  let page: Page
  const errors: Error[] = []

  const untilRegion = (region: string, text: RegExp) => untilMatch(regionText(page, region), text)
  const visit = async (region: string, name: string): Promise<void> => {
    await page.keyboard.press('Escape')
    await findRegion(page, region).getByRole('link', { name, exact: true }).click()
    await findRegion(page, 'History').waitFor()
  }
  const untilCopies = async (whole: number): Promise<void> => {
    await page.keyboard.press('Escape')
    await untilRegion('Replicated volumes', new RegExp(`shop_files has ${whole} of 3 copies whole`))
  }
  const banner = () => page.getByRole('banner').innerText()

  before(async () => {
    app = await openReplicatedVolume([await buildBackupImage()])
    const s3 = await startS3Server(app.laptop)
    await app.found()
    await app.writeProject({ web: WEB }, undefined, { 'x-serfnode': { backup: s3.settings } })
    await app.serfnode('up')
    const invite = await readInvitations(await app.spawn('open', '--control', '--no-browser'))
    browser = await openBrowser(await app.laptop.pid())
    page = await browser.window()
    await page.on('pageerror', (error) => errors.push(error)).goto(await invite())
  })
  after(async () => {
    await browser?.close()
    await app?.close()
  })

  test('shows the copies of a replicated volume, each with its host', async () => {
    await untilCopies(3)
    await visit('Replicated volumes', 'shop/files-copy')
    const copies = await untilRegion('Replicas', /( shop\/files-copy\.\d is whole · h\d){3}/)
    assert.deepEqual(copies.match(/h\d/g)?.sort(), ['h1', 'h2', 'h3'])
  })

  test('shows a backup once it is taken, how far back they reach, and the last rehearsal', async () => {
    await visit('Jobs', 'shop/serfnode-backup')
    await untilRegion('Backups', /Could not be read: .*repository/)
    await app.serfnode('backup', 'now')
    const [{ id, time, rehearsed }] = JSON.parse(await app.serfnode('backup', 'ls', '--json'))
    await untilRegion(
      'Backups',
      new RegExp(`^Backups Reaches back to .* Last rehearsal passed, .* ${id} complete .* whole`),
    )
    const times = await findRegion(page, 'Backups').locator('dd time').all()
    assert.deepEqual(await Promise.all(times.map((each) => each.getAttribute('datetime'))), [
      time,
      rehearsed,
    ])
    await untilRegion('Schedule', /Last good backup .* ago\)/)
    assert.doesNotMatch(await page.content(), /lab-(secret|password)/)
    assert.deepEqual(await findViolations(page), [])
  })

  test('drains a host as previewed, and shows on each page that a second drain has failed', async () => {
    await visit('Hosts', 'h2')
    await confirmAction(page, 'Drain', /files-copy\.\d remains on h2: .*stop/)
    await untilRegion('Actions', /^Drain h2: the cluster has accepted/)
    await untilCopies(2)
    await visit('Hosts', 'h3')
    await confirmAction(page, 'Drain', /files-copy\.\d remains on h3/)
    await page.keyboard.press('Escape')
    await page.reload()
    await untilMatch(
      () => page.getByRole('alert').innerText(),
      /^Drain h3 has failed: h3 cannot be drained: it would stop files-copy/,
    )
    await page.getByRole('button', { name: 'Dismiss' }).click()
    await visit('Hosts', 'h2')
    await confirmAction(page, 'Undrain', /takes new replicas/)
    await untilCopies(3)
  })

  test('switches to another node when its host dies, and still has the copies and backups', async () => {
    const [, host = ''] = /as (h\d) sees it/.exec(await banner()) ?? []
    await app.lab.kill(host)
    await untilMatch(banner, new RegExp(`as (?!${host})h\\d sees it`))
    await untilRegion('Summary', new RegExp(`^${host} is unreachable`))
    await untilCopies(2)
    await visit('Jobs', 'shop/serfnode-backup')
    await untilRegion('Backups', /^Backups Reaches back to .* Last rehearsal passed/)
    assert.deepEqual(errors, [])
  })
})
