// @test tier=proof needs=docker,chromium,certutil
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { Page } from 'playwright-core'
import { findViolations, openBrowser } from '../../support/browser.ts'
import { ROOT } from '../../support/docs.ts'
import { eventually } from '../../support/eventually.ts'
import { MARIADB } from '../../support/lab/mariadb-recipe.ts'
import {
  openReplicatedDatabase,
  PROJECT,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildTools } from '../../support/tools-image.ts'

const WORDPRESS = 'serfnode-test-wordpress'
const SITE = 'https://blog.test'
const PICTURE = join(ROOT, 'docs/pictures/service.png')
const PASSWORD = 'correct-horse-battery-staple-9'

const blog = (route: object) => ({
  blog: {
    image: WORDPRESS,
    pull_policy: 'never',
    init: true,
    environment: { DB_PASSWORD: '$MARIADB_PASSWORD' },
    depends_on: { db: { condition: 'service_healthy' } },
    deploy: { placement: { constraints: ['node.hostname == h3'] } },
    'x-serfnode': {
      ingress: { url: SITE, hsts: true, compress: true, access_log: true, ...route },
    },
  },
})

describe("Debian's WordPress behind a route, with the MariaDB recipe", { skip: noLab() }, () => {
  let app: ReplicatedDatabase
  let browser: Awaited<ReturnType<typeof openBrowser>>
  let page: Page

  const openOutagePage = async (): Promise<string> => {
    assert.equal((await page.goto(`${SITE}/?p=1`))?.status(), 503)
    return page.getByRole('heading').innerText()
  }

  before(async () => {
    await buildTools(WORDPRESS, join(ROOT, 'test/support/wordpress'))
    app = await openReplicatedDatabase(MARIADB, [WORDPRESS])
    await app.laptop.write(
      `${PROJECT}/down.html`,
      '<!doctype html><title>Blog</title><h1>Zurück um 8</h1>',
    )
    await app.start(app.servers, blog({}))
    const site = {
      root: await app.serfnode('ingress', 'root'),
      address: app.lab.host('h1').address,
    }
    browser = await openBrowser(await app.laptop.pid(), site)
    page = await browser.window()
  })
  after(async () => {
    await browser?.close()
    await app?.close()
  })

  test('is installed, and Chromium logs in', async () => {
    await page.goto('http://blog.test')
    await page.getByLabel('Site Title').fill('A blog')
    await page.getByLabel('Username').fill('editor')
    await page.locator('#pass1').fill(PASSWORD)
    await page.getByLabel('Your Email').fill('editor@example.test')
    await page.getByRole('button', { name: 'Install WordPress' }).click()
    await page.getByRole('link', { name: 'Log In' }).click()
    // The page moves the focus after it has loaded.
    await page.locator('#user_login:focus').fill('editor')
    await page.locator('#user_pass').fill(PASSWORD)
    await page.getByRole('button', { name: 'Log In' }).click()
    await page.waitForURL(`${SITE}/wp-admin/`)
    const headers = await (await page.reload())?.allHeaders()
    assert.deepEqual(
      [headers?.['content-encoding'], headers?.['strict-transport-security']],
      ['gzip', 'max-age=31536000'],
    )
  })

  test('takes a picture, serves it, and has it in the database and in the access log', async () => {
    await page.goto(`${SITE}/wp-admin/media-new.php?browser-uploader`)
    await page.locator('#async-upload').setInputFiles(PICTURE)
    await page.locator('#html-upload').click()
    await page.waitForURL(`${SITE}/wp-admin/upload.php`)
    const url = await app.sql("select guid from wp_posts where post_type = 'attachment';")
    assert.deepEqual(await (await page.goto(url))?.body(), await readFile(PICTURE))
    const log = await app.serfnode('logs', '--access', 'blog.test')
    assert.match(
      log,
      new RegExp(
        ` h1 ${app.laptop.address} 302 POST blog.test/wp-admin/media-new.php .* shop/blog`,
      ),
    )
    assert.doesNotMatch(log, /browser-uploader|correct-horse/)
  })

  test('shows the default page while it is stopped', async () => {
    await app.serfnode('stop', 'blog')
    assert.equal(await eventually(openOutagePage), 'Temporarily unavailable')
    assert.deepEqual(await findViolations(page), [])
  })

  test('shows its own page when its server dies', async () => {
    await app.writeProject(blog({ outage_page: 'down.html' }))
    assert.match(await app.serfnode('up', '--no-deps', 'blog'), /^blog {2}https:\/\/blog\.test /m)
    assert.equal((await page.goto(`${SITE}/?p=1`))?.status(), 200)
    await app.lab.kill('h3')
    assert.equal(await openOutagePage(), 'Zurück um 8')
  })
})
