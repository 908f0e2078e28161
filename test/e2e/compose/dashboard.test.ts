// @test tier=slow needs=docker,chromium long

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { after, before, describe, test } from 'node:test'
import type { Page, Response } from 'playwright-core'
import { findRegion, regionText } from '../../support/browser.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop as answerOf, replicasOn, run, up } from '../../support/lab/shop.ts'
import { openWorkstation, threeTiers } from '../../support/lab/workstation.ts'

const MARKUP = '<img src=x onerror=alert(1)>'
const AXE = createRequire(import.meta.url).resolve('axe-core/axe.min.js')

/** The rules of accessibility that the page breaks, in light and dark. */
const barriersOf = async (page: Page): Promise<string[]> => {
  await page.evaluate(await readFile(AXE, 'utf8'))
  const found: string[] = []
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    found.push(
      ...(await page.evaluate<string[]>(
        `axe.run({ preload: false }).then((all) => all.violations.map((one) => one.id + ' ' + one.nodes[0].html))`,
      )),
    )
  }
  return found
}

describe('two hosts, seen in a browser from a third machine', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let at: Awaited<ReturnType<typeof openWorkstation>>
  let page: Page
  let address: string
  const answers: Response[] = []
  const errors: Error[] = []

  const sees = (region: string, text: RegExp) => untilMatch(regionText(page, region), text)
  /** One click from the overview. */
  const visit = async (region: string, name: string | RegExp): Promise<void> => {
    await page.getByRole('banner').getByRole('link').click()
    await findRegion(page, region).getByRole('link', { name, exact: true }).click()
    await findRegion(page, 'History').waitFor()
  }
  const overview = async (text: RegExp) => {
    await page.getByRole('banner').getByRole('link').click()
    return sees('Summary', text)
  }
  const order = async (verb: string, preview: RegExp, replicas?: string): Promise<string> => {
    await page.getByRole('button', { name: `${verb}…`, exact: true }).click()
    if (replicas) await page.getByRole('spinbutton').fill(replicas)
    const text = await untilMatch(() => page.getByRole('dialog').innerText(), preview)
    await page.getByRole('button', { name: verb, exact: true }).click()
    await sees('Summary', new RegExp(`${verb}: the cluster has accepted the request`))
    return text
  }
  const inDb = (script: string, ...flags: string[]) =>
    h2.docker('exec', ...flags, 'shop-db-1', 'sh', '-c', `exec >/proc/1/fd/1; ${script}`)

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    at = await openWorkstation(lab)
    page = await at.browser.window()
    page
      .on('response', (answer) => answers.push(answer))
      .on('pageerror', (error) => errors.push(error))
    address = await (await at.open('--control'))()
    await page.goto(address)
  })
  after(async () => {
    await at?.browser.close()
    await lab?.close()
  })

  test('are well at first sight, in at most 150 KB from one place', async () => {
    await sees('Summary', /^All is well 2 hosts · 3 services · 4 replicas/)
    await sees('Services', /shop\/db has 1 of 1 ready db\.1 on h2/)
    const files = answers.filter((one) => one.request().method() === 'GET')
    const { length } = Buffer.concat(await Promise.all(files.map((one) => one.body())))
    assert.ok(length > 10_000 && length < 150_000, `${length} bytes`)
    assert.deepEqual(
      new Set(answers.map((one) => new URL(one.url()).origin)),
      new Set([new URL(address).origin]),
    )
    assert.deepEqual(await barriersOf(page), [])
  })

  test('are shown again after a reload, but not to a second browser or another machine', async () => {
    await page.reload()
    await sees('Summary', /^All is well/)
    const other = await at.browser.window()
    await other.goto(address)
    await untilMatch(regionText(other, 'Summary'), /^This address has expired/)
    assert.doesNotMatch(await other.content(), /shop/)
    await other.close()
    const { code } = await h2.tryExec([
      'curl',
      '-s',
      '--noproxy',
      '*',
      address.replace('127.0.0.1', at.desk.address),
    ])
    assert.equal(code, 7)
  })

  test('show why a replica is there, its port, its figures and its relations', async () => {
    await visit('Hosts', /^shop\/web\.1 /)
    await sees('Facts', /Why there .*(fewest|tie-break)/)
    await sees('Relations', /web\.shop\.serf leads to web\.1 on h\d web\.2 on h\d needs shop\/api/)
    const [opened] = await Promise.all([
      page.context().waitForEvent('page'),
      page.getByRole('link', { name: /^port 80 at/ }).click(),
    ])
    await untilMatch(() => opened.innerText('body'), /^one /)
    await opened.close()
    await eventually(
      async () => {
        await answerOf(h1)
        assert.match(
          await regionText(page, 'Last hour')(),
          /Memory [\d.]+ MB .* highest: [1-9]\d* a minute/,
        )
      },
      { every: 500 },
    )
    assert.deepEqual(await barriersOf(page), [])
  })

  test('show logs, labels and events as text, and search a log by keyboard', async () => {
    await run(h1, 'label', 'h2', `note=${MARKUP}`)
    await run(h1, 'event', 'note', MARKUP)
    await inDb(`echo '${MARKUP}'; seq 400`)
    await visit('Hosts', 'h2')
    await sees('Facts', /note=<img src=x/)
    await page.keyboard.press('Escape')
    await sees('Lately', /event note: <img src=x/)
    await visit('Services', 'shop/db')
    assert.doesNotMatch(await sees('Log of shop/db.1', / 400$/), /img/)
    await page.keyboard.type('/IMG')
    await sees('Log of', /Pause [^<]*<img src=x onerror=alert\(1\)>$/)
    assert.equal(await page.locator('img').count(), 0)
    await page.getByRole('searchbox').fill('')
  })

  test('stay usable while a log floods, and show its last line', async () => {
    await inDb('until [ -e /enough ]; do seq 2000; sleep 0.1; done; echo calm again', '-d')
    try {
      await sees('Log of', /some are left out/)
      assert.ok((await page.getByRole('log').locator('div').count()) <= 500)
      await run(h1, 'stop', 'api')
      await untilMatch(() => page.title(), /^shop\/api is stopped/)
    } finally {
      await inDb('touch /enough')
    }
    await sees('Log of', /calm again$/)
    await visit('Services', 'shop/api')
    await order('Restart', /shop\/api does not answer meanwhile\.\s+This affects shop\/web/)
    await overview(/^All is well/)
  })

  test('scale, restart, roll back and drain as they said they would', async () => {
    const web = async () => (await replicasOn([h1, h2])).filter((one) => one.includes('web'))
    await visit('Services', 'shop/web')
    const [, host] = /starts on (h\d)/.exec(await order('Scale', /web\.3 starts on h/, '3')) ?? []
    await sees('Replicas', new RegExp(`web\\.3 runs · ${host}`))
    await order('Scale', /web\.3 is removed/, '2')
    await untilEqual(async () => (await web()).length, 2)
    const old = await web()
    await order('Restart', /Each waits until/)
    assert.deepEqual(
      (await web()).filter((one) => old.includes(one)),
      [],
    )
    await up(h1, threeTiers('two'))
    await sees('History', /uses .*being updated/)
    await order('Roll back', /It differs in: \$TEXT\./)
    await sees('History', /uses .*being rolled back/)
    await sees('Summary', /has 2 of 2 ready/)
    await untilMatch(() => answerOf(h1), /^one /)
    await run(h2, 'rollback', 'web')
    await untilMatch(() => answerOf(h1), /^two /)
    await visit('Hosts', 'h2')
    await order('Drain', /db\.1 remains on h2[\s\S]*web\.\d moves from h2 to h1/)
    await sees('Runs here', /^Runs here shop\/db\.1 runs$/)
    await order('Undrain', /takes new replicas/)
    await overview(/^All is well/)
  })

  test('show a node whose child keeps failing, with the reason, and how to get rid of it', async () => {
    const children = {
      mailer: { image: IMAGE, entrypoint: ['sh', '-c', 'echo no password; exit 3'] },
    }
    await h2.write('/srv/mail.yml', JSON.stringify({ children }))
    await startNode(h2, {
      role: 'mail',
      env: { NODE_NAME: 'post' },
      args: ['-v', '/srv/mail.yml:/serfnode.yml:ro'],
    })
    await sees('Summary', /^post does not serve .*mailer keeps failing: .*code 3.*no password/)
    await visit('Nodes', /^mailer /)
    await sees('Log of mailer', /no password/)
    await run(h2, 'rm', '-f', 'mail')
    const [advised = ''] =
      /serf force-leave \S+/.exec(await overview(/^post is missing.*force-leave/)) ?? []
    await h1.docker('exec', 'serfnode-host', ...advised.split(' '))
    await overview(/^All is well/)
  })

  test('fit a phone, which gets them encrypted and may only look', async () => {
    const phone = await at.browser.window({
      viewport: { width: 360, height: 700 },
      ignoreHTTPSErrors: true,
    })
    await phone.goto(await (await at.open('--listen', at.desk.address))())
    assert.match(phone.url(), /^https:/)
    await findRegion(phone, 'Services').getByRole('link', { name: 'shop/api' }).click()
    await phone.getByRole('button', { name: 'Restart…' }).click()
    await untilMatch(() => phone.getByRole('dialog').innerText(), /may only look/)
    assert.equal(await phone.evaluate('document.documentElement.scrollWidth'), 360)
    await phone.close()
    // One is left for the other window.
    await untilEqual(
      async () => (await h1.docker('top', 'serfnode-host')).split('serfnode open').length <= 2,
      true,
    )
  })

  test('say without scrolling what a cut has hit, since when and what to do, and that it is over', async () => {
    await lab.split(['h1'], ['h2'])
    await sees(
      'Summary',
      /^shop\/db is down.* waits for h2, which has its data Since .*ago\) Affects shop\/api shop\/web To do Bring h2 back.* h2 is missing/,
    )
    const { y = 0, height = Infinity } = (await findRegion(page, 'Summary').boundingBox()) ?? {}
    assert.ok(y + height <= 768, `it ends at ${y + height}`)
    assert.deepEqual(await barriersOf(page), [])
    await lab.heal()
    await sees('Summary', /^All is well.* Last trouble/)
    await sees('Lately', /h2 is up.* h2 is gone/)
  })

  test('go on through the other host while the one that is asked is cut off, and come back', async () => {
    const banner = () => page.getByRole('banner').innerText()
    await lab.cut({ host: 'h1', how: 'input' })
    await untilMatch(banner, /as h2 sees it/)
    await sees('Summary', /h1 is missing/)
    await lab.heal()
    await untilMatch(banner, /All is well\s+cluster default, as h1 sees it/)
  })

  test('go on through the other host when the one that is asked dies, and still take orders', async () => {
    await lab.kill('h1')
    await sees('Summary', /^h1 is missing .*h1 is missing Why it is dead or cut off/)
    assert.match(await page.getByRole('banner').innerText(), /as h2 sees it/)
    await visit('Services', 'shop/web')
    await sees('History', /web\.\d goes to h2: h1 was gone/)
    await order('Scale', /web\.3 starts on h2/, '3')
    await sees('Summary', /has 3 of 3 ready/)
  })

  test('never look well when no node answers, and are back with the first one', async () => {
    await lab.kill('h2')
    await overview(/^Looking for a node that answers/)
    await lab.boot('h2')
    await sees('Summary', /h1 is missing/)
    assert.deepEqual(errors, [])
  })
})
