// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { buildDatabases, DATABASES } from '../../support/databases.ts'
import { snippet } from '../../support/docs.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

describe('the commands of the guide to production', { skip: noLab() }, () => {
  let lab: Lab
  let receiver: LabReceiver
  /** `outside` is no host of the cluster. */
  let [h1, h2, outside] = [] as unknown as [LabHost, LabHost, LabHost]

  const follow = (host: LabHost, heading: string, ...env: string[]) =>
    followGuide(
      host,
      snippet('guides/production.md', heading, 'sh').replace('10.0.0.6', h2.address),
      [`DEPLOY_HOST=root@${h2.address}`, ...env],
    )
  const sql = (statement: string) =>
    h1.docker('exec', 'shop-db-1', 'psql', '-U', 'postgres', '-Atc', statement)
  const buildWeb = async (host: LabHost, version: string) => {
    const command = JSON.stringify(serving(version).entrypoint).replaceAll('$$', '$')
    await host.write('/srv/web/Dockerfile', `FROM ${BASE}\nENV TEXT=${version}\nCMD ${command}\n`)
    await host.docker('build', '-t', `web:${version}`, '/srv/web')
  }

  before(async () => {
    await buildDatabases()
    lab = await openLab({ hosts: 3, images: [IMAGE, BASE, DATABASES] })
    ;[h1, h2, outside] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    receiver = await startReceiver(outside)
    const ssh = await openSsh(lab)
    const env = `NTFY_URL=${receiver.url}/ntfy\nHEARTBEAT_URL=${receiver.url}/beat\nWEB_IMAGE=web:one\nDB_PASSWORD=secret\n`
    for (const host of [h1, outside]) {
      await installSshKey(host, ssh)
      await host.write(SHOP_FILE, snippet('guides/production.md', 'The file', 'yaml'))
      await host.write('/srv/shop/.env', env)
    }
    for (const host of [h1, h2]) await host.docker('tag', DATABASES, 'postgres:17')
    await buildWeb(h1, 'one')
  })
  after(() => lab?.close())

  test('deploy the shop, and reach the receiver and the monitor', async () => {
    await follow(h1, 'The first deployment')
    assert.match(await fetchShop(h2), /^one /)
    assert.match(await follow(h1, 'Alerts'), /no alert is open/)
    assert.equal((await receiver.requests('/ntfy')).length, 1)
    await untilEqual(async () => (await receiver.requests('/beat')).length > 0, true)
  })

  test('dump the database on the other host, and restore it', async () => {
    await sql('create table orders as select 42 as id')
    assert.match(await follow(h1, 'The nightly backup'), / on h2 .*\.dump/s)
    await sql('delete from orders')
    await follow(h1, 'Restoring')
    assert.equal(await sql('select id from orders'), '42')
    await untilMatch(() => fetchShop(h1), /^one /)
  })

  test('deploy a new version from CI', async () => {
    await buildWeb(h2, 'two')
    await follow(outside, 'Deploying from CI', 'WEB_IMAGE=web:two')
    assert.match(await fetchShop(h1), /^two /)
    assert.equal(await sql('select id from orders'), '42')
  })
})
