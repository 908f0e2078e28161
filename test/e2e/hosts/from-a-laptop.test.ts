// @test tier=slow needs=docker,chromium
// The life of a cluster, run over ssh from a machine without an engine. The lab cannot reach Debian, so
// its servers have Docker, and one has the image. `ansible/install-docker` covers the installation.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { VERSION } from '../../../src/lib/version.ts'
import { PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { openBrowser } from '../../support/browser.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { snapshotHost } from '../../support/lab/host-snapshot.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type Laptop, openLaptop, PACKAGE_FILE } from '../../support/lab/laptop.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, replicasOn, SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { openSsh } from '../../support/lab/ssh.ts'

const shop = (web: string, worker = web) => ({
  'x-serfnode': { cluster: 'shop', alerts: { webhook: '$HOOK' } },
  services: {
    web: {
      ...serving(web),
      image: undefined,
      build: { dockerfile_inline: `FROM ${BASE}` },
      ports: ['8080:80'],
      scale: 2,
    },
    worker: { ...serving(worker), image: BASE },
    db: { ...serving('db'), image: BASE, volumes: ['data:/data'] },
  },
  volumes: { data: { 'x-serfnode': { standby: '1h' } } },
})

describe('a cluster that is run from a laptop', { skip: noLab() }, () => {
  let lab: Lab
  let laptop: Laptop
  let receiver: LabReceiver
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  let commit: string
  const bare = new Map<LabHost, string>()

  const serfnode = (line: string, expectedCode = 0) =>
    laptop.shell(`serfnode ${line}`, expectedCode)
  const edit = (file: object) => laptop.host.write(SHOP_FILE, JSON.stringify(file))
  const alerts = async () => (await receiver.requests('/hook')).map(({ body }) => body).join('\n')

  before(async () => {
    lab = await openLab({ hosts: 4, images: [IMAGE, BASE] })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    laptop = await openLaptop(lab.host('h4'), await openSsh(lab))
    receiver = await startReceiver(laptop.host)
    for (const host of [h2, h3]) bare.set(host, await snapshotHost(host))
    await h3.docker('rmi', IMAGE)
    await edit(shop('one'))
    await laptop.host.write('/srv/shop/.env', `HOOK=${receiver.url}/hook\n`)
    await laptop.shell(
      'git init -q; git add .; git -c user.name=test -c user.email=test@localhost commit -qm one',
    )
    commit = (await laptop.shell('git rev-parse HEAD')).slice(0, 7)
  })
  after(() => lab?.close())

  test('three commands lead from empty servers to a running app', async () => {
    await laptop.shell(`npm install -g --offline ${PACKAGE_FILE}`)
    await serfnode(`host add --new shop ${h1.address} ${h2.address} ${h3.address}`)
    const up = await laptop.terminal('serfnode up')
    assert.equal(await up.ended, 0, up.output())
    assert.match(stripVTControlCharacters(up.output()), /cluster shop.*will create.*✔ web +2\/2/s)
    for (const host of [h1, h2, h3]) assert.match(await fetchShop(host, '/db'), /^db /)
    assert.match(await serfnode('host ls'), new RegExp(`^h3 +up .* ${VERSION} +${h3.address}`, 'm'))
  })

  test('a colleague connects with one address, and cannot deploy without .env', async () => {
    const colleague = 'XDG_CONFIG_HOME=/srv/colleague'
    await laptop.shell(`${colleague} serfnode context add root@${h2.address}`)
    const up = await laptop.terminal(
      `/usr/bin/env ${colleague} serfnode up --env-file /dev/null -c shop`,
    )
    assert.equal(await up.ended, 1)
    assert.match(up.output(), /HOOK had a value.*nothing was deployed/s)
    assert.match(await serfnode('up --dry-run'), /shop would not change/)
  })

  test('down -v lists the volume with its copy, and a no stops nothing', async () => {
    await eventually(() => serfnode('volume copy db'))
    const replicas = await replicasOn([h1, h2, h3])
    const down = await laptop.terminal('serfnode down -v')
    await untilMatch(down.output, /shop_data on h\d.*shop_data, standby copy on h\d.*\[y\/N\]/s)
    down.type('\n')
    assert.equal(await down.ended, 1)
    assert.deepEqual(await replicasOn([h1, h2, h3]), replicas)
  })

  test('a file for another cluster is refused', async () => {
    await edit({ ...shop('one'), 'x-serfnode': { cluster: 'staging' } })
    for (const line of ['down -v', 'forward db 0:80', 'volume forget shop_data --yes'])
      assert.match(await serfnode(line, 2), /compose\.yaml:1.*staging/)
  })

  test('rollback undoes a whole deploy, whose logs can still be read', async () => {
    await edit(shop('two'))
    await serfnode('up')
    await serfnode('rollback --yes')
    for (const path of ['/', '/worker']) assert.match(await fetchShop(h2, path), /^one /)
    assert.match(await serfnode('history web'), new RegExp(` 3 .* ${commit} +rollback to 1`))
    await eventually(async () => assert.equal((await replicasOn([h1, h2, h3])).length, 4))
    const logs = await serfnode('logs --previous web worker')
    for (const service of ['web', 'worker'])
      assert.match(logs, new RegExp(`${service}-1 on h\\d, release 2: .*\\n.*serving two`))
  })

  test('upgrade renews every node and router, without an alert or a new replica', async () => {
    const servers = [h1, h2, h3]
    await h1.write(
      '/srv/image/Dockerfile',
      `FROM ${IMAGE}\nLABEL ${PACKAGES_LABEL}=${new Date().toISOString()}`,
    )
    const image = await h1.docker('build', '-qt', STAGED_IMAGE, '/srv/image')
    const earlier = [await replicasOn(servers), await alerts()]
    await laptop.shell('cd /srv; serfnode upgrade --routers')
    for (const host of servers)
      assert.equal(
        await host.docker('inspect', '-f', '{{.Image}}', 'serfnode-host', 'serfnode-router'),
        `${image}\n${image}`,
      )
    assert.deepEqual([await replicasOn(servers), await alerts()], earlier)
    assert.match(await serfnode('logs --previous worker'), /serving two/)
  })

  test('the first server dies with the database, and the alert and the dashboard name one command', async (t) => {
    if (!(await h1.docker('ps', '-qf', 'name=^/shop-db-1'))) await serfnode('move db h1')
    await eventually(() => serfnode('exec db sh -c "echo order >/data/rows"'))
    await eventually(() => serfnode('volume copy db'))
    // Whichever host has answered last, the next commands then begin on the first one.
    await serfnode(`context rm shop; serfnode context add root@${h1.address}`)
    const forward = await laptop.terminal('serfnode forward db 8080:80')
    await untilMatch(forward.output, /Ctrl-C/)
    assert.match(await fetchShop(laptop.host), /^db /)

    await lab.kill('h1')
    await untilMatch(() => serfnode('host ls'), /^h1 +unreachable/m)
    await untilMatch(alerts, /serfnode host rm h1/)
    assert.match(await alerts(), /"cluster":"shop"/)
    const dashboard = await laptop.terminal('serfnode open --no-browser')
    const browser = await openBrowser(await laptop.host.pid())
    t.after(browser.close)
    const page = await browser.window({ viewport: { width: 375, height: 667 } })
    await page.goto(/^http\S+/m.exec(await untilMatch(dashboard.output, /^http\S+\s/m))![0])
    const step = await page.getByText('host rm h1').first().boundingBox()
    assert.ok(step && step.y + step.height < 667, JSON.stringify(step))
    await page.getByText('cluster shop,').waitFor()
    dashboard.type('\u0003')
  })

  test('that command promotes the copy after one question, and the forwarded port follows', async () => {
    const removal = await laptop.terminal('serfnode host rm h1')
    await untilMatch(
      removal.output,
      /shop\/db will start on h[23] with the copy .* old.*Continue\?/s,
    )
    removal.type('y\n')
    assert.equal(await removal.ended, 0, removal.output())
    assert.match(await fetchShop(laptop.host), /^db /)
    await untilMatch(() => serfnode('exec db cat /data/rows'), /^order$/m)
    assert.doesNotMatch(await serfnode('context ls'), /h1/)
  })

  test('without the first server, a release is deployed, and one that fails prints its last lines', async () => {
    await edit(shop('three', ''))
    assert.match(await serfnode('up', 1), /worker was not updated.*\n +no text$/m)
    await untilMatch(() => fetchShop(h3), /^three /)
  })

  test('uninstalling leaves only the data that it lists, and the laptop forgets the cluster', async () => {
    for (const host of [h2, h3]) {
      const said = await serfnode(`leave ${host.name} --yes`)
      const listed = [...said.matchAll(/^ {2}volume (\S+):/gm)].map(([, name]) => name)
      assert.deepEqual(
        (await snapshotHost(host)).split('\n').sort(),
        [...bare.get(host)!.split('\n'), ...listed].sort(),
      )
    }
    assert.equal(
      await h3.docker('run', '--rm', '-v', 'shop_data:/data', BASE, 'cat', '/data/rows'),
      'order',
    )
    assert.doesNotMatch(await serfnode('context ls'), /shop/)
  })
})
