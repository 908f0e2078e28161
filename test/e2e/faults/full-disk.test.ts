// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { quitEngine } from '../../support/lab/engine-faults.ts'
import { openLab } from '../../support/lab/lab.ts'
import { startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { up } from '../../support/lab/shop.ts'

/** The mount is in the host's own namespace, and ends with the lab. */
const SMALL_DISK = `mkdir /run/disk; mount -t tmpfs -o size=400m tmpfs /run/disk
cp -a /var/lib/docker/. /run/disk; mount --bind /run/disk /var/lib/docker`
const FILL = `free=$(df --output=avail -BM /run/disk | tr -dc 0-9)
head -c $((free - 20))M /dev/zero >/var/lib/docker/volumes/shop_rows/_data/table`

test('the alert for a full disk says what takes the room', { skip: noLab() }, async (t) => {
  const lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
  t.after(() => lab.close())
  const h1 = lab.host('h1')
  const startEngine = await quitEngine(h1)
  await h1.exec(['sh', '-ec', SMALL_DISK])
  await startEngine()
  const receiver = await startReceiver(h1)
  const db = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL', volumes: ['rows:/rows'] }
  const alerts = { webhook: `${receiver.url}/hook` }
  await up(h1, { 'x-serfnode': { alerts }, services: { db }, volumes: { rows: {} } })

  await h1.exec(['sh', '-ec', FILL])
  const read = async () => JSON.stringify(await receiver.requests('/hook'))
  await untilMatch(read, /the disk of h1 is nearly full/)
  assert.match(
    await read(),
    /of its 419 MB, Docker had images \d+ MB, volumes \d+ MB \(shop_rows \d+ MB\)/,
  )
})
