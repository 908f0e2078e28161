// @test tier=proof needs=docker,compose

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { buildDatabases, DATABASES } from '../../support/databases.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { followFileChanges } from '../../support/file-changes.ts'
import { IMAGE } from '../../support/images.ts'
import { openShopShell, type ShopShell } from '../../support/lab/both-tools.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type Laptop, openLaptop, PACKAGE_FILE } from '../../support/lab/laptop.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { addPublicInterface, publicAddress } from '../../support/lab/server-networks.ts'
import { SHOP_FILE } from '../../support/lab/shop.ts'
import { openSsh } from '../../support/lab/ssh.ts'
import { buildNginx, NGINX } from '../../support/lab/static-site.ts'
import { openTutorial } from '../../support/tutorial.ts'

const FILE = `services:
  web:
    image: ${NGINX}
    ports: ["8080:80"]
    volumes:
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
      - ./uploads:/uploads
  db:
    image: ${DATABASES}
    environment: { POSTGRES_HOST_AUTH_METHOD: trust }
    expose: ["5432"]
    volumes: [data:/var/lib/postgresql/data]
volumes:
  data:
`
const NGINX_CONF = 'events {} http { server { listen 80; root /uploads; } }'
const PSQL = 'psql -h 127.0.0.1 -U postgres -Atc'

describe('a reader with a Compose server, a laptop and three new servers elsewhere', {
  skip: noLab(),
}, () => {
  let lab: Lab
  let old: LabHost
  let onOld: ShopShell
  let laptop: Laptop
  let run: (commands: string) => Promise<string>

  // The lab calls the old server h4.
  const guide = openTutorial('docs/migrate/to-new-servers.md', (commands) =>
    run(commands.replaceAll(' old', ' h4').replaceAll('203.0.113.10', publicAddress(old))),
  )
  const sql = async (query: string) =>
    (await laptop.shell(`serfnode exec -T db ${PSQL} '${query}' 2>/dev/null`)).trim()
  const assertServes = async (servers: readonly string[], orders: string) => {
    await untilEqual(() => sql('select count(*) from orders'), orders)
    for (const name of servers) {
      const fetch = `curl -sS -m 10 http://${publicAddress(lab.host(name))}:8080`
      await untilEqual(() => laptop.shell(fetch), 'picture\n')
    }
  }

  before(async () => {
    await Promise.all([buildDatabases(), buildNginx()])
    lab = await openLab({ hosts: 5, images: [IMAGE, DATABASES, NGINX] })
    old = lab.host('h4')
    laptop = await openLaptop(lab.host('h5'), await openSsh(lab))
    for (const host of lab.hosts) {
      await addPublicInterface(lab, host)
      await laptop.shell(`sed -i s/^${host.address}/${publicAddress(host)}/ ~/.ssh/known_hosts`)
    }
    // Only the new servers share a private network.
    for (const host of [old, laptop.host]) await host.exec(['ip', 'address', 'flush', 'eth0'])
    await laptop.shell(`npm install -g --offline ${PACKAGE_FILE}`)
    onOld = await openShopShell(old)
    await old.write(SHOP_FILE, FILE)
    await old.write('/srv/shop/nginx.conf', NGINX_CONF)
    await onOld.run('mkdir uploads; echo picture >uploads/index.html; docker compose up -d')
    await eventually(() =>
      onOld.run(`docker exec shop-db-1 ${PSQL} 'create table orders as select 1 as id'`),
    )
  })
  after(() => lab?.close())

  test('takes the project over, and turns its folder into a volume', async () => {
    run = (commands) => onOld.run(`exec 2>&1\n${commands.replace('convert', 'convert --yes')}`)
    await guide.follow('--take-over')
    const changes = await guide.follow('volume convert')
    const converted = followFileChanges({ 'compose.yaml': FILE }, changes)['compose.yaml']!
    await old.write(SHOP_FILE, converted)
    await guide.follow('serfnode up')
    await laptop.host.write(SHOP_FILE, converted)
    await laptop.host.write('/srv/shop/nginx.conf', NGINX_CONF)
  })

  test('moves the data, which the old and the new servers then serve', async () => {
    run = (commands) => laptop.shell(commands)
    await guide.follow('host add')
    await assertServes(['h1'], '1')
    await guide.follow('--with-data')
    assert.match(await guide.follow('serfnode up'), /^picture$/m)
    await assertServes(['h4', 'h1'], '1')
    await sql('insert into orders values (2)')
  })

  test('can go back, with what was written since', async () => {
    await guide.follow('undrain')
    assert.match(await old.docker('ps', '--format', '{{.Names}}'), /shop-db-1/)
    await assertServes(['h4'], '2')
  })

  test('ends with all data on the new servers, and only older data on the old one', async () => {
    await run('serfnode host drain h4 --with-data')
    const said = await guide.follow('leave')
    guide.assertFinished()
    assert.doesNotMatch(await run('serfnode host ls'), /^h4 /m)
    assert.equal(await onOld.run('docker ps -aq; docker network ls -qf type=custom'), '')
    for (const volume of (await old.docker('volume', 'ls', '-q')).split('\n'))
      assert.match(said, new RegExp(`volume ${volume}: older data`))
    await lab.kill('h4')
    await assertServes(['h1', 'h2', 'h3'], '2')
  })
})
