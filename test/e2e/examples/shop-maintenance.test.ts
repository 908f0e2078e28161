// @test tier=proof needs=docker,pebble,minio,restic,openssl
// examples/shop is rebooted, backed up and restored, under a customer who never stops ordering.
// What each step has cost that customer is saved in .cache/shop-maintenance.md. `shop` has the updates
// and the power cuts, and `shop-recovery` the archive.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { shellQuote } from '../../../src/lib/strings.ts'
import { type LabReboots, REBOOT_FLAGS, serveReboots } from '../../support/lab/reboots.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { S3_CERTIFICATE, type S3Server } from '../../support/lab/s3-server.ts'
import {
  CURL,
  deployBackedUpShop,
  openServersForBackups,
} from '../../support/shop/backed-up-shop.ts'
import { reportCosts } from '../../support/shop/cost-report.ts'
import { type Customer, startOrdering } from '../../support/shop/orders.ts'
import type { RentedServers } from '../../support/shop/rented-servers.ts'

describe('the shop on three servers, with backups in a bucket', { skip: noLab() }, () => {
  let rented: RentedServers
  let reboots: LabReboots
  let s3: S3Server
  let customer: Customer
  let picture: string
  let backupBeganAt: number

  const shell = (line: string, expectedCode = 0) => rented.laptop.shell(line, expectedCode)
  const assertUnnoticed = async (step: string) => {
    const { failed, lost } = await customer.endStep(step)
    assert.deepEqual({ failed, lost }, { failed: [], lost: [] })
  }
  const deletePicture = async () => {
    await shell(`serfnode exec -T web rm ${picture}`)
    assert.match(await shell(`${CURL}${picture}`, 22), /404/)
  }

  before(async () => {
    rented = await openServersForBackups()
    reboots = serveReboots(rented.lab, rented.boot)
  })
  after(async () => {
    await reportCosts('shop-maintenance', customer?.costs ?? [])
    await reboots?.close().finally(rented.close)
  })

  test('is deployed with the settings of a bucket, and takes orders and pictures', async () => {
    ;({ s3, picture } = await deployBackedUpShop(rented))
    customer = await startOrdering(rented.laptop)
    await assertUnnoticed('nothing')
  })

  test('a reboot of each server in turn loses neither an order nor a picture', async () => {
    await shell(`serfnode host reboot --yes ${REBOOT_FLAGS.map(shellQuote).join(' ')}`)
    assert.deepEqual(reboots.seen.toSorted(), ['h1', 'h2', 'h3'])
    assert.deepEqual((await customer.endStep('reboot of all servers in turn')).lost, [])
    assert.equal(await shell(`${CURL}${picture}`), 'pixels')
  })

  test('a backup costs no order', async () => {
    backupBeganAt = Date.now()
    assert.match(await shell('serfnode backup now'), /stored db\.dump.*is complete/s)
    await assertUnnoticed('backup')
  })

  test('a restore of the pictures brings a deleted one back, and loses no order', async () => {
    await deletePicture()
    await shell('serfnode backup restore web --yes')
    assert.deepEqual((await customer.endStep('restore of the pictures')).lost, [])
    assert.equal(await shell(`${CURL}${picture}`), 'pixels')
  })

  test('a restore of the shop brings back all orders from before the backup, and saves the later ones', async () => {
    await deletePicture()
    await shell(`serfnode exec -T db on-primary psql -c 'DELETE FROM orders WHERE id <= 10' app`)
    const stored = async () => (await customer.readStored()).map(({ item }) => item)
    assert.equal((await stored()).includes('order-0'), false)

    const output = await shell('serfnode backup restore --yes')
    const { lost } = await customer.endStep('restore of the whole shop')
    assert.equal(await shell(`${CURL}${picture}`), 'pixels')
    assert.equal((await stored()).includes('order-0'), true)
    assert.deepEqual(
      lost.filter(({ end }) => end < backupBeganAt),
      [],
    )

    // The shop lacks the orders since the backup. Each of them is in the backup that the restore has saved.
    assert.notDeepEqual(lost, [])
    const [, undo] = /backup restore --from (\w+)/.exec(output) ?? assert.fail(output)
    const read = `restic dump --cacert ${S3_CERTIFICATE} --no-cache --tag backup=${undo} --path /db.dump latest /db.dump`
    const dump = await rented.laptop.host.exec([
      'env',
      'NO_PROXY=*',
      ...s3.resticEnv,
      ...read.split(' '),
    ])
    assert.deepEqual(
      lost.filter(({ item }) => !dump.includes(`\t${item}\t`)),
      [],
    )
  })
})
