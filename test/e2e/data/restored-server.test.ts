// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { cloneDisk } from '../../support/lab/disks.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, serving, up } from '../../support/lab/shop.ts'

const FILE = {
  services: { db: { ...serving('db'), volumes: ['data:/data'] } },
  volumes: { data: { 'x-serfnode': { standby: { every: '1h' } } } },
}

// The disk of h3, which stays off, holds the snapshot.
describe('a server that is restored from a snapshot', { skip: noLab() }, () => {
  let lab: Lab
  let [h1, h2] = [] as unknown as [LabHost, LabHost]
  const inDb = (host: LabHost, script: string) =>
    host.docker('exec', 'shop-db-1', 'sh', '-ec', script)
  const untilRows = (host: LabHost, rows: string) =>
    untilMatch(() => inDb(host, 'xargs </data/rows'), new RegExp(`^${rows}$`))
  const writeAndCopy = async (row: string): Promise<void> => {
    await untilMatch(
      () => run(h2, 'ps'),
      /^shop\/db\.1 .* running .*standby copy on h2, \d+[sm] old$/ms,
    )
    await inDb(h1, `echo ${row} >>/data/rows`)
    await run(h2, 'volume', 'copy', 'db')
  }
  const restoreSnapshot = async (): Promise<void> => {
    await cloneDisk(lab, 'h3', 'h1')
    await lab.boot('h1')
    await untilMatch(() => run(h2, 'ps'), /shop_data on h1 may be older than its standby copy/)
  }

  before(async () => {
    lab = await openLab({ hosts: 3, images: [IMAGE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, FILE)
    await inDb(h1, 'echo old >/data/rows')
    await joinHosts(h1, [h2], ['-v', 'serfnode-host:/var/lib/serfnode'])
    await untilMatch(() => run(h2, 'ps'), /standby copy on h2, \d+[sm] old$/m)
    await cloneDisk(lab, 'h1', 'h3')
    await lab.boot('h1')
  })
  after(() => lab?.close())

  test('starts its service on the older data only after volume accept, and keeps the copy', async () => {
    await writeAndCopy('first')
    await restoreSnapshot()
    await assert.rejects(run(h1, 'up', '-f', SHOP_FILE), /serfnode volume accept shop_data/)
    assert.equal(await h1.docker('ps', '-qf', 'name=shop-db-1'), '')
    await assert.rejects(run(h2, 'volume', 'accept', 'shop_data'), /may lack what was last written/)
    await run(h2, 'volume', 'accept', 'shop_data', '--yes')
    await untilRows(h1, 'old')
    const listed = /^(shop_data\.standby\S+) .* outdated /m
    const [, copy] = listed.exec(await untilMatch(() => run(h2, 'volume', 'ls'), listed))!
    const read = ['--entrypoint', 'sh', '-v', `${copy}:/copy`, IMAGE, '-c', 'cat /copy/*/rows']
    assert.equal(await h2.docker('run', '--rm', ...read), 'old\nfirst')
  })

  test('gives way to the newer copy after promote', async () => {
    await writeAndCopy('second')
    await restoreSnapshot()
    await run(h2, 'promote', 'db', '--yes')
    await untilRows(h2, 'old second')
  })
})
