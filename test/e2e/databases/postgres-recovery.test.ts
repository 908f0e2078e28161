// @test tier=proof needs=docker,minio,openssl
// The PostgreSQL recipe with backups, through the commands. `shop-recovery` has the guide, and new servers.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { RecoveryWindow } from '../../../src/operations/backup/archive/archive-windows.ts'
import { eventually, PATIENCE_MS, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { findPrimary, POSTGRES } from '../../support/lab/postgres-recipe.ts'
import {
  openReplicatedDatabase,
  PROJECT,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildBackupImage, type S3Server, startS3Server } from '../../support/lab/s3-server.ts'

describe('the PostgreSQL recipe returns to any time', { skip: noLab() }, () => {
  let app: ReplicatedDatabase
  let s3: S3Server
  let [afterFirst, afterThird] = ['', '']

  const write = (db: object = {}, keys: object = s3.overHttps) =>
    app.writeProject({ db, client: { 'x-serfnode': { backup: false } } }, keys)
  const psql = async (statement: string, service = 'db') =>
    (
      await app.serfnode('exec', '-T', service, 'on-primary', 'psql', '-Atqc', statement, 'app')
    ).trim()
  /** Resolves to a time after its commit. */
  const order = async (name: string) => {
    await psql(`insert into orders values ('${name}')`)
    return new Date().toISOString()
  }
  const readOrders = (service?: string) => psql("select string_agg(name, ' ') from orders", service)
  const listWindows = async (): Promise<RecoveryWindow[]> =>
    JSON.parse((await app.trySerfnode('backup', 'ls', '--windows', '--json')).stdout)

  before(async () => {
    app = await openReplicatedDatabase(POSTGRES, [
      await buildBackupImage(),
      await buildBackupImage(IMAGE, ['db']),
    ])
    s3 = await startS3Server(app.laptop, '3g', { https: true })
    await app.serfnode('host', 'add', '--new', 'shop', ...app.servers.map(({ address }) => address))
    await app.serfnode('context', 'use', 'shop')
  })
  after(() => app?.close())

  test('up says when a storage cannot take the archive', async () => {
    const backup = { ...s3.settings, to: s3.settings.to.replace('https', 'http') }
    await write({}, { 'x-serfnode': { backup } })
    assert.match(
      await app.serfnode('up', '--dry-run'),
      /cannot take its archive: pgBackRest needs https/,
    )
  })

  test('has a window without a further key or command, and the first backup rehearses it', async () => {
    await write()
    await app.serfnode('up')
    await app.sql('create table entries (id varchar(40) primary key);')
    await psql('create table orders (name text)')
    await eventually(async () => assert.equal((await listWindows()).length, 1), { every: 1_000 })
    assert.match((await app.trySerfnode('backup', 'ls')).output, /ANY TIME FROM.*backup now/s)
    afterFirst = await order('first')
    assert.match(
      await app.serfnode('backup', 'now'),
      /took a base backup of db.*db: replaying the log.*is complete/s,
    )
    assert.match(await app.serfnode('backup', 'ls'), /has recovered db.*ANY TIME FROM.*\ndb +20/s)
    // pgBackRest's lists of files have this word, unless they are encrypted.
    assert.equal(
      (await app.laptop.tryExec(['grep', '-rl', 'backrest-format', `${s3.folder}/pgbackrest`]))
        .code,
      1,
    )
  })

  test('a time outside the window is refused before anything stops', async () => {
    const before = await app.servers[0]!.docker('ps', '-q')
    for (const at of ['2020-01-01 10:00', '2100-01-01 10:00 UTC']) {
      const { code, output } = await app.trySerfnode('backup', 'restore', 'db', '--at', at, '--yes')
      assert.equal(code, 1)
      assert.match(output, /cannot return to \d+-01-01.*it can return to any time from/s)
    }
    assert.equal(await app.servers[0]!.docker('ps', '-q'), before)
  })

  test('while the storage is away, commits go on, it is a problem, and a failover leaves no gap', async () => {
    await s3.kill()
    await order('second')
    await eventually(
      async () =>
        assert.match(await app.serfnode('alerts'), /the archive lacks the commits since 20/),
      { every: 3_000, within: PATIENCE_MS + 120_000 },
    )
    afterThird = await order('third')
    const dead = await findPrimary(app)
    await app.measure('the primary loses power', app.except(dead), () => app.lab.kill(dead.name))
    await s3.start()
    await app.boot(dead)
    await app.untilWhole()
    await order('fourth')
    await eventually(async () => assert.doesNotMatch(await app.serfnode('ps'), /the archive/), {
      every: 1_000,
    })
    const [window, ...others] = await listWindows()
    assert.deepEqual(others, [])
    assert.ok(window!.from <= afterFirst && window!.until > afterThird, JSON.stringify(window))
    await app.assertNothingLost()
  })

  test('one database returns to a time before the failover, and the other loses nothing', async () => {
    await psql('delete from orders')
    const output = await app.serfnode(
      'backup',
      'restore',
      'db',
      '--database',
      'app',
      '--at',
      afterThird,
      '--yes',
      '--skip-rehearsal',
    )
    assert.match(output, /restoring the database app of db from the archive, as of 20.* UTC/)
    assert.equal(await readOrders(), 'first second third')
    await app.untilWhole()
    await app.assertNothingLost()
  })

  test('a copy has a time from before that restore, and writes nothing to the archive', async () => {
    const listFolders = () =>
      app.laptop.exec(['sh', '-c', `ls -d ${s3.folder}/pgbackrest/*/*/archive/*`])
    const folders = await listFolders()
    await app.serfnode('backup', 'restore', 'db', '--at', afterFirst, '--as', 'before')
    assert.equal(await readOrders('before/db'), 'first')
    assert.equal(await psql('show archive_mode', 'before/db'), 'off')
    assert.equal(await listFolders(), folders)
    await app.serfnode('down', '-v', '--yes', '-p', 'before')
  })

  test("a bad change fails with the database's words and is undone, while the primary writes on", async () => {
    const primary = await findPrimary(app)
    const settings = await app.laptop.exec(['cat', `${PROJECT}/postgres/settings.yml`])
    const content = settings.replace('  parameters:\n', '$&    shared_preload_libraries: pg_cron\n')
    // These hosts build no image, so the file comes as a config.
    const changes = [
      [
        { configs: [{ source: 'settings', target: '/etc/db/settings.yml' }] },
        /could not access file "pg_cron"/,
      ],
      [
        { environment: { PATRONI_REWIND_PASSWORD: 'new' } },
        /password authentication failed for user "patroni_rewind"/,
      ],
    ] as const
    for (const [db, words] of changes) {
      await write(db, { ...s3.overHttps, configs: { settings: { content } } })
      const { code, output } = await app.trySerfnode('up')
      assert.equal(code, 1)
      assert.match(output, words)
      assert.match(output, /db was not updated/)
      await app.untilWhole()
      assert.equal(await findPrimary(app), primary)
    }
    await write()
  })

  test('one member is refused, and ps shows a primary without standbys as unhealthy', async () => {
    assert.equal((await app.trySerfnode('up', '--scale', 'db=1', '--allow-outage')).code, 1)
    const standbys = app.except(await findPrimary(app))
    const names = await Promise.all(standbys.map((server) => app.containerOn(server, 'db')))
    await Promise.all(standbys.map((server, index) => server.docker('pause', names[index]!)))
    await untilMatch(
      async () => (await app.trySerfnode('ps')).output,
      /unhealthy.*primary|primary.*unhealthy/,
    )
    await Promise.all(standbys.map((server, index) => server.docker('unpause', names[index]!)))
    await app.untilWhole()
    await app.assertNothingLost()
  })
})
