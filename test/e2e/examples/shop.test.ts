// @test tier=proof needs=docker,pebble,newest-engine alone
// The proof of the whole: examples/shop on rented servers, under a customer who never stops ordering.
// What each step has cost that customer is saved in .cache/shop.md. `shop-maintenance` has the reboot
// and the restores.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { VERSION } from '../../../src/lib/version.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { snippet } from '../../support/docs.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { PACKAGE_FILE } from '../../support/lab/laptop.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { publicAddress } from '../../support/lab/server-networks.ts'
import { buildRelease, RELEASE_COMMITS, RELEASES, type Release } from '../../support/released.ts'
import { reportCosts } from '../../support/shop/cost-report.ts'
import { type Customer, startOrdering } from '../../support/shop/orders.ts'
import { DOMAIN, openRentedServers, type RentedServers } from '../../support/shop/rented-servers.ts'

const [[PREVIOUS, PREVIOUS_COMMIT] = ['', '']] = RELEASE_COMMITS
const PREVIOUS_IMAGE = 'sntest-shop-previous'
/** A file of the shop from before there were recipes, when it had one PostgreSQL, a job for dumps and a service for uploads. */
const readOldFile = (name: string): string =>
  `${execFileSync('git', ['show', `${RELEASES.routes}:examples/shop/${name}`], { cwd: ROOT })}`
const CURL = `curl -fsS --connect-timeout 5 https://${DOMAIN}`

describe('the shop on three servers with a firewall, two interfaces and the newest engine', {
  skip: noLab(),
}, () => {
  let release: Release
  let rented: RentedServers
  let customer: Customer
  let picture: string

  const shell = (line: string, expectedCode = 0) => rented.laptop.shell(line, expectedCode)
  const assertUnnoticed = async (name: string) => {
    const { failed, lost } = await customer.endStep(name)
    assert.deepEqual({ failed, lost }, { failed: [], lost: [] })
  }
  const lose = async (name: string) => {
    await rented.untilProtected()
    await rented.makePrimary(name)
    await rented.untilProtected()
    assert.deepEqual((await customer.endStep(`switch of the primary to ${name}`)).lost, [])
    const newest = JSON.parse(await shell(`${CURL}/api/pictures -d pixels`)).path
    await rented.lab.kill(name)

    await untilMatch(rented.alerts, new RegExp(`${name} is (lost|unreachable)`))
    for (const each of [picture, newest]) await untilEqual(() => shell(`${CURL}${each}`), 'pixels')
    assert.deepEqual((await customer.endStep(`loss of ${name}, with the primary`)).lost, [])
    assert.notEqual(await rented.findPrimary(), name)
  }

  before(async () => {
    release = await buildRelease(PREVIOUS_COMMIT, PREVIOUS_IMAGE)
    rented = await openRentedServers({ newestEngine: true, images: [PREVIOUS_IMAGE] })
    // The lab cannot reach Debian, so the servers have each image as if it had been built there.
    for (const server of rented.servers) {
      await server.docker('tag', IMAGE, STAGED_IMAGE)
      await server.docker('tag', PREVIOUS_IMAGE, IMAGE)
    }
    const command = `printf '#!/srv/bin/sh\\nexec node ${release.cli} "$@"\\n' >/srv/bin/serfnode`
    await rented.laptop.host.exec(['sh', '-ec', `${command}; chmod +x /srv/bin/serfnode`])
  })
  after(async () => {
    await reportCosts('shop', customer?.costs ?? [])
    await rented?.close()
    await release?.remove()
  })

  test(`is deployed from a laptop with version ${PREVIOUS}, and takes orders and pictures`, async () => {
    await shell('cp -a . ../today; cp .env.example .env; echo DB_PASSWORD=tea4two >>.env')
    for (const name of ['compose.yaml', 'backup.sh', 'nginx.conf', 'uploads.conf', 'app/web.py'])
      await rented.laptop.host.write(`/srv/shop/${name}`, readOldFile(name))
    await rented.editSettings()
    const logins = rented.servers.map((server) => `root@${publicAddress(server)}`)
    await rented.follow(`serfnode host add --new shop ${logins.join(' ')}\nserfnode up`)
    picture = JSON.parse(await shell(`${CURL}/api/pictures -d pixels`)).path
    assert.equal(await shell(`${CURL}${picture}`), 'pixels')
    assert.match(await shell(`${CURL}${picture} -X DELETE`, 22), /403/)
    await shell('serfnode jobs run backup')
    await rented.untilProtected()
    customer = await startOrdering(rented.laptop)
    await assertUnnoticed('nothing')
  })

  test("keeps the cluster's ports off the public addresses", async () => {
    for (const server of rented.servers) {
      const probes = [443, 7840, 7946, 7947].map(async (port) => {
        const connect = ['bash', '-c', `exec 3<>/dev/tcp/${publicAddress(server)}/${port}`]
        const { code } = await rented.laptop.host.tryExec(connect, { timeoutMs: 3_000 })
        return code === 0 ? [port] : []
      })
      assert.deepEqual((await Promise.all(probes)).flat(), [443], server.name)
    }
  })

  test('an upgrade of Serfnode costs no order', async () => {
    await rented.laptop.host.exec(['rm', '/srv/bin/serfnode'])
    await shell(`npm install -g --offline ${PACKAGE_FILE}; serfnode upgrade`)
    const hosts = await shell('serfnode host ls')
    assert.equal(hosts.match(new RegExp(`^h\\d +up .* ${VERSION} `, 'gm'))?.length, 3, hosts)
    await assertUnnoticed(`upgrade from ${PREVIOUS}`)
  })

  test('its database goes into the PostgreSQL recipe as the guide says, and its pictures get three copies', async () => {
    // The old service stored pictures for its own user alone. Now web writes them, and nginx reads them.
    await shell(`serfnode down backup
      serfnode exec -T uploads sh -c 'chown -R nobody /uploads && chmod -R a+r /uploads'
      cp -a ../today/. .; serfnode init --recipe postgres
      serfnode compose build
      serfnode up etcd`)
    await assertUnnoticed('preparation of the recipe')
    await shell(`serfnode stop web worker
      serfnode exec -T db pg_dump -U postgres --format=custom postgres >shop.dump
      serfnode down db
      serfnode up db --allow-new-volumes`)
    await shell(
      `${snippet('data/replicated-databases.md', 'Restore a dump', 'sh')}\nserfnode up --remove-orphans`,
    )
    assert.equal(await shell(`${CURL}${picture}`), 'pixels')
    assert.match(await shell('serfnode volume ls'), /3 of 3 copies whole/)
    assert.deepEqual((await customer.endStep('change to the recipe')).lost, [])
  })

  test('an update of the code, the schema and a mounted file costs no order', async () => {
    await shell(`sed -i s/Welcome/Hello/ app/web.py; sed -i 's/<h1>Shop/<h1>Tea/' static/index.html
      echo 'query("ALTER TABLE orders ADD COLUMN IF NOT EXISTS note text")' >>app/migrate.py
      serfnode up`)
    assert.match(await shell(`${CURL}/api/greeting; ${CURL}`), /Hello.*<h1>Tea/s)
    await shell(`serfnode exec db on-primary psql -c 'SELECT note FROM orders LIMIT 1' app`)
    await assertUnnoticed('update')
  })

  test('a release that crashes is rolled back and reported, and costs no order', async () => {
    await shell(`sed -i 's/^GREETING = .*/GREETING = misspelt/' app/web.py`)
    assert.match(await shell('serfnode up', 1), /web was not updated.*NameError/s)
    assert.match(await shell(`${CURL}/api/greeting`), /Hello/)
    await untilMatch(rented.alerts, /rolled back/)
    await assertUnnoticed('failed release')
  })

  for (const name of ['h1', 'h2'])
    test(`the loss of ${name} loses no order, and neither does its return`, async () => {
      await lose(name)
      await rented.boot(rented.lab.host(name))
      await rented.untilProtected()
      assert.deepEqual((await customer.endStep(`return of ${name}`)).lost, [])
    })

  test('the worker ships the orders', async () => {
    const { item } = (await customer.readStored()).at(-1)!
    await untilEqual(
      async () => (await customer.readStored()).find((order) => order.item === item)?.shipped,
      true,
    )
  })

  test('the loss of h3 loses no order', () => lose('h3'))
})
