// @test tier=slow needs=docker,minio,restic
// What a scratch copy is for: a rehearsal, the proof of a restore, and a project of another name.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { buildDatabases, DATABASES } from '../../support/databases.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { bash } from '../../support/lab/database-app.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildBackupImage, type S3Server, startS3Server } from '../../support/lab/s3-server.ts'
import { up } from '../../support/lab/shop.ts'

const DUMP_OF = (database: string) => `pg_dump -U postgres --clean --if-exists ${database}`
const LOAD = 'psql -U postgres -v ON_ERROR_STOP=1 -q postgres'

const VOLUMES = '/var/lib/docker/volumes'

describe('a shop with one PostgreSQL, and a blog that uses it too', { skip: noLab() }, () => {
  /** h1 has the projects, and h2 the bucket. */
  let lab: Lab
  let h1: LabHost
  let s3: S3Server

  const follow = (commands: string) =>
    followGuide(h1, `exec 2>&1 </dev/null\n${commands}`, s3.resticEnv)
  const deploy = (backup: unknown = 'postgres', column = 'one') =>
    up(h1, {
      'x-serfnode': { backup: s3.settings },
      services: {
        db: {
          image: DATABASES,
          environment: { POSTGRES_HOST_AUTH_METHOD: 'trust' },
          expose: ['5432'],
          volumes: ['data:/var/lib/postgresql/data', './exports:/exports'],
          'x-serfnode': { backup, reachable_from: ['blog'] },
        },
        migrate: {
          ...bash(
            `until pg_isready -h db; do sleep 1; done
            psql -h db -U postgres -c 'create table if not exists orders (id int); alter table orders add if not exists ${column} int'`,
          ),
          depends_on: ['db'],
        },
        web: {
          ...bash('sleep infinity'),
          depends_on: { migrate: { condition: 'service_completed_successfully' } },
        },
      },
      volumes: { data: {} },
    })
  const sql = (statement: string, project = 'shop') =>
    h1.docker('exec', `${project}-db-1`, 'psql', '-U', 'postgres', '-qAtc', statement)
  const readStarts = () =>
    h1.docker(
      'inspect',
      '-f',
      '{{.State.Running}} {{.State.StartedAt}}',
      'shop-web-1',
      'blog-web-1',
    )
  const assertNoCopy = () =>
    untilEqual(
      () =>
        h1.exec([
          'sh',
          '-c',
          '{ docker ps -a; docker volume ls; docker network ls; } | grep -E "serfnode-(rehearsal|restore)" || true',
        ]),
      '',
    )

  before(async () => {
    await buildDatabases()
    lab = await openLab({ hosts: 2, images: [IMAGE, DATABASES, await buildBackupImage()] })
    h1 = lab.host('h1')
    await h1.exec(['mount', '-t', 'tmpfs', '-o', 'size=3g', 'tmpfs', VOLUMES])
    s3 = await startS3Server(lab.host('h2'))
    await deploy()
    const blog = {
      services: { web: { ...bash('sleep infinity'), environment: { PGHOST: 'db.shop.serf' } } },
    }
    await h1.write('/srv/blog/compose.yaml', JSON.stringify(blog))
    await follow('echo report >exports/january; serfnode up -f /srv/blog/compose.yaml')
    await sql('insert into orders select generate_series(1, 1000)')
  })
  after(() => lab?.close())

  test('the first backup is loaded into a copy, of which nothing stays', async () => {
    assert.match(
      await follow('serfnode backup now; serfnode backup ls'),
      /loaded db.dump into the scratch copy.*a rehearsal has loaded db/s,
    )
    await assertNoCopy()
  })

  test('a restore stops the blog too, runs the migration, and one command undoes it', async () => {
    await deploy('postgres', 'two')
    await sql('delete from orders where id > 1')
    await follow('echo later >exports/january')
    await assert.rejects(
      follow('serfnode backup restore'),
      /blog\/web, migrate, web, db will be stopped/,
    )
    const output = await follow('serfnode backup restore --yes')
    assert.deepEqual(
      [await sql('select count(*), count(two) from orders'), await follow('cat exports/*')],
      ['1000|0', 'report'],
    )
    assert.match(await readStarts(), /^true .*\ntrue /)

    await follow(
      `${/to return to the present data later: (.*)/.exec(output)?.[1]} --yes --skip-rehearsal`,
    )
    assert.deepEqual(
      [await sql('select count(*) from orders'), await follow('cat exports/*')],
      ['1', 'later'],
    )
    await assertNoCopy()
  })

  test('another name gets the data in a copy that cannot reach the shop, and its own backups', async () => {
    await follow('serfnode backup restore --as lookup')
    assert.deepEqual(
      [
        await sql('select count(*) from orders', 'lookup'),
        await sql('select count(*) from orders'),
      ],
      ['1000', '1'],
    )
    const inCopy = (script: string) => follow(`serfnode exec -T lookup/db sh -c '${script}'`)
    assert.equal(await inCopy('cat /exports/january; echo changed >/exports/january'), 'report')
    assert.equal(await follow('cat exports/*'), 'later')
    const address = await h1.docker('exec', 'shop-db-1', 'hostname', '-i')
    for (const name of ['db.shop.serf', address])
      await assert.rejects(inCopy(`pg_isready -t 2 -h ${name}`), /no response/)

    const ofShop = await follow('serfnode backup ls --json')
    await follow(
      'mkdir /srv/lookup; cp compose.yaml /srv/lookup; cd /srv/lookup; serfnode up --allow-new-folders; serfnode backup now',
    )
    assert.equal(await sql('select count(*) from orders', 'lookup'), '1000')
    assert.equal(await follow('serfnode backup ls --json'), ofShop)
    await follow('serfnode down -v -p lookup --yes')
  })

  test('a dump of the wrong database fails the rehearsal that its new command makes due', async () => {
    await deploy({ dump: DUMP_OF('template1'), restore: LOAD })
    await assert.rejects(
      follow('serfnode backup now'),
      /the dump of db loads, but lacks the data of postgres.public/,
    )
    await assertNoCopy()
  })

  test('a restore that would fail stops nothing, and one that fails all the same puts the present data back', async () => {
    // Only the shop's own container has that file, and the command fails once.
    const failsOnce = `if rm /tmp/fail 2>/dev/null; then ${LOAD} -c 'drop table orders'; exit 4; fi; ${LOAD}`
    await deploy({ dump: DUMP_OF('postgres'), restore: failsOnce })
    await follow('serfnode backup now')
    await sql('insert into orders values (2)')
    await h1.docker('exec', 'shop-db-1', 'touch', '/tmp/fail')
    await assert.rejects(
      follow('serfnode backup restore --yes'),
      /exited with code 4.*run on the data that they had/s,
    )
    assert.equal(await sql('select count(*) from orders'), '2')

    const starts = await readStarts()
    assert.match(starts, /^true .*\ntrue /)
    await sql('create view totals as select count(*) from orders')
    await assert.rejects(
      follow('serfnode backup restore --yes'),
      /failed its rehearsal.*cannot drop table.*nothing was replaced/s,
    )
    assert.equal(await readStarts(), starts)
    await assertNoCopy()
  })

  test('a copy gets no room that the shop needs, also if it grows far beyond its dump', async () => {
    const disk = async (column: string) =>
      Number(await h1.exec(['sh', '-c', `df -BM --output=${column} ${VOLUMES} | tr -dc 0-9`]))
    // The reserve is a tenth of the disk.
    const leaveFree = async (megabytes: number) =>
      follow(
        `rm -f ${VOLUMES}/filler; fallocate -l $(($(df -BM --output=avail ${VOLUMES} | tr -dc 0-9) - ${megabytes}))M ${VOLUMES}/filler`,
      )
    const grows = 'while head -c 10M /dev/zero >>"$$PGDATA/more"; do sleep 0.2; done; exit 5'
    await deploy({ dump: DUMP_OF('postgres'), restore: grows })

    await leaveFree(400)
    await assert.rejects(
      follow('serfnode backup now'),
      /is stored, but not rehearsed: the scratch copy needs about 2\S+ ?MB and a reserve: h1 has/,
    )
    await leaveFree(700)
    await assert.rejects(follow('serfnode backup now'), /not rehearsed: .* has used up the room/)
    await assertNoCopy()
    assert.ok((await disk('avail')) > 650)
    await sql('insert into orders values (3)')

    await follow(`rm ${VOLUMES}/filler`)
    await deploy()
  })

  test('a lock of another program refuses a restore before it stops anything', async () => {
    const starts = await readStarts()
    await follow(
      'restic check --no-cache --read-data --limit-download=1 >/dev/null 2>&1 & echo $! >/srv/check.pid',
    )
    await eventually(async () =>
      assert.notEqual(await follow('restic list locks --no-lock -q'), ''),
    )
    await follow('kill -STOP $(cat /srv/check.pid)')
    await assert.rejects(
      follow('serfnode backup restore --yes'),
      /cannot save the present data.*locked/s,
    )
    assert.equal(await readStarts(), starts)
  })
})
