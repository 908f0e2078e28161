// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { VERSION } from '../../../src/lib/version.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { readPlacement } from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { replicasOn, run, SHOP_FILE, serving, untilSettled } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildRelease, type Release } from '../../support/released.ts'
import { command } from './steps.ts'

/** A version between two releases. Its hosts can be upgraded with their data, and nothing more is promised. */
const OLD = { version: '1.5.0', commit: '3324a180' }
const OLD_IMAGE = 'sntest-unreleased-old'

const shopFile = (volume: object) => ({
  services: { db: { ...serving('db'), image: BASE, volumes: ['rows:/rows'] } },
  volumes: { rows: volume },
})

describe(`two hosts of version ${OLD.version} with a standby copy`, { skip: noLab() }, () => {
  let release: Release
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const readRows = (host: LabHost) => host.docker('exec', 'shop-db-1', 'cat', '/rows/table')
  const hasCopy = async () =>
    (await readPlacement(h2)).custody?.standbys.some(({ copy }) => copy !== undefined)

  before(async () => {
    release = await buildRelease(OLD.commit, OLD_IMAGE)
    lab = await openLab({ hosts: 2, images: [IMAGE, OLD_IMAGE, BASE] })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    for (const host of lab.hosts) {
      // The lab cannot reach Debian, so a host gets the new image as if it had been built there.
      await host.docker('tag', IMAGE, STAGED_IMAGE)
      await host.docker('tag', OLD_IMAGE, IMAGE)
    }
    await installSshKey(h1, await openSsh(lab))

    const old = command(release.cli, h1)
    await h1.write(SHOP_FILE, JSON.stringify(shopFile({})))
    await old('up', '-f', SHOP_FILE)
    await h1.docker('exec', 'shop-db-1', 'sh', '-c', 'echo row >/rows/table')
    await old('host', 'add', h2.address)
    // Only the old version ever makes a copy.
    await h1.write(SHOP_FILE, JSON.stringify(shopFile({ 'x-serfnode': { standby: '24h' } })))
    await old('up', '-f', SHOP_FILE)
    await untilEqual(hasCopy, true)
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('are upgraded, and keep the container and its volume', async () => {
    const replicas = await replicasOn(lab.hosts)
    await run(h1, 'upgrade')
    const { hosts } = await untilSettled(h1, 2)
    assert.deepEqual(
      hosts.map(({ version }) => version),
      [VERSION, VERSION],
    )
    assert.deepEqual(await replicasOn(lab.hosts), replicas)
    assert.equal(await readRows(h1), 'row')
  })

  test('start the service on the copy that the old version made', async () => {
    await lab.kill('h1')
    const upHosts = async () =>
      (await readPlacement(h2)).hosts.filter(({ state }) => state !== 'gone').length
    await untilEqual(upHosts, 1)
    await run(h2, 'promote', 'shop/db', '--yes')
    await untilEqual(() => readRows(h2), 'row')
  })
})
