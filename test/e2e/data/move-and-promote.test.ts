// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { bash, type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { pruneHost } from '../../support/lab/prune.ts'
import { readApi } from '../../support/lab/read-api.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE } from '../../support/lab/shop.ts'

const FILL = `cd /files; echo text >plain; ln plain linked; ln -s plain symbolic; mkfifo pipe; echo x >$'new\\nline'
truncate -s 300M sparse; echo end >>sparse; chown 1234:4321 plain .; chmod 4750 plain; chmod 2710 .
setfattr -n user.color -v blue plain; echo hidden >/anonymous/file`

const DESCRIBE = `cd /files; find . -printf '%p %y %m %U:%G %n %l\\n' | sort; getfattr -d plain; stat -c %y plain
cat plain runs /anonymous/file; tail -c 4 sparse; du -m sparse`

const OTHERS = {
  services: {
    files: { ...bash('sleep infinity'), volumes: ['files:/files', '/anonymous'] },
    seed: { ...bash('echo ran >>/files/runs'), volumes: ['files:/files'], restart: 'no' },
    folder: { ...bash('sleep infinity'), volumes: ['/srv/folder:/data'] },
    memory: { ...bash('sleep infinity'), volumes: ['memory:/data'] },
  },
  volumes: { files: {}, memory: { driver_opts: { type: 'tmpfs', device: 'tmpfs' } } },
}

describe('two hosts with PostgreSQL under a writer', { skip: noLab() }, () => {
  let app: DatabaseApp
  let [h1, h2] = [] as unknown as [LabHost, LabHost]
  let files: string
  let copiedAt: number
  const inFiles = (host: LabHost, script: string) =>
    host.docker('exec', 'shop-files-1', 'bash', '-ec', script)
  const superseded = (host: LabHost, volume: string) =>
    host.docker('volume', 'ls', '-q', '--filter', `name=${volume}.superseded`)

  before(async () => {
    app = await openDatabaseApp(2, ['pg'])
    ;[h1, h2] = [app.lab.host('h1'), app.lab.host('h2')]
    await app.start()
    await app.deploy(h1, OTHERS)
  })
  after(() => app?.lab.close())

  test('a move loses no row, and the writer keeps running and finds the database by its name', async () => {
    const writer = () => h1.docker('inspect', '-f', '{{.State.StartedAt}}', 'shop-pg-writer-1')
    const startedAt = await writer()
    assert.match(
      await run(h2, 'move', 'pg', 'h2'),
      /^shop_pg: moved to h2; the old data is kept in shop_pg\.superseded-\S+ on h1$/,
    )
    assert.deepEqual(await app.where('pg'), ['h2'])
    await app.untilWritten('pg')
    await app.assertServes(h2, 'pg')
    assert.equal(await writer(), startedAt)
  })

  test('the old volume is kept under another name, through a prune, until volume rm', async () => {
    await pruneHost(h1)
    await assert.rejects(h1.docker('volume', 'inspect', 'shop_pg'), /no such volume/i)
    assert.match(
      await run(h1, 'volume', 'ls'),
      /^shop_pg +shop\/pg +h2 +[\d.]+MB +used( +sparse.*)?\nshop_pg\.superseded-\S+ +shop\/pg +h1 +[\d.]+MB +superseded +\d+[sm]( +sparse.*)?$/m,
    )
    const old = await superseded(h1, 'shop_pg')
    await assert.rejects(run(h1, 'volume', 'rm', 'shop_pg', '--yes'), /is the volume of a service/)
    await assert.rejects(run(h2, 'volume', 'rm', old), /to confirm/)
    await run(h2, 'volume', 'rm', old, '--yes')
    assert.equal(await superseded(h1, 'shop_pg'), '')
  })

  test('a drain takes files along unchanged, runs no finished service again, and names what cannot move', async () => {
    await inFiles(h1, FILL)
    files = await inFiles(h1, DESCRIBE)
    await assert.rejects(
      run(h1, 'host', 'drain', 'h1', '--with-data'),
      /shop\/folder writes to a mounted folder.*shop_memory on h1 has driver_opts/s,
    )
    assert.equal(await inFiles(h2, DESCRIBE), files)
    await run(h1, 'host', 'undrain', 'h1')
  })

  test('a prune leaves the named and anonymous volumes of a service that is scaled to 0', async () => {
    await run(h1, 'scale', 'files=0')
    await untilEqual(() => app.where('files'), [])
    await pruneHost(h2)
    await run(h1, 'scale', 'files=1')
    assert.equal(await inFiles(h2, DESCRIBE), files)
  })

  test('an import restores an export, and a truncated archive changes nothing', async () => {
    await run(h1, 'volume', 'export', 'shop_files', '-o', '/srv/files.tar')
    await inFiles(h2, 'rm /files/plain')
    await h1.exec(['sh', '-c', 'head -c 1536 /srv/files.tar >/srv/cut.tar; gzip /srv/files.tar'])
    await assert.rejects(
      run(h1, 'volume', 'import', 'shop_files', '/srv/cut.tar', '--yes'),
      /no complete tar archive/,
    )
    await assert.rejects(
      run(h1, 'volume', 'import', 'shop_files', '/srv/files.tar.gz'),
      /will be replaced/,
    )
    await assert.rejects(
      run(h1, 'volume', 'import', 'files', '/srv/files.tar.gz', '--yes'),
      /there is no volume files.*shop_files/s,
    )
    assert.equal(await superseded(h2, 'shop_files'), '')
    await run(h1, 'volume', 'import', 'shop_files', '/srv/files.tar.gz', '--yes')
    assert.equal(await inFiles(h2, DESCRIBE), files)
    assert.doesNotMatch(await h2.docker('volume', 'ls'), /export|incoming/)
    await run(h1, 'compose', '-f', SHOP_FILE, 'down', ...Object.keys(OTHERS.services))
    await h2.docker('volume', 'rm', 'shop_files')
  })

  test('promote starts on the standby copy, and the host that returns keeps the later rows aside', async () => {
    await app.deploy(h1, { standby: '10s' })
    await app.untilCopied(h1, 'shop_pg')
    const { copy } = await app.untilCopied(h1, 'shop_pg')
    assert.match(await run(h1, 'ps'), /^shop_pg: standby copy on h1, \d+[sm] old/m)
    await assert.rejects(run(h1, 'promote', 'pg', '--yes'), /h2 is not lost/)

    await app.untilWritten('pg')
    await app.lab.kill('h2')
    const diedAt = Date.now()
    // Nobody is left to send the image again.
    await pruneHost(h1, { images: false })
    await untilMatch(() => run(h1, 'alerts'), /serfnode promote shop\/pg/)
    await assert.rejects(run(h1, 'promote', 'pg'), /which is \d+[sm] old.*to confirm/s)
    await run(h1, 'promote', 'pg', '--yes')
    await app.untilWritten('pg')
    copiedAt = Date.parse(copy.taken)
    await app.assertServes(h1, 'pg', copiedAt)

    await app.lab.boot('h2')
    await untilMatch(
      () => run(h1, 'ps'),
      /what was written after that is only in shop_pg\.superseded-\S+ on h2/,
    )
    await app.untilCopied(h1, 'shop_pg')
    const events = [
      '--since',
      '0',
      '--until',
      `${Date.now() / 1000}`,
      '--filter',
      'event=start',
      '--filter',
      'container=shop-pg-1',
    ]
    assert.equal(await h2.docker('events', ...events), '')
    await app.assertOpens(h2, await superseded(h2, 'shop_pg'), 'pg', diedAt)
  })

  test('the log and the recent changes have each move, import, promotion and refusal once', async () => {
    const log = await h1.exec(['sh', '-c', 'docker logs serfnode-host 2>&1'])
    const changes = await readApi(h1, '/v1/moments')
    for (const line of [
      'a user has begun the move of shop_pg from h1 to h2',
      'the move of shop_pg from h1 to h2 is done',
      "h1 has refused a user's request to move shop/folder: shop/folder writes to a mounted folder",
      'the move of shop_memory from h1 to h2 is given up: ',
      "h2 has refused a user's request to import shop_files: the command ended without",
      'the import of shop_files on h2 is done',
      "h1 has refused a user's request to promote its copy of shop_pg: h2 is not lost",
      'a user has begun the promotion of shop_pg from h2 to h1',
      'the promotion of shop_pg from h2 to h1 is done',
      'h2 has set its data aside after the promotion of shop_pg from h2 to h1',
    ])
      for (const text of [log, changes])
        assert.equal(text.split(line).length - 1, 1, `${line}\n${text}`)
  })

  test('after a boot the database waits for the host of its copy, until a user agrees', async () => {
    await Promise.all([app.lab.kill('h1'), app.lab.kill('h2')])
    await app.lab.boot('h1')
    await pruneHost(h1, { images: false })
    await untilMatch(
      () => run(h1, 'ps'),
      /waits for h2, which may have newer data; .*serfnode volume accept shop_pg.*h2 is unreachable/s,
    )
    assert.deepEqual(await app.where('pg'), [])
    await run(h1, 'volume', 'accept', 'shop_pg', '--yes')
    await untilEqual(() => app.where('pg'), ['h1'])
    await eventually(() => app.assertServes(h1, 'pg', copiedAt))
  })

  test('down -v deletes the volume, and leaves no anchor', async () => {
    await run(h1, 'compose', '-f', SHOP_FILE, 'down', '-v')
    await assert.rejects(h1.docker('volume', 'inspect', 'shop_pg'), /no such volume/i)
    assert.equal(await h1.docker('ps', '-aq', '--filter', 'name=serfnode-anchor'), '')
  })
})
