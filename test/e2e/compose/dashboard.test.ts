// @test tier=slow needs=docker,chromium

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { Page, Response } from 'playwright-core'
import { confirmAction, findRegion, findViolations, regionText } from '../../support/browser.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, replicasOn, run, up } from '../../support/lab/shop.ts'
import { openWorkstation, threeTiers } from '../../support/lab/workstation.ts'

const MARKUP = '<img src=x onerror=alert(1)>'

describe('the dashboard of two hosts, in a browser on a third machine', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let workstation: Awaited<ReturnType<typeof openWorkstation>>
  let page: Page
  let address: string
  const responses: Response[] = []
  const errors: Error[] = []

  const untilRegion = (region: string, text: RegExp) => untilMatch(regionText(page, region), text)
  /** Opens a detail view, which must be one click from the overview. */
  const visit = async (region: string, name: string | RegExp): Promise<void> => {
    await page.getByRole('banner').getByRole('link').click()
    await findRegion(page, region).getByRole('link', { name, exact: true }).click()
    await findRegion(page, 'History').waitFor()
  }
  const overview = async (text: RegExp) => {
    await page.getByRole('banner').getByRole('link').click()
    return untilRegion('Summary', text)
  }
  const performAction = async (verb: string, preview: RegExp, replicas?: string) => {
    const text = await confirmAction(page, verb, preview, replicas)
    await untilRegion('Actions', new RegExp(`^${verb} [^:]+: (done|the cluster has accepted)`))
    await page.getByRole('button', { name: 'Dismiss' }).click()
    await page.getByRole('button', { name: 'Dismiss' }).waitFor({ state: 'detached' })
    return text
  }
  const inDb = (script: string, ...flags: string[]) =>
    h2.docker('exec', ...flags, 'shop-db-1', 'sh', '-c', `exec >/proc/1/fd/1; ${script}`)

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    workstation = await openWorkstation(lab)
    page = await workstation.browser.window()
    page
      .on('response', (response) => responses.push(response))
      .on('pageerror', (error) => errors.push(error))
    address = await (await workstation.open('--control'))()
    await page.goto(address)
  })
  after(async () => {
    await workstation?.browser.close()
    await lab?.close()
  })

  test('shows a healthy cluster at once, loading at most 150 KB from one origin', async () => {
    await untilRegion(
      'Summary',
      /^(All is well|Running under heavy load) 2 hosts · 3 services · 4 replicas/,
    )
    await untilRegion('Services', /shop\/db has 1 of 1 ready db\.1 on h2/)
    await untilRegion(
      'Hosts',
      /h2 is up(, but overloaded)? · [\d.]+ CPU \d+ % of \d+ cores? (nearly )?(full )?Memory .* Disk [\d.]+ /,
    )
    await untilRegion('Releases', /shop\/\w+ release \d+: deployed, current/)
    const files = responses.filter((response) => response.request().method() === 'GET')
    const { length } = Buffer.concat(await Promise.all(files.map((response) => response.body())))
    assert.ok(length > 10_000 && length < 150_000, `${length} bytes`)
    assert.deepEqual(
      new Set(responses.map((response) => new URL(response.url()).origin)),
      new Set([new URL(address).origin]),
    )
    assert.deepEqual(await findViolations(page), [])
  })

  test('survives a reload, but is closed to a second browser and to other machines', async () => {
    await page.reload()
    await untilRegion('Summary', /^(All is well|Running under heavy load)/)
    const other = await workstation.browser.window()
    await other.goto(address)
    await untilMatch(regionText(other, 'Summary'), /^This address has expired/)
    assert.doesNotMatch(await other.content(), /shop/)
    await other.close()
    const { code } = await h2.tryExec([
      'curl',
      '-s',
      '--noproxy',
      '*',
      address.replace('127.0.0.1', workstation.host.address),
    ])
    assert.equal(code, 7)
  })

  test('shows why a replica runs on its host, its port, its metrics and its relations', async () => {
    await visit('Hosts', /^shop\/web\.1 /)
    await untilRegion('Facts', /Why there .*(fewest|tie-break)/)
    await untilRegion(
      'Relations',
      /web\.shop\.serf resolves to web\.1 on h\d web\.2 on h\d needs shop\/api/,
    )
    const [opened] = await Promise.all([
      page.context().waitForEvent('page'),
      page.getByRole('link', { name: /^port 80 at/ }).click(),
    ])
    await untilMatch(() => opened.innerText('body'), /^one /)
    await opened.close()
    await eventually(
      async () => {
        await fetchShop(h1)
        assert.match(
          await regionText(page, 'Last hour')(),
          /Memory [\d.]+ MB .* highest: [1-9]\d* a minute/,
        )
      },
      { every: 500 },
    )
    assert.deepEqual(await findViolations(page), [])
    await visit('Hosts', /^shop\/db\.1 /)
    assert.doesNotMatch(await untilRegion('Last hour', /none counted/), /\b0 (this|a) minute/)
  })

  test('escapes logs, labels and events, and searches a log by keyboard', async () => {
    await run(h1, 'label', 'h2', `note=${MARKUP}`)
    await run(h1, 'event', 'note', MARKUP)
    await inDb(`echo '${MARKUP}'; seq 600`)
    await visit('Hosts', 'h2')
    await untilRegion('Facts', /note=<img src=x/)
    await page.keyboard.press('Escape')
    await untilRegion('Recent changes', /event note: <img src=x/)
    await visit('Services', 'shop/db')
    assert.doesNotMatch(await untilRegion('Log of shop/db', / db\.1 600$/), /img/)
    await page.keyboard.type('/IMG')
    await untilRegion('Log of', /Pause [^<]*<img src=x onerror=alert\(1\)>$/)
    assert.equal(await page.locator('img').count(), 0)
    await page.getByRole('searchbox').fill('')
  })

  test('stays usable while a log floods, and shows its last line', async () => {
    await inDb('until [ -e /enough ]; do seq 2000; sleep 0.1; done; echo calm again', '-d')
    try {
      await untilRegion('Log of', /some are left out/)
      assert.ok((await page.getByRole('log').locator('div').count()) <= 500)
      await run(h1, 'stop', 'api')
      await untilMatch(() => page.title(), /^shop\/api is stopped/)
    } finally {
      await inDb('touch /enough')
    }
    await untilRegion('Log of', /calm again$/)
    await visit('Services', 'shop/api')
    await performAction(
      'Restart',
      /shop\/api is unavailable in the meantime\.\s+This affects shop\/web/,
    )
    await overview(/^(All is well|Running under heavy load)/)
  })

  test('scales, restarts, rolls back and drains as previewed', async () => {
    const web = async () =>
      (await replicasOn([h1, h2])).filter((replica) => replica.includes('web'))
    await visit('Services', 'shop/web')
    const [, host] =
      /starts on (h\d)/.exec(await performAction('Scale', /web\.3 starts on h/, '3')) ?? []
    await untilRegion('Replicas', new RegExp(`web\\.3 is running · ${host}`))
    await performAction('Scale', /web\.3 is removed/, '2')
    await untilEqual(async () => (await web()).length, 2)
    const old = await web()
    await performAction('Restart', /Each waits until/)
    assert.deepEqual(
      (await web()).filter((replica) => old.includes(replica)),
      [],
    )
    await up(h1, threeTiers('two'))
    await untilRegion('History', /uses .*being updated/)
    await performAction('Roll back', /It differs in: \$TEXT\./)
    await untilRegion('History', /uses .*being rolled back/)
    await untilRegion('Summary', /has 2 of 2 ready/)
    await untilMatch(() => fetchShop(h1), /^one /)
    // Only a rollback that has finished is undone by the next.
    await untilMatch(() => run(h2, 'history', 'web'), /^SERVICE .*\n.* deployed +rollback to /)
    await run(h2, 'rollback', 'web')
    await untilMatch(() => fetchShop(h1), /^two /)
    await visit('Hosts', 'h2')
    await performAction('Drain', /db\.1 remains on h2[\s\S]*web\.\d moves from h2 to h1/)
    await untilRegion('Runs here', /^Runs here shop\/db\.1 is running$/)
    await performAction('Undrain', /takes new replicas/)
    await overview(/^(All is well|Running under heavy load)/)
  })

  test('shows a node with a failing child, the reason, and how to remove the node', async () => {
    const children = {
      mailer: { image: IMAGE, entrypoint: ['sh', '-c', 'echo no password; exit 3'] },
    }
    await h2.write('/srv/mail.yml', JSON.stringify({ children }))
    await startNode(h2, {
      role: 'mail',
      env: { NODE_NAME: 'post' },
      args: ['-v', '/srv/mail.yml:/serfnode.yml:ro'],
    })
    await untilRegion(
      'Summary',
      /^post is not serving .*mailer is in a crash-loop: .*code 3.*no password/,
    )
    await visit('Nodes', /^mailer /)
    await untilRegion('Log of mailer', /no password/)
    await run(h2, 'rm', '-f', 'mail')
    const [suggestedCommand = ''] =
      /serf force-leave \S+/.exec(await overview(/^post is unreachable.*force-leave/)) ?? []
    await h1.docker('exec', 'serfnode-host', ...suggestedCommand.split(' '))
    await overview(/^(All is well|Running under heavy load)/)
  })

  test('fits a phone, which gets it over HTTPS and read-only', async () => {
    const phone = await workstation.browser.window({
      viewport: { width: 360, height: 700 },
      ignoreHTTPSErrors: true,
    })
    await phone.goto(await (await workstation.open('--listen', workstation.host.address))())
    assert.match(phone.url(), /^https:/)
    await findRegion(phone, 'Services').getByRole('link', { name: 'shop/api' }).click()
    await phone.getByRole('button', { name: 'Restart…' }).click()
    await untilMatch(() => phone.getByRole('dialog').innerText(), /is read-only/)
    assert.equal(await phone.evaluate('document.documentElement.scrollWidth'), 360)
    await phone.close()
    // One process remains for the other window.
    await untilEqual(
      async () => (await h1.docker('top', 'serfnode-host')).split('serfnode bridge').length <= 2,
      true,
    )
  })

  test('shows without scrolling what a partition affects, since when and what to do, and when it ends', async () => {
    await lab.split(['h1'], ['h2'])
    await untilRegion(
      'Summary',
      /^h2 is unreachable, so shop\/db is down 1 of 3 services down · 1 of 2 hosts unreachable check that h2 .* host rm h2 Copy gives up .* Why .* waits for h2, which has its data Since .*ago\) Affects shop\/db shop\/api shop\/web/,
    )
    const { y = 0, height = Infinity } = (await findRegion(page, 'Summary').boundingBox()) ?? {}
    assert.ok(y + height <= 768, `it ends at ${y + height}`)
    assert.deepEqual(await findViolations(page), [])
    await lab.heal()
    await untilRegion('Summary', /^(All is well|Running under heavy load).* Last problem/)
    await untilRegion('Recent changes', /h2 is up.* h2 is unreachable/)
  })

  test('fails over to the other host during a partition, and back', async () => {
    const banner = () => page.getByRole('banner').innerText()
    await lab.cut({ host: 'h1', how: 'input' })
    await untilMatch(banner, /as h2 sees it/)
    await untilRegion('Summary', /h1 is unreachable/)
    await lab.heal()
    await untilMatch(
      banner,
      /(All is well|Running under heavy load)\s+cluster default, as h1 sees it/,
    )
  })

  test('fails over when its host dies, and still accepts actions', async () => {
    await lab.kill('h1')
    await untilRegion(
      'Summary',
      /^h1 is unreachable .* Why it is down, or the network is partitioned/,
    )
    assert.match(await page.getByRole('banner').innerText(), /as h2 sees it/)
    await visit('Services', 'shop/web')
    await untilRegion('History', /web\.\d goes to h2: h1 was unreachable/)
    await performAction('Scale', /web\.3 starts on h2/, '3')
    await untilRegion('Summary', /has 3 of 3 ready/)
  })

  test('never looks healthy while no node answers, and recovers with the first one', async () => {
    await lab.kill('h2')
    await overview(/^Looking for a node that answers/)
    await lab.boot('h2')
    await untilRegion('Summary', /h1 is unreachable/)
    assert.deepEqual(errors, [])
  })
})
