// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { parse, stringify } from 'yaml'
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

const SHOP = parse(`
name: shop
x-serfnode:
  alerts:
    ntfy: \${NTFY_URL:?}
    heartbeat: \${HEARTBEAT_URL:?}
services:
  web:
    image: \${WEB_IMAGE:?}
    ports: ["8080:80"]
    depends_on: { db: { condition: service_healthy } }
    x-serfnode:
      autoscale: { min: 2, max: 6, cpu: 60% }
  db:
    image: postgres:17
    restart: always
    environment:
      POSTGRES_PASSWORD: \${DB_PASSWORD:?}
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 5s, start_period: 1m }
volumes:
  data:
`)

const BACKUP = parse(snippet('data/dumps-and-archives.md', 'Dump the database every night', 'yaml'))

// This cluster has two hosts.
delete BACKUP.volumes.backups['x-serfnode'].standby.failover

const FILE = stringify({
  ...SHOP,
  services: { ...SHOP.services, ...BACKUP.services },
  volumes: { ...SHOP.volumes, ...BACKUP.volumes },
})

const ALERTS = ['Set up receivers', 'See what is open']
  .map((heading) => snippet('operate/alerts.md', heading, 'console'))
  .map((block) => /^\$ (serfnode alerts.*)/m.exec(block)![1])
  .join('\n')
const DUMP = snippet('data/dumps-and-archives.md', 'Dump the database every night', 'sh')
// This shop has no worker.
const RESTORE = snippet('data/dumps-and-archives.md', 'Restore a dump', 'sh').replaceAll(
  ' worker',
  '',
)
const DEPLOY_FROM_CI = snippet('deploy/teams-and-ci.md', 'Deploy from CI', 'sh')

describe('the commands of the guides to alerts, dumps and CI', { skip: noLab() }, () => {
  let lab: Lab
  let receiver: LabReceiver
  /** `outside` is no host of the cluster. */
  let [h1, h2, outside] = [] as unknown as [LabHost, LabHost, LabHost]

  const follow = (host: LabHost, commands: string, ...env: string[]) =>
    followGuide(host, commands, [`DEPLOY_HOST=root@${h2.address}`, ...env])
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
      await host.write(SHOP_FILE, FILE)
      await host.write('/srv/shop/.env', env)
    }
    for (const host of [h1, h2]) await host.docker('tag', DATABASES, 'postgres:17')
    await buildWeb(h1, 'one')
  })
  after(() => lab?.close())

  test('deploy the shop, and reach the receiver and the monitor', async () => {
    const firstDeploy = ['serfnode up db', `serfnode host add root@${h2.address}`, 'serfnode up']
    await follow(h1, firstDeploy.join('\n'))
    assert.match(await fetchShop(h2), /^one /)
    assert.match(await follow(h1, ALERTS), /no alert is open/)
    assert.equal((await receiver.requests('/ntfy')).length, 1)
    await untilEqual(async () => (await receiver.requests('/beat')).length > 0, true)
  })

  test('dump the database, copy the dump to the other host, and restore it', async () => {
    await sql('create table orders as select 42 as id')
    assert.match(await follow(h1, DUMP), /\.dump/)
    assert.match(await follow(h1, 'serfnode volume copy backup 2>&1'), /copied shop_backups to h/)
    await sql('delete from orders')
    await follow(h1, RESTORE)
    assert.equal(await sql('select id from orders'), '42')
    await untilMatch(() => fetchShop(h1), /^one /)
  })

  test('deploy a new version from CI', async () => {
    await buildWeb(h2, 'two')
    await follow(outside, DEPLOY_FROM_CI, 'WEB_IMAGE=web:two')
    assert.match(await fetchShop(h1), /^two /)
    assert.equal(await sql('select id from orders'), '42')
  })
})
