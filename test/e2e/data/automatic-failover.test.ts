// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { DATABASES } from '../../support/databases.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import {
  bash,
  type DatabaseApp,
  openDatabaseApp,
  readPlacement,
} from '../../support/lab/database-app.ts'
import { pruneHost } from '../../support/lab/prune.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'

/** It notes its stop signal and goes on. */
const STUBBORN = {
  ...bash(`trap 'echo TERM >>/data/signals' TERM; while :; do sleep 1; done`),
  stop_grace_period: '10m',
}
const SLOW_HOOK = { pre_stop: [{ command: ['sleep', '600'] }] }
const SINGLETON = { ...STUBBORN, 'x-serfnode': { on_cut: 'majority' } }
const services = {
  stubborn: { ...STUBBORN, ...SLOW_HOOK, volumes: ['pg:/data'] },
  hooked: { ...SINGLETON, ...SLOW_HOOK },
  paused: SINGLETON,
  restarting: SINGLETON,
}

const ANNOUNCEMENT =
  /^critical: h1 is unreachable.*\n {2}unless h1 returns first, the standby copy of .*shop\/pg.* takes over by itself on h3 at (\S+Z)/

describe('automatic failover on three hosts', { skip: noLab() }, () => {
  let app: DatabaseApp

  before(async () => {
    app = await openDatabaseApp(3, ['pg'])
    await app.start({ services })
  })
  after(() => app?.lab.close())

  /** The hosts that run the service at the moment when it first runs elsewhere than on h1. */
  const untilTakenOver = (service: string): Promise<string[]> =>
    eventually(
      async () => {
        const hosts = await app.where(service)
        assert.match(`${hosts}`, /h2|h3/, service)
        return hosts
      },
      { within: 300_000 },
    )

  test('the host in a minority ends its services in time even if they resist or failover is removed there, the copy takes over after 30 s as ps has said, and the old data is kept, all in spite of prunes', async () => {
    const [h1, h3] = [app.lab.host('h1'), app.lab.host('h3')]
    await app.deploy(h1, {
      services,
      standby: { every: '20s', host: 'h3', failover: { max_loss: '5m', after: '30s' } },
    })
    const { copy } = await app.untilCopied(h3, 'shop_pg')
    // This image takes minutes to fetch again. The story of images prunes a small one.
    await pruneHost(h3, { images: false })
    await h1.docker('pause', 'shop-paused-1')
    // The engine goes on with a restart whose client has left.
    await h1.exec(['sh', '-c', 'timeout 3 docker restart shop-restarting-1 || true'])
    const cutAt = Date.now()
    await app.lab.split(['h1'], ['h2', 'h3'])
    const [stoppedAt, announcement, ...places] = await Promise.all([
      untilEqual(() => app.where('pg'), []).then(Date.now),
      untilMatch(() => run(app.lab.host('h2'), 'ps'), ANNOUNCEMENT),
      ...['stubborn', 'hooked', 'paused', 'restarting'].map(untilTakenOver),
    ])
    assert.doesNotMatch(`${places}`, /h1/)
    await untilEqual(() => app.where('pg'), ['h3'])
    await app.untilWritten('pg')
    const [, announced = ''] = ANNOUNCEMENT.exec(announcement) ?? []
    const { custody } = await readPlacement(h3)
    const promotedAt = Date.parse(custody?.handovers[0]?.time ?? '')
    assert.ok(Date.parse(announced) > cutAt + 30_000 && promotedAt >= Date.parse(announced))
    assert.match(announcement, /without waiting .*: serfnode promote shop\/pg$/m)
    await assert.rejects(
      app.deploy(h1, { services, standby: { every: '20s', host: 'h3' } }),
      /without failover; before: .*may take over with its standby copy.*volume accept shop_pg/s,
    )
    await pruneHost(h1, { images: false })
    await h1.docker('volume', 'inspect', 'shop_pg')
    await app.assertServes(h3, 'pg', Date.parse(copy.taken))

    await app.lab.heal()
    const kept = /only in (shop_pg\.superseded-\S+) on h1/
    const [, volume] = kept.exec(await untilMatch(() => run(h3, 'ps'), kept))!
    assert.deepEqual(await app.where('pg'), ['h3'])
    await pruneHost(h1, { images: false })
    await app.assertOpens(h1, volume!, 'pg', stoppedAt)
    const read = ['run', '--rm', '-v', `${volume}:/data`, DATABASES, 'cat', '/data/signals']
    assert.equal((await h1.docker(...read)).trim(), 'TERM')
  })
})
