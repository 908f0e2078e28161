// @test tier=slow needs=docker
// The commands behind `backup: postgres`, on three members of the recipe and on an empty server.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  DATABASE_COMMANDS,
  LIST_DATABASES,
} from '../../../src/operations/backup/databases/commands.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import {
  assertSameLines,
  cutBefore,
  printOutput,
  printText,
  readSchema,
  startPiped,
} from '../../support/dumps.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { POSTGRES } from '../../support/lab/postgres-recipe.ts'
import { recipeImage } from '../../support/lab/replicated-database.ts'
import {
  DBS,
  ETCDS,
  type Member,
  openPostgresMembers,
  type PostgresMembers,
} from '../../support/postgres-members.ts'
import { readReleasedFile } from '../../support/released.ts'

describe('backup: postgres', () => {
  const { dump, restore } = DATABASE_COMMANDS.postgres
  const MANY_TABLES = `SET synchronous_commit = off; CREATE SCHEMA tenants;
    SELECT format('CREATE TABLE tenants.t%s (id int PRIMARY KEY, name text UNIQUE)', n) FROM generate_series(1, 1600) n \\gexec
    INSERT INTO tenants.t1600 VALUES (1, 'last');`
  let members: PostgresMembers
  let primary: Member
  let db: string
  let single: string
  let stored: Buffer
  let original: string

  const psql = (container: string, script: Buffer | string) =>
    printText(container, ['psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-U', 'postgres'], script)
  /** Without passwords, and without the view of another server, which stays empty. */
  const describeAll = async (container: string) =>
    (
      await printText(container, ['pg_dumpall', '-U', 'postgres', '--clean', '--no-role-passwords'])
    ).replace(/^(\\(un)?restrict|REFRESH .*remote|-- Name: remote; Type: .* DATA).*/gm, '')
  const logsIn = async (password: string) => {
    // The socket asks for no password.
    const line = ['env', `PGPASSWORD=${password}`, 'psql', '-h', primary, '-U', 'app', 'postgres']
    return !/password authentication failed/.test((await members.exec(primary, ...line)).stderr)
  }
  const readOrders = (container: string) =>
    psql(container, 'SELECT buyer, length(scan) FROM shop.orders')

  before(async () => {
    members = await openPostgresMembers('pgdumps')
    members.describe({ count: 3, founding: true })
    await members.start([...ETCDS, ...DBS])
    single = members.container('single')
    const label = `--label=${TEST_LABEL}=${members.cluster}`
    const server = 'initdb -A trust -D /tmp/data && exec postgres -D /tmp/data -c fsync=off'
    await docker(
      ...['run', '-d', '--name', single, label, '--network=none', '--user=postgres'],
      ...[recipeImage(POSTGRES, 'db'), 'sh', '-c', server],
    )
    await members.untilReady(...ETCDS, ...DBS)
    await eventually(async () => {
      await members.exec('db-1', 'hand-over')
      ;[primary] = await members.byRole()
      assert.notEqual(primary, 'db-1')
    })
    await members.untilReady(...DBS)
    db = members.container(primary)
    await psql(db, readSchema('postgres.sql'))
    original = await describeAll(db)
    stored = await printOutput(db, dump)
  })
  after(() => members?.[Symbol.dispose]())

  test('a dump changes nothing, and the schemas with rows are listed', async () => {
    assertSameLines(await describeAll(db), original)
    assert.equal(
      await psql(db, "SELECT datallowconn FROM pg_database WHERE datname = 'closed'"),
      'f',
    )
    assert.deepEqual((await printText(db, LIST_DATABASES)).split('\n'), [
      `it's a=b "ü".public`,
      'model.public',
      'postgres.public',
      'postgres.shop',
      'template1.public',
    ])
  })

  test("a restore removes what is newer, despite an open transaction, and keeps today's passwords", async () => {
    await psql(
      db,
      `ALTER ROLE app PASSWORD 'new' CREATEDB; CREATE ROLE newer; GRANT readers TO newer;
      CREATE DATABASE newer OWNER newer; CREATE VIEW shop.newer AS TABLE shop.buyers; DELETE FROM shop.orders;
      ALTER ROLE postgres SET work_mem = '9MB'; GRANT pg_read_all_data TO app`,
    )
    await docker(
      'exec',
      '-d',
      db,
      'psql',
      '-U',
      'postgres',
      '-c',
      'BEGIN; LOCK lines; SELECT pg_sleep(600)',
    )
    await untilEqual(
      () => psql(db, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"),
      '1',
    )
    await printOutput(db, restore, stored)
    assertSameLines(await describeAll(db), original)
    assert.deepEqual([await logsIn('new'), await logsIn('old')], [true, false])
  })

  test('the primary stays, and the standbys have the data', async () => {
    await members.untilReady(...DBS)
    assert.equal((await members.byRole())[0], primary)
    for (const member of DBS)
      await untilEqual(() => readOrders(members.container(member)), 'Zoë|9000000')
  })

  test('on-primary stays on the primary when psql changes the database', async () => {
    const script = '\\connect template1\n\\getenv hosts PGHOST\n\\echo :hosts'
    assert.equal(
      await printText(members.container('db-1'), ['on-primary', 'psql', '-Xq'], script),
      primary,
    )
  })

  test('a dump of one database from 1.18.0 loads without its roles, and replaces only that database', async () => {
    await untilEqual(() => psql(single, 'SELECT 1'), '1')
    await psql(single, 'CREATE DATABASE other; CREATE TABLE newer ()')
    const old = await printOutput(
      db,
      'pg_dump -U postgres --format=custom --compress=0 postgres'.split(' '),
    )
    await printOutput(single, restore, old)
    assert.equal(await readOrders(single), 'Zoë|9000000')
    assert.equal(
      await psql(
        single,
        "SELECT to_regclass('newer'), datname FROM pg_database WHERE datname = 'other'",
      ),
      '|other',
    )
    await assert.rejects(printOutput(single, restore, old.subarray(0, 5_000_000)), /cut off/)
  })

  test('everything comes back on another server, also a database that allows no connections', async () => {
    await printOutput(single, restore, stored)
    assertSameLines(await describeAll(single), original)
    await psql(single, 'ALTER DATABASE closed ALLOW_CONNECTIONS true')
    assert.equal(await psql(single, '\\connect closed\nTABLE archive'), '1')
  })

  test('a dump that was cut off fails, and one of another kind changes nothing', async () => {
    await assert.rejects(
      printOutput(single, restore, 'DROP TABLE lines;\n'),
      /no dump of 'backup: postgres'/,
    )
    assert.equal(await psql(single, 'SELECT count(*) FROM lines'), '7')
    await assert.rejects(
      printOutput(single, restore, cutBefore(stored, '\\connect dbname=')),
      /cut off/,
    )
  })

  test('a dump ends when its reader has gone', async () => {
    const dumps =
      "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'serfnode-dump' AND wait_event = 'ClientWrite'"
    await psql(
      single,
      `CREATE TEMP TABLE packed AS SELECT repeat('x', 1000000) AS text;
      CREATE UNLOGGED TABLE big AS SELECT text FROM packed, generate_series(1, 3000)`,
    )
    const reader = new AbortController()
    await startPiped(single, { cmd: dump, holdsStdin: true, signal: reader.signal })
    await untilEqual(() => psql(single, dumps), '1')
    reader.abort()
    await psql(single, "SET lock_timeout = '20s'; DROP TABLE big")
  })

  test("a dump of 1,600 tables from the recipe of 1.18.0 loads, and keeps today's passwords", async () => {
    await psql(single, MANY_TABLES)
    const script = await readReleasedFile('1.18.0', 'recipes/postgres/db/dump-all')
    const old = await printOutput(single, ['env', 'PGUSER=postgres', 'bash', '-c', script])
    await printOutput(db, restore, old)
    assert.equal(
      await psql(db, 'SELECT name, (SELECT count(*) FROM lines) FROM tenants.t1600'),
      'last|7',
    )
    assert.equal(await psql(db, "SELECT has_database_privilege('app', 'postgres', 'CREATE')"), 't')
    assert.equal(await psql(db, "SELECT count(*) FROM pg_database WHERE datname = 'closed'"), '1')
    assert.ok(await logsIn('new'))
    assert.match(await printText(db, LIST_DATABASES), /^postgres\.tenants$/m)
  })
})
