// @test tier=slow needs=docker,minio,openssl
// The programs of the archive in one member, whose volume is small.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { programPath } from '../../../scripts/setup/conda.ts'
import { toArchiveFiles } from '../../../src/operations/backup/archive/archive-storage.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { POSTGRES } from '../../support/lab/postgres-recipe.ts'
import { recipeImage } from '../../support/lab/replicated-database.ts'
import { openPostgresMembers, type PostgresMembers } from '../../support/postgres-members.ts'

describe('the archive of the PostgreSQL recipe', () => {
  let members: PostgresMembers
  let files: Record<string, string>
  let storage: string[]

  const inMember = async (script: string) =>
    (await members.exec('db-1', 'sh', '-c', script)).stdout.trim()
  const readWarning = () =>
    inMember("curl -si --noproxy '*' localhost:8008/primary | grep Serfnode-Warning")
  const flush = () =>
    eventually(async () => {
      const { code, stdout, stderr } = await members.exec('db-1', 'archive-flush', '20')
      assert.equal(code, 0, stderr)
      return stdout.trim().split(' ') as [stanza: string, segment: string, time: string]
    })
  const listBases = async (stanza: string): Promise<string[]> =>
    (
      await inMember(
        `pgbackrest --stanza=${stanza} --output=json info | jq -r '.[0].backup[].label'`,
      )
    )
      .split('\n')
      .filter(Boolean)
  /** Prints the rows that a recovery has, or why it has failed. */
  const recover = (
    request: { stanza: string; backup: string; time?: string },
    prepare = 'true',
  ): string => {
    const input = JSON.stringify({ files, timeline: 'current', ...request })
    const script = `mkdir /data; ${prepare}; setsid -w archive-recover < <(cat; sleep 600) 2>&1 >/dev/null || { ls /data/postgres 2>/dev/null; exit 0; }
      echo 'select string_agg(name, chr(32)) as rows from entries' | runuser -u postgres -- postgres --single -D /data/postgres -c archive_mode=off 2>&1 | grep -oP 'rows = "\\K[^"]*'`
    const run = [
      'run',
      '--rm',
      '-i',
      '--init',
      ...storage.slice(0, 3),
      recipeImage(POSTGRES, 'db'),
      'bash',
      '-c',
      script,
    ]
    return `${execFileSync('docker', run, { input: `${input}\n`, timeout: 600_000 })}`.trim()
  }

  before(async () => {
    members = await openPostgresMembers('pgarchive')
    const folder = (...names: string[]) => join(members.folder, ...names)
    mkdirSync(folder('s3', 'backups'), { recursive: true })
    mkdirSync(folder('certs'))
    const request =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=storage -addext subjectAltName=DNS:storage -keyout private.key -out public.crt'
    execFileSync('openssl', request.split(' '), { cwd: folder('certs'), stdio: 'ignore' })
    storage = [`--label=${TEST_LABEL}=${members.cluster}`, '--network', members.cluster]
    await docker(
      ...[
        'run',
        '-d',
        '--name',
        members.container('storage'),
        ...storage,
        '--network-alias',
        'storage',
      ],
      ...[
        '-v',
        `${programPath('minio')}:/minio:ro`,
        '-v',
        `${members.folder}:/files`,
        '-u',
        `${process.getuid?.()}`,
      ],
      ...[
        '-e',
        'HOME=/tmp',
        '-e',
        'MINIO_UPDATE=off',
        '-e',
        'MINIO_ROOT_USER=key',
        '-e',
        'MINIO_ROOT_PASSWORD=secret-1234',
      ],
      ...[
        recipeImage(POSTGRES, 'db'),
        '/minio',
        'server',
        '--certs-dir',
        '/files/certs',
        '/files/s3',
      ],
    )
    const environment = {
      RESTIC_PASSWORD: 'p',
      AWS_ACCESS_KEY_ID: 'key',
      AWS_SECRET_ACCESS_KEY: 'secret-1234',
    }
    const secrets = { ca: readFileSync(folder('certs', 'public.crt'), 'utf8') }
    const repository = 's3:https://storage:9000/backups/shop'
    files = toArchiveFiles(
      { project: 'shop', repository, environment, secrets, options: ['--cacert=/run/secrets/ca'] },
      'db',
    )
    writeFileSync(folder('archive.json'), JSON.stringify({ files }))
    const volume = [
      '-o',
      'type=tmpfs',
      '-o',
      'device=tmpfs',
      '-o',
      'o=size=300m',
      members.container('db-1'),
    ]
    await docker('volume', 'create', storage[0]!, ...volume)
    members.describe({ count: 1, founding: true })
    await members.start(['etcd-1'])
    await members.start(['db-1'], ['-v', `${folder('archive.json')}:/etc/db/archive.json:ro`])
    await members.untilReady('db-1')
  })
  after(() => members?.[Symbol.dispose]())

  test('a recovery stops at its time, and fails if the archive ends earlier or the storage fails', async () => {
    const [stanza] = await flush()
    await eventually(async () => assert.equal((await listBases(stanza)).length, 1))
    const [backup = ''] = await listBases(stanza)
    await members.sql('db-1', "create table entries as select 'first' as name")
    const [, , time] = await flush()
    await members.sql('db-1', "insert into entries values ('second')")
    const [, segment] = await flush()
    assert.equal(recover({ stanza, backup, time: time.replace('Z', '+00') }), 'first')
    assert.equal(recover({ stanza, backup }), 'first second')
    assert.match(
      recover({ stanza, backup, time: '2100-01-01 00:00+00' }),
      /^the archive has no commit after that time.*its last is of 20.* UTC$/,
    )
    const failing = `printf '#!/bin/sh\\ncase "$*" in *${segment}*) echo "ERROR: [049]: away" >&2; exit 49;; esac\\nexec /usr/bin/pgbackrest "$@"' >/usr/local/bin/pgbackrest; chmod +x /usr/local/bin/pgbackrest`
    assert.equal(recover({ stanza, backup }, failing), 'cannot fetch the log: away')
  })

  test('a storage that hangs stops no commit and fills no disk, and the gap is mended when it is back', async () => {
    await docker('pause', members.container('storage'))
    // More than the volume holds.
    for (let file = 0; file < 100; file++) {
      await members.sql(
        'db-1',
        'create table t (); drop table t; select pg_switch_wal(); checkpoint',
      )
      await eventually(async () =>
        assert.ok(Number(await inMember('df --output=pcent /data | tr -dc 0-9')) < 70),
      )
    }
    await untilMatch(readWarning, /the archive has a gap/)
    await members.sql('db-1', "insert into entries values ('third')")
    await docker('unpause', members.container('storage'))
    await untilEqual(readWarning, '')
    const [stanza] = await flush()
    assert.equal(
      recover({ stanza, backup: (await listBases(stanza)).at(-1)! }),
      'first second third',
    )
    assert.doesNotMatch(await members.logs('db-1'), /secret-1234|No space left/)
  })

  test('a storage that takes each file, but too slowly, fills no disk either', async () => {
    const slow = '/usr/local/bin/pgbackrest'
    await inMember(
      `printf '#!/bin/sh\\nsleep 0.4\\nexec /usr/bin/pgbackrest "$@"' >${slow}; chmod +x ${slow}`,
    )
    // Twice what the volume holds.
    const file = 'select pg_current_xact_id(); select pg_switch_wal(), pg_sleep(0.05); checkpoint;'
    const written = await inMember(
      `yes '${file}' | head -150 | psql -XAtq -v ON_ERROR_STOP=1 -U patroni postgres 2>&1 >/dev/null; rm ${slow}`,
    )
    assert.equal(written, '')
    assert.doesNotMatch(await members.logs('db-1'), /No space left/)
    await flush()
    await untilEqual(() => inMember('ls /run/postgresql/gap'), '')
  })

  test('an archive that was deleted begins again', async () => {
    await docker('exec', members.container('storage'), 'rm', '-r', '/files/s3/backups/shop')
    await docker('restart', members.container('storage'))
    await members.sql('db-1', "insert into entries values ('fourth')")
    const [stanza] = await flush()
    await eventually(async () => assert.equal((await listBases(stanza)).length, 1))
    assert.equal(
      recover({ stanza, backup: (await listBases(stanza))[0]! }),
      'first second third fourth',
    )
  })

  test('a stop does not wait for a storage that hangs', async () => {
    await docker('pause', members.container('storage'))
    await members.sql('db-1', "insert into entries values ('fifth')")
    await docker('stop', '-t', '60', members.container('db-1'))
    assert.match(await members.logs('db-1'), /database system is shut down\n(?!.*ready to accept)/s)
    assert.equal(await docker('wait', members.container('db-1')), '0')
  })
})
