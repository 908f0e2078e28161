// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { snippet } from '../../support/docs.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import {
  bash,
  type DatabaseApp,
  openDatabaseApp,
  readPlacement,
} from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, runForMessages, SHOP_FILE } from '../../support/lab/shop.ts'
import { keepLatestCopy } from './steps.ts'

// No copy comes by the interval.
const standby = { every: '6h', host: 'h2', failover: { max_loss: '12h', after: '2m' } }

const [DRAIN = [], STOP = [], START = [], UNDRAIN = []] = snippet(
  'reference/reboots.md',
  'By hand',
  'sh',
)
  .split('\n')
  .filter((line) => line.startsWith('serfnode '))
  .map((line) => line.replace(/ *#.*/, '').replace(/\bdb$/, 'pg').split(' ').slice(1))

describe('planned work on three hosts, with PostgreSQL under a writer', { skip: noLab() }, () => {
  let app: DatabaseApp
  let [h1, h2, h3] = [] as unknown as [LabHost, LabHost, LabHost]
  const untilHost = (name: string, state: string) =>
    untilMatch(() => run(h3, 'host', 'ls'), new RegExp(`^${name} +${state}`, 'm'))
  const lastCopy = async () => (await readPlacement(h3)).custody?.standbys.at(-1)?.copy

  before(async () => {
    app = await openDatabaseApp(3, ['pg'])
    ;[h1, h2, h3] = [app.lab.host('h1'), app.lab.host('h2'), app.lab.host('h3')]
    await app.start()
  })
  after(() => app?.lab.close())

  test('up says that it protects a volume, and a rollback leaves that alone', async () => {
    const reader = (seconds: number) => ({ ...bash(`sleep ${seconds}`), volumes: ['pg:/data:ro'] })
    await app.deploy(h1, { services: { audit: reader(9_000) } })
    await assert.rejects(run(h3, 'volume', 'copy', 'pg'), /has no standby copy/)
    await h1.write(
      SHOP_FILE,
      JSON.stringify(app.file({ standby, services: { audit: reader(9_001) } })),
    )
    assert.match(
      await runForMessages(h1, 'up', '-f', SHOP_FILE, 'audit'),
      /^volume shop_pg now has a standby copy every 6h on h2, with failover after 2m/m,
    )
    await run(h3, 'rollback', 'audit')
    await h1.write(SHOP_FILE, JSON.stringify(app.file({ standby })))
    assert.doesNotMatch(
      await runForMessages(h1, 'up', '-f', SHOP_FILE, '--remove-orphans'),
      /^volume /m,
    )
    assert.match(await runForMessages(h3, 'volume', 'copy', 'pg'), /^copied shop_pg to h2$/m)
  })

  test('a copy that somebody deletes is made again', async () => {
    const renewed = app.untilCopied(h3, 'shop_pg')
    await h2.docker('volume', 'rm', await h2.docker('volume', 'ls', '-qf', 'name=shop_pg.standby'))
    await renewed
  })

  test("the manual's steps for a reboot by hand lose no row", async () => {
    const advice = snippet('reference/reboots.md', 'By hand', 'text')
    assert.match(
      await runForMessages(h3, ...DRAIN),
      new RegExp(`copied shop_pg to h2\\n${advice.trim().replace(/db$/, 'pg')}`),
    )
    assert.match(await runForMessages(h3, ...STOP), /copied shop_pg to h2/)
    await app.lab.stop('h1')
    await untilHost('h1', '(unreachable|node-stopped)')
    assert.equal((await lastCopy())?.final, true)
    await app.lab.boot('h1')
    await untilHost('h1', 'drained')
    await run(h3, ...START)
    await run(h3, ...UNDRAIN)
    await app.untilWritten('pg')
    await app.assertServes(h1, 'pg')
  })

  test('down takes a last copy', async () => {
    assert.match(await runForMessages(h1, 'down', '-f', SHOP_FILE), /copied shop_pg to h2/)
    await keepLatestCopy(app, h2, 'pg').check(Date.now())
    await app.deploy(h1, { standby })
  })

  test('a service that runs while its host shuts down still fails over', async () => {
    await app.untilWritten('pg')
    const copiedAt = Date.now()
    await run(h3, 'volume', 'copy', 'pg')
    await app.lab.stop('h1')
    await eventually(async () => assert.deepEqual(await app.where('pg'), ['h2']), {
      within: 300_000,
    })
    await app.untilWritten('pg')
    await app.assertServes(h2, 'pg', copiedAt)
  })

  test('stop and volume copy fail if the host of the copy is off', async () => {
    await untilMatch(() => run(h2, 'ps'), /shop_pg: standby copy on h3/)
    await app.lab.boot('h1')
    await untilHost('h1', 'up')
    await app.lab.kill('h3')
    await untilMatch(() => run(h2, 'host', 'ls'), /^h3 +unreachable/m)
    await assert.rejects(run(h2, 'stop', 'pg'), /no last copy of shop_pg was taken.*only on h2/)
    await assert.rejects(run(h2, 'volume', 'copy', 'pg'), /h3 does not answer/)
  })
})
