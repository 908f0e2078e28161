// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { docker, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { untilMatch } from '../../support/eventually.ts'
import { POSTGRES } from '../../support/lab/postgres-recipe.ts'
import { recipeImage } from '../../support/lab/replicated-database.ts'
import {
  awkwardPassword,
  DBS,
  ETCDS,
  openPostgresMembers,
  type PostgresMembers,
} from '../../support/postgres-members.ts'

const OWN_PASSWORD = awkwardPassword('file')
const insert = (step: string): string => `insert into steps values ('${step}');`

describe('the first start of the PostgreSQL recipe', () => {
  let members: PostgresMembers
  let scripts: string
  let args: string[]

  const addScript = (name: string, content: string | Buffer, mode = 0o644) =>
    writeFileSync(join(scripts, name), content, { mode })
  const logIn = async (user: string, password: string, database = 'my shop') => {
    const line = ['psql', '-XAtw', '-h', 'db-1', '-U', user, database, '-c', 'select 1']
    const { stdout, stderr } = await members.exec('db-2', 'env', `PGPASSWORD=${password}`, ...line)
    return (stdout + stderr).trim()
  }

  before(async () => {
    members = await openPostgresMembers('pgfirst')
    scripts = join(members.folder, 'initdb')
    mkdirSync(scripts)
    const secret = join(members.folder, 'secret')
    writeFileSync(secret, `${OWN_PASSWORD}\n`, { mode: 0o600 })
    args = [
      ...['-v', `${scripts}:/docker-entrypoint-initdb.d:ro`, '-v', `${secret}:/secret:ro`],
      ...['-e', 'POSTGRES_USER=Owner', '-e', 'POSTGRES_DB=my shop'],
      ...['-e', 'POSTGRES_PASSWORD_FILE=/secret', '-e', "POSTGRES_INITDB_ARGS=--lc-monetary='C'"],
    ]
    addScript('1.sql', `create table steps (name text); ${insert('sql')}`)
    addScript('2.sql.gz', gzipSync(insert('gz')))
    addScript('3.sh', `docker_process_sql -c "${insert('sourced')}"; exit 0`)
    const psql = `psql -U "$POSTGRES_USER" -d "$POSTGRES_DB" -c "${insert('run')}"`
    addScript('4.sh', `#!/bin/sh\n${psql}`, 0o755)
    members.describe({ count: 3, founding: true })
    await members.start(ETCDS)
  })
  after(() => members?.[Symbol.dispose]())

  test('waits for every member, since one could have data', async () => {
    addScript('5.sql', 'select mistake;')
    await members.start(['db-1', 'db-2'], args)
    await members.untilLogged('db-1', /waiting for db-3/)
    assert.doesNotMatch(await members.logs('db-1'), /creating the database/)
  })

  test('a script that fails leaves no database', async () => {
    await members.start(['db-3'], args)
    assert.notEqual(await docker('wait', members.container('db-1')), '0')
    assert.match(await members.logs('db-1'), /5\.sql:1: ERROR: +column "mistake"/)
  })

  test('no member is ready while a script runs, and a power cut then leaves no database', async () => {
    addScript('5.sql', 'select pg_sleep(600);')
    await members.kill('db-1')
    await members.start(['db-1'], args)
    await members.untilLogged('db-1', /running \S+5\.sql/)
    for (const db of DBS) assert.equal(await members.isReady(db), false)
    await members.kill(...DBS, ...ETCDS)
    rmSync(join(scripts, '5.sql'))
    await members.start([...ETCDS, ...DBS], args)
    await members.untilReady(...DBS)
    members.describe({ count: 3, founding: false })
  })

  test('each kind of script has run once, with the settings of the official image', async () => {
    const ask = (statement: string) => members.sql('db-3', statement, 'my shop')
    assert.equal(await ask('select name from steps'), 'sql\ngz\nsourced\nrun')
    assert.equal(await ask('show lc_monetary'), 'C')
    assert.equal(await ask("select 'a' < 'B'"), 't')
  })

  test('its log is compressed, in small files, and has the usual room', async () => {
    const show = 'show wal_compression; show wal_segment_size; show max_wal_size; show min_wal_size'
    assert.equal(await members.sql('db-3', show), 'lz4\n4MB\n1GB\n80MB')
  })

  test("the app's password opens no internal account, and no log has a password", async () => {
    assert.equal(await logIn('Owner', OWN_PASSWORD), '1')
    assert.match(await logIn('Owner', 'wrong'), /authentication failed/)
    assert.match(await logIn('patroni', OWN_PASSWORD), /rejects connection/)
    assert.match(await logIn('patroni_rewind', OWN_PASSWORD, 'postgres'), /authentication failed/)
    const replication = await logIn('patroni_replication', OWN_PASSWORD, 'replication=true')
    assert.match(replication, /authentication failed/)
    const restart = ['-u', `patroni:${OWN_PASSWORD}`, '-d', '{}', 'http://db-1:8008/restart']
    const { stdout } = await members.exec('db-2', 'curl', '-s', '--noproxy', '*', ...restart)
    assert.equal(stdout, 'not authenticated')
    for (const db of DBS) assert.doesNotMatch(await members.logs(db), /\$HOME/)
  })

  test('members with another POSTGRES_PASSWORD replicate, and take over when asked', async () => {
    await members.kill('db-2', 'db-3')
    await members.wipe('db-3')
    await members.start(['db-2', 'db-3'], ['-e', 'POSTGRES_PASSWORD=changed'])
    await members.untilReady(...DBS)
    assert.match((await members.exec('db-1', 'hand-over')).stdout, /Successfully switched over/)
    const [primary] = await members.byRole()
    assert.notEqual(primary, 'db-1')
    await members.sql(primary, insert('later'), 'my shop')
    await members.untilReady(...DBS)
  })

  test('an image of another major version leaves the data alone', async () => {
    await members.kill('db-1')
    await members.start(['db-1'], ['-e', 'PG_MAJOR=99'])
    assert.equal(await docker('wait', members.container('db-1')), '1')
    assert.match(
      await members.logs('db-1'),
      /^start-db: the data is of PostgreSQL 17, .* has 99.*\n$/,
    )
  })

  test('a second container never runs on the same volume', async () => {
    for (const [service, member] of [
      ['db', 'db-2'],
      ['etcd', 'etcd-1'],
    ] as const) {
      const name = members.container(`second-${service}`)
      await docker(
        ...['run', '-d', '--name', name, `--label=${TEST_LABEL}=${members.cluster}`],
        ...['--network=none', '-v', `${members.container(member)}:/data`],
        recipeImage(POSTGRES, service),
      )
      const readLog = async () => (await tryDocker(['logs', name])).stderr
      await untilMatch(readLog, /^start-\w+: another container uses this volume.*\n$/)
    }
  })
})
