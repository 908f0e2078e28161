// @test tier=slow needs=chromium

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Page } from 'playwright-core'
import { previousLog } from '../runtime/logs/previous-log.ts'
import { findRegion, findViolations, regionText } from '../support/browser.ts'
import { untilEqual } from '../support/eventually.ts'
import { FAILURE, ingressView, urlView, VALID } from '../views/ingress-fixture.ts'
import { useDashboardPage } from './dashboard-page.ts'
import { fakeCluster, logAt, SINCE } from './fake-cluster.ts'
import { createShop, replica } from './shop-fixture.ts'

const MARKUP = '<img src=x>'
const RUN = {
  id: 'r1',
  host: 'h2',
  state: 'failed',
  planned: SINCE,
  manual: false,
  started: SINCE,
  duration_ms: 4_200,
  exit_code: 3,
  output: [MARKUP],
}
const RELEASE = {
  project: 'shop',
  service: 'web',
  id: 'a',
  number: 2,
  time: SINCE,
  image: { name: 'web:2', id: 'a', mark: 'a' },
  outcome: 'deployed',
  is_current: true,
}
const ALERTS = {
  alerts: [
    { id: 'a', summary: 'h3 is lost', severity: 'critical', state: 'open', sent: SINCE },
    { id: 'b', summary: 'h2 is degraded', severity: 'warning', state: 'resolving' },
  ],
  receivers: [{ name: 'ntfy at example.com', projects: ['shop'], error: MARKUP }],
}
const RISK = { host: 'h1', services: ['shop/db'], sources: ['shop/db'] }
const RISKS = [
  { ...RISK, code: 'writable-folder', subject: './data' },
  { ...RISK, code: 'absolute-path', subject: MARKUP },
]
const minutes = Array.from({ length: 38 }, (_, index) => ({
  at: index * 60_000,
  cpu: index,
  memory: 1.5e9,
  connections: index,
}))
const machine = { cores: 4, memory_total: 8e9, disk: { free: 30e9, total: 40e9 }, minutes }

describe('the dashboard of a fake cluster, in a browser', () => {
  const shop = createShop()
  const cluster = fakeCluster(shop.members, {
    '/hosts': () => shop.hosts,
    '/projects': () => ({ services: shop.services }),
    '/moments': () => ({ moments: [] }),
    '/jobs': () => ({ jobs: [{ ...shop.job, runs: [RUN] }] }),
    '/alerts': () => ALERTS,
    '/releases': () => ({ releases: [RELEASE] }),
    '/risks': () => ({ hosts: 3, risks: RISKS }),
    '/usage': () => ({ usage: { 'shop/web/1': minutes }, machine }),
    '/children/web-1/logs': logAt(1, 4),
    '/children/web-2/logs': logAt(2),
    '/children/web-3/logs': logAt(3),
    '/previous-logs': () => [previousLog({ hook: MARKUP, truncated: true }, MARKUP)],
  })
  let page: Page
  const { untilRegion, visit, assertSound } = useDashboardPage(cluster.links, (opened) => {
    page = opened
  })

  test("shows what one host's death would stop", async () => {
    await untilRegion(
      'If a host dies',
      /would stop 1 service\. shop\/db needs h1: writable mount of \.\/data .* convert \.\/data Copy/,
    )
    await assertSound()
  })

  test('does not say that all is well while a CPU is full', async () => {
    machine.minutes = [{ ...minutes[0]!, cpu: 100 }]
    await untilRegion('Summary', /^Running under heavy load/)
    machine.minutes = minutes
  })

  test('shows alerts, releases and the figures of hosts', async () => {
    await untilRegion('Summary', /^All is well 3 hosts · 2 services · 1 job/)
    await untilRegion(
      'Alerts',
      /unreachable · open, sent .* resolving, not sent .*ntfy.* failed: <img/,
    )
    await untilRegion('Releases', /shop\/web release 2: deployed, current .* web:2/)
    await untilRegion(
      'Hosts',
      /h2 is up · 10\.0\.0\.2 CPU 37 % of 4 cores Memory 1\.5 GB of 8\.0 GB Disk 10 GB of 40 GB/,
    )
    await visit('Hosts', 'h2')
    await untilRegion('Last hour', /100\.0 % 0 −60 min .* 8\.0 GB 0 −60 min/)
  })

  test("shows a service's URLs with their certificates, and links only to web addresses", async () => {
    const name = `${'long'.repeat(15)}.test`
    const certificate = { ...VALID, failure: { ...FAILURE, reason: MARKUP } }
    const urls = [urlView({ name, certificate }), urlView({ url: 'ftp://shop.test' })]
    Object.assign(shop.hosts, { ingress: ingressView(['current'], urls) })
    cluster.changed()
    await page.keyboard.press('Escape')
    await untilRegion('Summary', /could not be renewed/)
    await untilRegion('Services', /https:\/\/longlong/)
    await assertSound()
    for (const text of ['LONGLONG', `https://${name}/cart`]) {
      await page.getByRole('searchbox').fill(text)
      await untilEqual(() => page.getByRole('heading', { level: 3 }).allInnerTexts(), ['shop/web'])
    }
    await visit('Services', 'shop/web')
    await untilRegion(
      'URLs',
      /served by h1 · ACME certificate, valid until 2027-04-01 · the renewal has failed: <img/,
    )
    assert.equal(
      await findRegion(page, 'URLs').getByRole('link').getAttribute('href'),
      `https://${name}`,
    )
    await assertSound()
    Object.assign(shop.hosts, { ingress: undefined })
    cluster.changed()
  })

  test("shows a service's restarts, autoscaling, scaled curves and merged log", async () => {
    await visit('Services', 'shop/web')
    await untilRegion('Facts', /Restarts 3/)
    await untilRegion(
      'Autoscaling',
      /1 to 4 replicas.* On hold figures are missing .* from 1 to 2: CPU/,
    )
    await untilRegion('Last hour', /highest: 37\.0 % 50\.0 % 0 −60 min/)
    await untilRegion('Log of', /line4$/)
    shop.hosts.replicas.push(replica('web', 3, 'h2'))
    cluster.changed()
    await untilEqual(
      async () => (await regionText(page, 'Log of')()).match(/web\.\d line\d/g)?.join(),
      'web.1 line1,web.2 line2,web.3 line3,web.1 line4',
    )
    await assertSound()
  })

  test("shows a job's schedule and runs, and no actions", async () => {
    Object.assign(shop.job, {
      failure: { type: 'failed', planned: SINCE, reason: 'exited with code 3' },
    })
    cluster.changed()
    await visit('Jobs', 'shop/backup')
    await untilRegion('Summary', /^job shop\/backup has failed.* due at \w+ \d+ [\d:]+: exited/)
    await untilRegion('Schedule', /0 3 \* \* \* UTC Next run .*\(in \d+ days\)/)
    await untilRegion('Last runs', /failed on h2 · 4\.2 s · exit code 3 Output <img/)
    assert.equal(await page.getByRole('button', { name: '…' }).count(), 0)
    await assertSound()
  })

  test('shows the age of the last good backup', async () => {
    for (const [last_good, expected] of [
      [undefined, /^Schedule Last good backup none yet/],
      [new Date(Date.now() - 3 * 3_600_000).toISOString(), /Last good backup .*\(3 h.* ago\)/],
    ] as const) {
      Object.assign(shop.job, { backup: { series: 'a', last_good } })
      cluster.changed()
      await untilRegion('Schedule', expected)
    }
    Object.assign(shop.job, { backup: undefined })
  })

  test('leads with the cause, warns of data loss, and copies a command', async () => {
    shop.loseH3()
    cluster.changed()
    await page.keyboard.press('Escape')
    const text = await untilRegion(
      'Summary',
      /^h3 is unreachable, so shop\/db is down .* host rm h3 Copy gives up .* Why .* has its data/,
    )
    assert.deepEqual(text.match(/is unreachable|db is down/g), ['is unreachable', 'db is down'])
    assert.equal(await findRegion(page, 'Services').locator('.ok').count(), 0)
    await page.getByRole('button', { name: 'Copy serfnode -c shop host rm h3' }).click()
    await untilEqual(
      () => page.evaluate('navigator.clipboard.readText()'),
      'serfnode -c shop host rm h3',
    )
    await assertSound()
  })

  test('shows the log of a failed container as text', async () => {
    await visit('Services', 'shop/web')
    await page.getByRole('button', { name: 'Previous containers' }).click()
    await untilRegion(
      'Log of shop/web',
      /release 2: exited with code 1.* size limit .*<img src=x>$/,
    )
    await assertSound()
  })

  test("has all steps for two databases on a phone's first screen, each with its warning", async () => {
    await page.keyboard.press('Escape')
    shop.addDatabases('orders')
    cluster.changed()
    await page.setViewportSize({ width: 375, height: 667 })
    await untilRegion('Summary', /orders are down 2 of 3 services down · 1 of 3 hosts unreachable/)
    await page.evaluate('scrollTo(0, 0)')
    const steps = page.getByRole('list', { name: 'To do' }).first()
    const { y = 0, height = Infinity } = (await steps.boundingBox()) ?? {}
    assert.ok(y + height <= 667, `they end at ${y + height}`)
    const withCommand = await steps.locator('li:has(code)').all()
    assert.ok(withCommand.length > 1)
    for (const step of withCommand) assert.equal(await step.locator('.loss').count(), 1)
  })

  test('says first when a copy takes over, and shows each URL that fails without a tick', async () => {
    const failover_at = new Date(Date.now() + 600_000).toISOString()
    Object.assign(shop.hosts.custody.standbys[0]!, { failover: true, failover_at })
    const urls = [...'abcdef'].map((name) => urlView({ name: `${name}.test`, service: 'db' }))
    Object.assign(shop.hosts, { ingress: ingressView(['current'], [...urls, urlView()]) })
    cluster.changed()
    await untilRegion(
      'Summary',
      /hosts unreachable unless h3 returns first, the standby copy of shop\/db takes over by itself on h2 at [^(]+\(in \d+ min\) .*orders does not take over by itself: it has no failover/,
    )
    const lists = findRegion(page, 'Services').getByRole('list', { name: 'URLs' })
    const counts = ['a', '.down', '.warn', '.ok'].map((each) => lists.locator(each).count())
    assert.deepEqual(await Promise.all(counts), [7, 6, 1, 0])
    assert.deepEqual(await findViolations(page), [])
  })

  test('says in words that a CPU is full', async () => {
    machine.minutes = [{ ...minutes[0]!, cpu: 100 }]
    await untilRegion('Hosts', /h2 is up, but overloaded · \S+ CPU 100 % of 4 cores full Memory/)
    await untilRegion('Summary', /h2 is overloaded: CPU at 100 %/)
  })
})
