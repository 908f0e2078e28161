// @test tier=proof needs=docker,pebble,minio,openssl
// examples/shop is run by the manual, from its first deploy to new servers, under customers who never stop
// ordering and uploading. What each step has cost them is saved in .cache/shop-recovery.md.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { snippet } from '../../support/docs.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { publicAddress } from '../../support/lab/server-networks.ts'
import { wipeHost } from '../../support/lab/wipe.ts'
import {
  CURL,
  deployBackedUpShop,
  openServersForBackups,
} from '../../support/shop/backed-up-shop.ts'
import { type PictureCost, reportCosts } from '../../support/shop/cost-report.ts'
import { type Customer, startOrdering } from '../../support/shop/orders.ts'
import type { RentedServers } from '../../support/shop/rented-servers.ts'
import { startUploading, type Uploader } from '../../support/shop/uploads.ts'

const listImages = async (server: LabHost): Promise<string[]> =>
  (await server.docker('images', '--format', '{{.Repository}}:{{.Tag}}')).split('\n').sort()

describe('the shop on three servers, with an archive of its orders', { skip: noLab() }, () => {
  let rented: RentedServers
  let customer: Customer
  let uploader: Uploader
  let picture: string
  /** What a new server has in place of a registry and of Debian's archive. */
  let firstImages: string[]

  const pictureCosts: PictureCost[] = []

  const shell = (line: string) => rented.laptop.shell(line)
  const checkPictures = async (step: string) => {
    const pictures = await uploader.check()
    pictureCosts.push({ step, checked: pictures.confirmed.length, lost: pictures.lost.length })
    return pictures
  }
  /** Checks every order and picture that the shop has ever confirmed. Returns the orders that failed. */
  const endStep = async (step: string) => {
    const { failed, lost } = await customer.endStep(step)
    const pictures = await checkPictures(step)
    assert.notDeepEqual(pictures.confirmed, [])
    assert.deepEqual({ orders: lost, pictures: pictures.lost }, { orders: [], pictures: [] })
    return failed
  }
  const makeNew = async (server: LabHost): Promise<void> => {
    await wipeHost(server)
    for (const image of await listImages(server))
      if (!firstImages.includes(image) && !image.includes('<none>'))
        await server.docker('rmi', image)
    await server.exec(['sh', '-ec', 'docker system prune -f; rm -rf /srv/serfnode'])
    assert.deepEqual(await listImages(server), firstImages)
  }

  before(async () => {
    rented = await openServersForBackups()
    firstImages = await listImages(rented.servers[0]!)
    ;({ picture } = await deployBackedUpShop(rented))
    customer = await startOrdering(rented.laptop)
    uploader = await startUploading(rented.laptop)
  })
  after(async () => {
    await reportCosts('shop-recovery', customer?.costs ?? [], pictureCosts)
    await rented?.close()
  })

  test("the tutorial's update costs no order", async () => {
    const guide = snippet('tutorials/compose-app.md', '5. Update', 'sh')
    assert.match(await shell(`sed -i s/Welcome/Hello/ app/web.py\n${guide}`), /"greeting": "Hello"/)
    assert.deepEqual(await endStep('update'), [])
  })

  test('the death of the server with the primary, and its replacement, lose nothing', async () => {
    const dead = rented.lab.host((await rented.findPrimary())!)
    // It is switched on again as a new server, on which nothing of the old one may start.
    await dead.exec(['sh', '-c', 'docker ps -q | xargs docker update --restart no || true'])
    await rented.lab.kill(dead.name)
    await endStep('loss of the primary')
    await rented.boot(dead)
    await makeNew(dead)
    await untilMatch(() => shell('serfnode host ls'), /unreachable/)
    const guide = snippet('operate/dead-server.md', '4. Remove or replace the host', 'sh')
    const [replace = assert.fail(guide)] = /^.* --replace \S+/m.exec(guide) ?? []
    const line = replace.replace('h1', dead.name).replace('203.0.113.14', publicAddress(dead))
    await shell(`${line} --promote --yes`)
    await rented.untilProtected()
    await endStep('its replacement')
  })

  test('the guide undoes a DELETE with every earlier order, while the shop takes new ones', async () => {
    const earlier = await customer.readStored()
    const at = await rented.laptop.host.exec(['date', '+%F %T.%3N'])
    await shell(
      `serfnode exec -T db on-primary psql -c "DELETE FROM orders WHERE id <= ${Math.max(...earlier.map(({ id }) => id))}" app`,
    )
    assert.equal(
      (await customer.readStored()).some(({ item }) => item === 'order-0'),
      false,
    )
    await shell(
      snippet('data/replicated-databases.md', 'Undo a mistake', 'sh').replace(
        '2027-01-05 14:02',
        at,
      ),
    )
    assert.deepEqual(await endStep('undoing a DELETE by the guide'), [])
  })

  test('after the loss of all servers, the commands of the guide bring the shop back on new ones', async () => {
    const backupBeganAt = Date.now()
    await shell('serfnode backup now')
    assert.deepEqual(await endStep('backup'), [])
    const orders = (await customer.readStored()).map(({ item }) => item)
    // No backup has these orders, and nothing asks the database to send its log.
    const readLast =
      'SELECT extract(epoch FROM last_archived_time)::bigint * 1000 FROM pg_stat_archiver'
    const orderedAt = Date.now()
    await eventually(
      async () =>
        assert.ok(
          Number(await shell(`serfnode exec -T db on-primary psql -Atc '${readLast}'`)) >
            orderedAt + 5_000,
        ),
      { every: 2_000 },
    )
    await Promise.all(rented.servers.map(makeNew))
    const guide = snippet('data/backups.md', 'Restore after losing all hosts', 'sh')
    await rented.follow(
      `serfnode context rm shop\n${guide.replaceAll('203.0.113.2', '203.0.113.1')}`,
    )
    await untilEqual(() => shell(`${CURL}${picture}`), 'pixels')
    const restored = (await customer.readStored()).map(({ item }) => item)
    assert.deepEqual(
      orders.filter((item) => !restored.includes(item)),
      [],
    )
    // Files have no archive, so they are those of the last backup.
    const { lost } = await checkPictures('restore on new servers')
    assert.deepEqual(
      lost.filter(({ end }) => end < backupBeganAt),
      [],
    )
    await customer.endStep('restore on new servers')
    await rented.untilProtected()
  })
})
