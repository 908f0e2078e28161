// @test tier=proof needs=docker,pebble
// The lab cannot reach Debian, so its servers have Docker and the image. `ansible/install-docker` and
// `upgrade/built-image` cover those steps.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../support/docs.ts'
import { untilMatch } from '../../support/eventually.ts'
import { PACKAGE_FILE } from '../../support/lab/laptop.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openRentedServers, type RentedServers } from '../../support/shop/rented-servers.ts'
import { openTutorial } from '../../support/tutorial.ts'

describe('a reader with a laptop and three servers', { skip: noLab() }, () => {
  let rented: RentedServers

  const run = (commands: string) => rented.follow(commands)
  const tutorial = openTutorial('docs/tutorials/compose-app.md', run)

  before(async () => {
    rented = await openRentedServers()
    await run(`npm install -g --offline ${PACKAGE_FILE}`)
  })
  after(() => rented?.close())

  test('sees excerpts of the real Compose file', () => {
    const file = readFileSync(join(ROOT, 'examples/shop/compose.yaml'), 'utf8')
    assert.deepEqual(
      tutorial.blocks('yaml').map((block) => file.includes(block)),
      [true, true, true],
    )
  })

  test('makes a cluster, and gets a shop that takes orders over HTTPS', async () => {
    await tutorial.follow('cp .env.example')
    await rented.editSettings()
    await tutorial.follow('host add')
    await tutorial.follow('serfnode up')
    await tutorial.follow('item=tea')
    assert.match(await tutorial.follow('serfnode ps'), /^shop\/db\.\d .* primary/m)
    // The page calls the primary's server h1.
    await rented.makePrimary('h1')
  })

  test('gets a test alert and the all-clear', async () => {
    await tutorial.follow('alerts test')
    assert.match(await rented.alerts(), /alerts from Serfnode arrive here/)
    await tutorial.repeat('what-if')
  })

  test('deploys changed code', async () => {
    await run('sed -i s/Welcome/Hello/ app/web.py')
    await tutorial.follow('serfnode up')
  })

  test("finds the order again after the loss of the primary's server", async () => {
    await rented.lab.kill('h1')
    await tutorial.repeat('host ls')
    await untilMatch(rented.alerts, /h1 is (lost|unreachable)/)
    assert.match(await run('curl -s --connect-timeout 5 https://shop.example.com'), /<h1>Shop/)
    await tutorial.repeat('/api/orders')
    await untilMatch(() => run('serfnode ps'), /shop\/db has 2 of 3 members ready/)
    await tutorial.follow('host rm h1')
    assert.doesNotMatch(await run('serfnode host ls'), /^h1 /m)
  })

  test('leaves neither a container nor a volume', async () => {
    await tutorial.follow('down -v')
    tutorial.assertFinished()
    for (const server of rented.servers.slice(1))
      assert.equal(await server.exec(['sh', '-ec', 'docker ps -aq; docker volume ls -q']), '')
  })
})
