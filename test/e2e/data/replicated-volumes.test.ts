// @test tier=proof needs=docker,minio

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { pruneHost } from '../../support/lab/prune.ts'
import { REBOOT_FLAGS, serveReboots } from '../../support/lab/reboots.ts'
import {
  APP,
  openReplicatedVolume,
  type ReplicatedVolume,
  WRITER,
} from '../../support/lab/replicated-volume.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildBackupImage, startS3Server } from '../../support/lab/s3-server.ts'

const WEB = { ...APP, command: ['sleep', 'infinity'], volumes: ['files:/files'], scale: 2 }

describe('a replicated volume through the life of a cluster', { skip: noLab() }, () => {
  let app: ReplicatedVolume
  let backedUp: object
  let [h1, h2, h3] = [] as unknown as [LabHost, LabHost, LabHost]

  const inWeb = (script: string) => app.serfnode('exec', 'web', 'sh', '-ec', script)
  const volumesOn = (host: LabHost) => host.docker('volume', 'ls', '-q', '--filter', 'name=shop_')
  const findWeb = async (hosts: readonly LabHost[] = app.servers): Promise<LabHost[]> => {
    const names = await Promise.all(hosts.map((host) => app.containerOn(host, 'web')))
    return hosts.filter((_, at) => names[at])
  }

  before(async () => {
    app = await openReplicatedVolume([await buildBackupImage()])
    ;[h1, h2, h3] = app.servers as [LabHost, LabHost, LabHost]
  })
  after(() => app?.close())

  test('on one host it is a plain volume, with no further container', async () => {
    await app.found([h1])
    await app.writeProject({ writer: WRITER, web: WEB })
    assert.doesNotMatch(await app.serfnode('up'), /warning/)
    await app.untilWriting([h1])
    assert.equal(await volumesOn(h1), 'shop_files')
    assert.doesNotMatch(await h1.docker('ps', '--format', '{{.Names}}'), /-copy-|-mount-/)
    await inWeb(`cd /files; mkdir -p 'odd name/é'; ln -s seed link; cp seed own; ln own twin; mkfifo pipe
      truncate -s 500M sparse; chmod 640 sparse; touch -d 2020-01-02 sparse`)
    await app.serfnode('down', 'writer')
  })

  test('a host that could not mount it is refused before anything stops', async () => {
    await app.serfnode('host', 'add', h2.address, h3.address)
    await h3.exec(['mount', '--make-private', '/run'])
    const { code, output } = await app.trySerfnode('up')
    assert.notEqual(code, 0)
    const [, remedy = ''] =
      /h3 cannot mount .*repeat the command:\s+(.*?)$/ms.exec(output) ?? assert.fail(output)
    assert.deepEqual([await findWeb(), await volumesOn(h1)], [[h1], 'shop_files'])
    await h3.exec(['sh', '-c', remedy])
  })

  test('with three hosts, up gives it three copies with all files', async () => {
    assert.match(
      await app.serfnode('what-if'),
      /replicated: true.*shop\/web: down until you act; loses its data/s,
    )
    const output = await app.serfnode('up')
    assert.match(output, /replicate volume shop_files, which stops web/)
    assert.match(output, /sending shop-files-copy to the hosts.*web: removed/s)
    await app.untilWriting()
    await app.assertOnEveryCopy()
    assert.equal((await findWeb()).length, 2)
    const listing =
      "cd /store/brick/data; stat -c '%n %F %U %a %s' link pipe sparse; stat -c %y sparse; ls odd*; test own -ef twin; du -m sparse"
    const listings = await Promise.all(
      app.servers.map(async (host) =>
        host.docker('exec', await app.containerOn(host, 'files-copy'), 'sh', '-ec', listing),
      ),
    )
    assert.match(listings[0]!, /sparse regular file nobody 640 524288000\n2020-01-02/)
    assert.deepEqual(
      listings.map((each) => each.replace(/\n\d\tsparse$/, '')),
      Array(3).fill(listings[0]!.replace(/\n\d\tsparse$/, '')),
    )
    assert.match(
      await app.serfnode('what-if'),
      /shop\/web: disturbed for about \d+ ?s.*; loses nothing/,
    )
  })

  test('a second up changes nothing, and a release from before the copies is refused', async () => {
    assert.doesNotMatch(await app.serfnode('up'), /will |warning/)
    const { code, output } = await app.trySerfnode('rollback', 'web')
    assert.notEqual(code, 0)
    assert.match(output, /has no earlier version/)
  })

  test('hosts see the locks of each other, and SQLite refuses a write-ahead log', async () => {
    const count = `import sqlite3
for _ in range(10):
    with sqlite3.connect('/files/db', timeout=120) as db: db.execute('insert into t values (1)')`
    await inWeb("sqlite3 /files/db 'create table t (n)'")
    await Promise.all(
      app.servers.map(async (host) =>
        host.docker('exec', await app.containerOn(host, 'writer'), 'python3', '-c', count),
      ),
    )
    assert.match(
      await inWeb("sqlite3 /files/db 'select count(*) from t; pragma integrity_check'"),
      /^30\nok/,
    )
    const wal = await app.trySerfnode(
      'exec',
      'web',
      'sqlite3',
      '/files/wal',
      'pragma journal_mode=wal; create table t (n)',
    )
    assert.match(wal.output, /disk I\/O error/)
    await inWeb('rm /files/wal*')
  })

  test('a one-off container has the files', async () => {
    assert.match(
      await app.serfnode('compose', 'run', '--rm', '--no-deps', 'web', 'cat', '/files/twin'),
      /of the image/,
    )
  })

  test('a drain takes one copy away, and a second drain is refused', async () => {
    await app.measure('a drain', [h1, h3], () => app.serfnode('host', 'drain', 'h2'))
    assert.match((await app.trySerfnode('host', 'drain', 'h3')).output, /files-copy/)
    await pruneHost(h2, { images: false })
    await app.serfnode('host', 'undrain', 'h2')
    await app.untilWriting()
    await app.assertOnEveryCopy()
  })

  test('a reboot of all hosts keeps two copies at work', async () => {
    const reboots = serveReboots(app.lab, app.boot)
    await app.serfnode('host', 'reboot', '--yes', ...REBOOT_FLAGS).finally(reboots.close)
    await app.untilWriting()
    await app.assertOnEveryCopy()
  })

  test('another name for it is refused, because the app would start empty', async () => {
    await app.writeProject({ web: { ...WEB, volumes: ['other:/files'] } }, { other: {} })
    const { code, output } = await app.trySerfnode('up')
    assert.notEqual(code, 0)
    assert.match(output, /empty/)
  })

  test('a backup has its files, and a restore brings them back on three copies', async () => {
    await app.serfnode('down', '-p', 'shop', 'writer')
    const s3 = await startS3Server(app.laptop)
    backedUp = { 'x-serfnode': { backup: s3.settings } }
    await app.writeProject({ web: WEB }, undefined, backedUp)
    await app.serfnode('up')
    assert.doesNotMatch(await app.serfnode('backup', 'now'), /lacks|partial/)
    await inWeb('rm -r /files/h*; touch /files/later')
    await app.serfnode('backup', 'restore', '--yes')
    await app.untilWhole()
    for (const host of await findWeb()) await app.assertReadable(host, 'web')
    assert.doesNotMatch(await inWeb('ls /files'), /later/)
  })

  test('a restore deploys no changed file, and leaves users stopped that were down', async () => {
    const command = ['sleep', '1d']
    await app.writeProject({ web: { ...WEB, command } }, undefined, backedUp)
    await inWeb('touch /files/later')
    const { output } = await app.trySerfnode('backup', 'restore', '--yes')
    assert.match(output, /would deploy web anew.*serfnode down web/s)
    assert.match(await inWeb('ls /files'), /later/)
    await app.serfnode('down', 'web')
    assert.match(await app.serfnode('backup', 'restore', '--yes'), /start its services with/)
    assert.deepEqual(await findWeb(), [])
    await app.serfnode('up')
    assert.doesNotMatch(await inWeb('ls /files'), /later/)
  })

  test('its export is that of a plain volume, and is imported between down and up', async () => {
    await app.serfnode('volume', 'export', 'shop_files', '-o', '/srv/files.tar')
    assert.match(await app.laptop.exec(['tar', '-tf', '/srv/files.tar']), /^\.\/twin$/m)
    await inWeb('touch /files/later')
    await app.serfnode('down')
    await app.serfnode('volume', 'import', 'shop_files', '/srv/files.tar', '--yes')
    await app.serfnode('up')
    for (const host of await findWeb()) await app.assertReadable(host, 'web')
    assert.doesNotMatch(await inWeb('ls /files'), /later/)
  })

  test('without the key it is a plain volume again, and gains the key in place', async () => {
    await app.writeProject({ web: WEB }, { files: {} })
    assert.doesNotMatch(await app.serfnode('up', '--dry-run'), /no longer in the file:.*files-/)
    await app.serfnode('up', '--remove-orphans')
    const [host, other] = await findWeb()
    assert.equal(other, undefined)
    await app.assertReadable(host!, 'web')
    assert.doesNotMatch(await app.serfnode('ps'), /files-(copy|mount)-/)
    await app.writeProject({ web: WEB })
    await app.serfnode('up')
    for (const each of await findWeb()) await app.assertReadable(each, 'web')
  })

  test('when two hosts are gone for good, the last copy serves', async () => {
    await Promise.all([h1, h2].map(app.destroy))
    await untilMatch(
      async () => (await app.trySerfnode('host', 'ls')).stdout,
      /unreachable.*unreachable/s,
    )
    for (const name of ['h1', 'h2']) console.log(await app.serfnode('host', 'rm', name, '--yes'))
    assert.match(await app.serfnode('up'), /goes on with its last copy/)
    await app.assertReadable(h3, 'web')
  })

  test('down -v deletes all copies', async () => {
    for (const host of [h1, h2]) await app.bootEmpty(host)
    await app.serfnode('host', 'add', h1.address, h2.address)
    await app.serfnode('up')
    await app.untilWhole()
    await app.serfnode('down', '-v', '--yes')
    for (const host of app.servers)
      await eventually(async () =>
        assert.doesNotMatch(await volumesOn(host), /^shop_files(\.copy\.\d)?$/m),
      )
  })
})
