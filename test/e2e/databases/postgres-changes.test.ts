// @test tier=slow needs=docker
// What a member does with changed settings. `postgres-recovery` has the whole `up`.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { docker } from '../../support/docker.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import {
  type Change,
  DATABASES,
  MISTAKES,
  SETTINGS,
  SHOP,
  withParameter,
} from '../../support/postgres-changes.ts'
import {
  DBS,
  ETCDS,
  type Member,
  openPostgresMembers,
  type PostgresMembers,
} from '../../support/postgres-members.ts'

describe('a change of the PostgreSQL recipe', () => {
  let members: PostgresMembers
  let files = 0

  const toArgs = ({ settings = SETTINGS, databases = DATABASES, env }: Change): string[] => [
    ...Object.entries({
      'settings.yml': settings,
      'databases.json': JSON.stringify(databases),
    }).flatMap(([name, text]) => {
      const file = join(members.folder, `${files++}`)
      writeFileSync(file, text)
      return ['-v', `${file}:/etc/db/${name}:ro`]
    }),
    // patronictl was refused with the awkward one.
    ...['-e', 'PATRONI_RESTAPI_PASSWORD=plain'],
    ...(env ? ['-e', env] : []),
  ]
  const replace = async (member: Member, change: Change) => {
    await members.kill(member)
    await members.start([member], toArgs(change))
  }
  /** As `up` does. */
  const roll = async (change: Change) => {
    const [primary, ...standbys] = await members.byRole()
    for (const member of [...standbys, primary]) {
      await members.exec(member, 'hand-over')
      await docker('stop', members.container(member))
      await replace(member, change)
      await members.untilReady(member)
    }
    return (await members.byRole())[0]
  }
  const logIn = async (
    user: string,
    password: string,
    database: string,
    statement = 'select 1',
  ) => {
    const [primary] = await members.byRole()
    const env = [`PGUSER=${user}`, `PGPASSWORD=${password}`, `PGDATABASE=${database}`]
    const { stdout, stderr } = await members.exec(
      primary,
      'env',
      ...env,
      'psql',
      '-XAtqwh',
      primary,
      '-c',
      statement,
    )
    return (stdout + stderr).trim()
  }

  before(async () => {
    members = await openPostgresMembers('pgchange')
    members.describe({ count: 3, founding: true })
    await members.start(ETCDS)
    await members.start(DBS, toArgs({}))
    await members.untilReady(...DBS)
    members.describe({ count: 3, founding: false })
  })
  after(() => members?.[Symbol.dispose]())

  test('each listed database has its extensions and an owner who is no superuser, and is closed to the others', async () => {
    const asShop = (statement: string, database = 'my=shop') =>
      logIn(SHOP.owner, SHOP.password, database, statement)
    assert.equal(await asShop("create table names as select 'A'::citext = 'a'; table names"), 't')
    assert.equal(await asShop('show is_superuser'), 'off')
    assert.match(await asShop('select 1', 'blog'), /permission denied for database/)
  })

  for (const [mistake, change, words] of MISTAKES)
    test(`${mistake} ends the standby with the cause, and does not reach the primary`, async () => {
      const readConfig = () => members.exec('db-1', 'cat', '/data/postgres/postgresql.conf')
      const earlier = (await readConfig()).stdout.replace(/^synchronous_standby_names.*\n/m, '')
      await replace('db-2', change)
      assert.equal(await docker('wait', members.container('db-2')), '1')
      assert.match((await members.logs('db-2')).trim().split('\n').at(-1) ?? '', words)
      assert.equal(
        (await readConfig()).stdout.replace(/^synchronous_standby_names.*\n/m, ''),
        earlier,
      )
      assert.equal(
        await logIn('blog', 'b', 'blog', 'create table t (); drop table t; select 1'),
        '1',
      )
    })

  test('an image without an extension that a database has is refused', async () => {
    await members.sql(
      'db-1',
      "update pg_extension set extname = 'gone' where extname = 'plpgsql'",
      'blog',
    )
    await replace('db-2', { settings: withParameter('work_mem: 9MB') })
    assert.equal(await docker('wait', members.container('db-2')), '1')
    assert.match(
      await members.logs('db-2'),
      /the database blog has the extension gone, and this image lacks it.*\n$/,
    )
    await members.sql(
      'db-1',
      "update pg_extension set extname = 'plpgsql' where extname = 'gone'",
      'blog',
    )
  })

  test('a good setting holds for its member alone, until the update reaches the others', async () => {
    await replace('db-2', { settings: withParameter('work_mem: 9MB') })
    await members.untilReady('db-2')
    assert.equal(await members.sql('db-2', 'show work_mem'), '9MB')
    assert.equal(await members.sql('db-1', 'show work_mem'), '4MB')
  })

  test('when an update has ended, new passwords and lower limits hold, and no database is dropped', async () => {
    await logIn(
      'blog',
      'b',
      'blog',
      'create unlogged table a (id int primary key); create unlogged table b (id int references a); insert into a values (7); insert into b values (7)',
    )
    const primary = await roll({
      settings: withParameter('wal_level: logical')
        .replace('size: 4GB', 'size: 192MB')
        .replace('max_connections: 100', 'max_connections: 50'),
      databases: {
        'my=shop': { ...SHOP, password: 'second' },
        wiki: { owner: 'wiki', password: 'w', extensions: [] },
      },
      env: 'POSTGRES_PASSWORD=other',
    })
    assert.equal(await logIn(SHOP.owner, 'second', 'my=shop', 'table names'), 't')
    assert.match(await logIn(SHOP.owner, SHOP.password, 'my=shop'), /authentication failed/)
    assert.equal(await logIn('wiki', 'w', 'wiki'), '1')
    assert.equal(await logIn('postgres', 'other', 'postgres'), '1')
    assert.equal(await logIn('blog', 'b', 'blog'), '1')
    assert.equal(await members.sql(primary, 'show max_connections'), '50')
  })

  test('unlogged tables have kept their rows through that', async () => {
    assert.equal(await logIn('blog', 'b', 'blog', 'table a union all table b'), '7\n7')
  })

  test('a setting that only one member would keep is refused', async () => {
    const [primary] = await members.byRole()
    await assert.rejects(members.sql(primary, "alter system set work_mem = '1MB'"), /not allowed/)
  })

  test('slow statements and lock waits are logged, and counted without a password', async () => {
    const [primary] = await members.byRole()
    const hold = members.sql(primary, 'begin; lock a; select pg_sleep(4); commit', 'blog')
    await untilEqual(
      () =>
        members.sql(primary, "select count(*) from pg_stat_activity where wait_event = 'PgSleep'"),
      '1',
    )
    await Promise.all([hold, members.sql(primary, 'table a', 'blog')])
    await members.untilLogged(primary, /still waiting for AccessShareLock.*duration: .*pg_sleep/s)
    const statements = await members.sql(primary, 'select query from pg_stat_statements')
    assert.match(statements, /pg_sleep/)
    assert.doesNotMatch(statements + (await members.logs(primary)), /PASSWORD '(second|other)'/)
  })

  test("on-primary works although the superuser's password was changed by hand", async () => {
    const [primary] = await members.byRole()
    await members.sql(primary, "alter role postgres password 'by hand'")
    assert.equal(
      (await members.exec(primary, 'on-primary', 'psql', '-Atwc', 'select 1')).stdout,
      '1\n',
    )
  })

  test('replication slots follow the primary with their unread changes, until a client drops them', async () => {
    const [old, ...standbys] = await members.byRole()
    const listSlots = (db: Member) =>
      members.sql(
        db,
        "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots where slot_name !~ '^db_'",
      )
    await members.sql(
      old,
      "select pg_create_logical_replication_slot('feed', 'test_decoding'), pg_create_physical_replication_slot('copy', true)",
      'blog',
    )
    for (const db of standbys) await untilEqual(() => listSlots(db), 'copy feed')
    await members.untilReady(...DBS)
    await members.sql(old, 'insert into a values (8)', 'blog')
    await members.exec(old, 'hand-over')
    await members.untilReady(...DBS)
    const [primary] = await members.byRole()
    assert.notEqual(primary, old)
    await untilMatch(
      () =>
        members.sql(
          primary,
          "select data from pg_logical_slot_peek_changes('feed', null, null)",
          'blog',
        ),
      /INSERT: id\[integer\]:8/,
    )
    await members.sql(
      primary,
      "select pg_drop_replication_slot('feed'), pg_drop_replication_slot('copy')",
      'blog',
    )
    for (const db of DBS) await untilEqual(() => listSlots(db), '')
  })

  test('a standby whose slot has lost its log follows again after the new copy that the manual advises', async () => {
    const [primary, behind] = await members.byRole()
    await docker('stop', members.container(behind))
    const slot = `select wal_status from pg_replication_slots where slot_name = '${behind.replace('-', '_')}'`
    const log = 'create table t (); drop table t; select pg_switch_wal(); checkpoint'
    await untilMatch(
      () => members.sql(primary, log).then(() => members.logs(primary)),
      /invalidating obsolete replication slot/,
    )
    await untilEqual(() => members.sql(primary, slot), 'reserved')
    await docker('start', members.container(behind))
    await untilMatch(
      async () =>
        (await members.exec(primary, 'patronictl', 'reinit', '--force', 'db', behind)).stdout,
      /Success/,
    )
    await members.untilReady(...DBS)
  })

  test('an update that finds no primary gives up, and says so', async () => {
    const [primary, updated, other] = await members.byRole()
    await members.kill(primary, other)
    await replace(updated, { settings: withParameter('work_mem: 7MB') })
    const state = '{{.State.Status}} {{.State.ExitCode}}'
    await untilEqual(() => docker('inspect', '-f', state, members.container(updated)), 'exited 1')
    assert.match(await members.logs(updated), /there is no primary.*\n$/)
  })
})
