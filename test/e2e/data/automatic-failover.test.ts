// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import { pruneHost } from '../../support/lab/prune.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'

describe('automatic failover on three hosts', { skip: noLab() }, () => {
  let app: DatabaseApp

  before(async () => {
    app = await openDatabaseApp(3, ['pg'])
    await app.start()
  })
  after(() => app?.lab.close())

  test('the host in a minority stops even if failover is removed there, the copy takes over after two minutes, and the old data is kept, all in spite of prunes', async () => {
    const [h1, h3] = [app.lab.host('h1'), app.lab.host('h3')]
    await app.deploy(h1, {
      standby: { every: '20s', host: 'h3', failover: { max_loss: '5m', after: '2m' } },
    })
    const { copy } = await app.untilCopied(h3, 'shop_pg')
    // This image takes minutes to fetch again. The story of images prunes a small one.
    await pruneHost(h3, { images: false })
    const cutAt = Date.now()
    await app.lab.split(['h1'], ['h2', 'h3'])
    await untilEqual(() => app.where('pg'), [])
    const stoppedAt = Date.now()
    await assert.rejects(
      app.deploy(h1, { standby: { every: '20s', host: 'h3' } }),
      /without failover; before: .*may take over with its standby copy.*volume accept shop_pg/s,
    )
    await pruneHost(h1, { images: false })
    await h1.docker('volume', 'inspect', 'shop_pg')
    await eventually(async () => assert.deepEqual(await app.where('pg'), ['h3']), {
      within: 300_000,
    })
    assert.ok(Date.now() - cutAt > 120_000)
    await app.untilWritten('pg')
    await app.assertServes(h3, 'pg', Date.parse(copy.taken))

    await app.lab.heal()
    const kept = /only in (shop_pg\.superseded-\S+) on h1/
    const [, volume] = kept.exec(await untilMatch(() => run(h3, 'ps'), kept))!
    assert.deepEqual(await app.where('pg'), ['h3'])
    await pruneHost(h1, { images: false })
    await app.assertOpens(h1, volume!, 'pg', stoppedAt)
  })
})
