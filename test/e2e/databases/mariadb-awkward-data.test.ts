// @test tier=slow needs=docker
// The commands behind `backup: mariadb`, on three members of the recipe and on an empty server.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import {
  DATABASE_COMMANDS,
  LIST_DATABASES,
} from '../../../src/operations/backup/databases/commands.ts'
import { docker } from '../../support/docker.ts'
import { snippet } from '../../support/docs.ts'
import {
  assertSameLines,
  cutBefore,
  printOutput,
  printText,
  readSchema,
} from '../../support/dumps.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { type MariadbMembers, openMariadbMembers } from '../../support/mariadb-members.ts'
import { readReleasedFile } from '../../support/released.ts'

describe('backup: mariadb', () => {
  const { dump, restore } = DATABASE_COMMANDS.mariadb
  const SINGLE = 4
  let members: MariadbMembers
  let writer: number
  let stored: Buffer
  let original: string

  const run = (member: number, cmd: string[], input?: Buffer | string) =>
    printOutput(members.container(member), cmd, input)
  const sql = (member: number, script: Buffer | string) =>
    printText(
      members.container(member),
      ['mariadb', '-N', '--comments', '--default-character-set=utf8mb4'],
      script,
    )
  /** Without passwords. Only the member that has created an event runs it. */
  const describeAll = async (member: number) => {
    const script = `mariadb-dump --skip-dump-date --single-transaction --max-allowed-packet=1G --hex-blob --dump-history \
      --routines --events --all-databases --ignore-database=mysql --ignore-database=serfnode; mariadb-dump --skip-dump-date --system=users`
    return (await printText(members.container(member), ['sh', '-ec', script])).replace(
      /'\*[0-9A-F]{40}'| ON SLAVE|^-- Host.*/gm,
      '',
    )
  }
  const logsIn = async (member: number, user: string, password: string) =>
    (
      await members.exec(
        member,
        'mariadb',
        '-h127.0.0.1',
        `-u${user}`,
        `-p${password}`,
        '-e',
        'DO 1',
      )
    ).code === 0
  const readOrders = (member: number) =>
    sql(member, 'SELECT LENGTH(front), word, due FROM shop.orders, billing.bills')
  const ORDERS = '9000000\tcafé\t2021-02-31'

  before(async () => {
    members = await openMariadbMembers('mariadumps')
    await members.start([1, 2, 3], { founding: true })
    const env = ['MARIADB_ROOT_PASSWORD=other', 'MARIADB_USER=clerk', 'MARIADB_PASSWORD=today']
    await members.run(
      SINGLE,
      env.flatMap((each) => ['-e', each]),
    )
    await members.untilReady(1, 2, 3, SINGLE)
    writer = await eventually(async () => {
      for (const member of [1, 2, 3]) if ((await members.state(member)) === 'writer') return member
      assert.fail('there is no writer')
    })
    await sql(writer, readSchema('mariadb.sql'))
  })
  after(() => members?.[Symbol.dispose]())

  test("the dumps of 1.18.0 load on an empty server, where an account keeps today's password", async () => {
    const script = await readReleasedFile('1.18.0', 'recipes/mariadb/bin/db-dump')
    // That dump cannot load a table before the sequence of its default.
    await sql(writer, 'ALTER TABLE billing.bills ALTER id DROP DEFAULT')
    await run(SINGLE, restore, await run(writer, ['bash', '-c', script]))
    await sql(writer, 'ALTER TABLE billing.bills ALTER id SET DEFAULT NEXTVAL(shop.numbers)')
    assert.equal(await readOrders(SINGLE), ORDERS)
    assert.ok(await logsIn(SINGLE, 'clerk', 'today'))

    const one =
      'mariadb-dump --single-transaction --routines --events --hex-blob --add-drop-database --databases shop'
    await sql(SINGLE, 'DELETE FROM shop.orders; CREATE DATABASE other')
    await run(SINGLE, restore, await run(writer, one.split(' ')))
    assert.equal(await readOrders(SINGLE), ORDERS)
    assert.equal(await sql(SINGLE, "SHOW DATABASES LIKE 'other'"), 'other')
  })

  test("the guide's commands for one database carry a large row and a sequence", async () => {
    const page = readFileSync(join(import.meta.dirname, '../../../docs/data/mariadb.md'), 'utf8')
    const inContainer = (line = '') => [
      'sh',
      '-c',
      line.replace(/^serfnode exec -T db | [<>]app\.sql\s*$/g, '').replace(/ app$/, ' shop'),
    ]
    await sql(SINGLE, 'DELETE FROM shop.orders')
    const byHand = await run(
      writer,
      inContainer(snippet('data/mariadb.md', 'Back up and restore', 'sh')),
    )
    await run(SINGLE, inContainer(/^.*<app\.sql$/m.exec(page)?.[0]), byHand)
    assert.equal(await readOrders(SINGLE), ORDERS)
    await sql(SINGLE, 'SET GLOBAL max_allowed_packet = DEFAULT')
  })

  test("a restore removes what is newer, despite an open transaction, and keeps today's passwords", async () => {
    // Now the row is above the server's limit even before it is dumped.
    await sql(writer, "UPDATE shop.orders SET back = REPEAT('x', 16000000)")
    original = await describeAll(writer)
    stored = await run(writer, dump)
    await sql(
      writer,
      `ALTER USER clerk IDENTIFIED BY 'new'; GRANT ALL ON *.* TO clerk; CREATE USER newer; CREATE ROLE later;
      GRANT SELECT ON shop.* TO PUBLIC; CREATE DATABASE newer; DELETE FROM shop.orders;
      CREATE TABLE shop.newer (id INT PRIMARY KEY)`,
    )
    await docker(
      'exec',
      '-d',
      members.container(writer),
      'mariadb',
      '-e',
      'BEGIN; SELECT * FROM shop.prices; DO SLEEP(600)',
    )
    await untilEqual(
      () =>
        sql(
          writer,
          "SELECT COUNT(*) FROM information_schema.processlist WHERE state = 'User sleep'",
        ),
      '1',
    )
    await run(writer, restore, stored)
    assert.deepEqual(
      [await logsIn(writer, 'clerk', 'new'), await logsIn(writer, 'clerk', 'old')],
      [true, false],
    )
    assert.equal(await sql(writer, 'SELECT @@max_allowed_packet'), `${16 << 20}`)
    assertSameLines(await describeAll(writer), original)
  })

  test('the writer stays, and every member has the rows with their history', async () => {
    assert.equal(await members.state(writer), 'writer')
    await members.untilReady(1, 2, 3)
    for (const member of [1, 2, 3]) {
      await untilEqual(
        () => sql(member, 'SELECT SUM(price) FROM shop.prices FOR SYSTEM_TIME ALL'),
        '30',
      )
      assert.equal(await readOrders(member), ORDERS)
    }
  })

  test('everything comes back on another server, and the databases with rows are listed', async () => {
    await run(SINGLE, restore, stored)
    assertSameLines(await describeAll(SINGLE), original)
    assert.equal(
      await printText(members.container(SINGLE), LIST_DATABASES),
      "-it's `ü` *\nbilling\nshop",
    )
  })

  test('a dump that was cut off fails, and an error does not repeat its statement', async () => {
    await assert.rejects(run(SINGLE, restore, cutBefore(stored, 'GRANT ')), /cut off/)
    const broken = Buffer.from(
      stored.toString().replace('INSERT INTO `orders`', 'INSERT INTO `lost`'),
    )
    await assert.rejects(
      run(SINGLE, restore, broken),
      /: ERROR 1146 .* 'shop\.lost' doesn't exist\n$/,
    )
  })

  test('a dump fails with its cause if one part of it fails', async () => {
    await sql(writer, 'DROP TABLE shop.prices')
    await assert.rejects(
      run(writer, dump),
      /exit \d+: mariadb-dump: .* 'shop\.cheap' references invalid/,
    )
  })
})
