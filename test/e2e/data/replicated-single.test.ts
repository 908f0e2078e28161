// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { findGaps } from '../../support/lab/database-writes.ts'
import { freezeHost } from '../../support/lab/freeze.ts'
import type { LabHost } from '../../support/lab/host.ts'
import {
  APP,
  openReplicatedVolume,
  REDIS,
  REPLICATED,
  type ReplicatedVolume,
  WRITER,
} from '../../support/lab/replicated-volume.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { cutPowerOfDisk } from '../../support/lab/volume-disk.ts'

const NOTES = { ...APP, command: ['sleep', 'infinity'], volumes: ['queue:/files'] }

describe('a single replica on a replicated volume', { skip: noLab() }, () => {
  let app: ReplicatedVolume

  const sqlite = (statement: string) =>
    app.serfnode('exec', 'notes', 'sqlite3', '/files/notes.db', statement)
  const deploy = async (changes: object = {}, volumes: object = {}) => {
    await app.writeProject(
      { ...REDIS, notes: NOTES, ...changes },
      { queue: REPLICATED, ...volumes },
    )
    return app.trySerfnode('up')
  }
  /** Redis answers the callers on `hosts` again, with every acknowledged key. */
  const assertBack = async (event: string, hosts: readonly LabHost[], since: number) => {
    await app.untilWriting(hosts, 'keys')
    console.log(
      `${event}: Redis is back after ${(findGaps(app.keys(), hosts[0]!.name, since)[0]! / 1000).toFixed(1)} s`,
    )
    assert.deepEqual(await app.findMissingKeys(hosts[0]!), [])
  }
  const untilCalm = async () => {
    await app.untilWhole('queue')
    await app.untilWriting(app.servers, 'keys')
    await app.findRedis()
  }

  before(async () => {
    app = await openReplicatedVolume()
    await app.found()
    const { code, output } = await deploy()
    assert.equal(code, 0, output)
    await untilCalm()
  })
  after(() => app?.close())

  test('runs beside the other users of its volume, and SQLite has its write-ahead log', async () => {
    assert.notEqual(await app.containerOn(await app.findRedis(), 'notes'), '')
    assert.match(
      await sqlite("pragma journal_mode=wal; create table t (n); insert into t values ('kept')"),
      /^wal/,
    )
    assert.match(
      await app.serfnode('what-if'),
      /shop\/redis: disturbed for about 45s; loses nothing/,
    )
  })

  test('starts on another host when its own loses power', async () => {
    const [host, since] = [await app.findRedis(), Date.now()]
    await cutPowerOfDisk(app.lab, host.name)
    await assertBack('its host loses power', app.except(host), since)
    assert.match(await eventually(() => sqlite('select * from t')), /^kept/)
    await app.boot(host)
    await untilCalm()
  })

  test('writes nothing more when its frozen host goes on', async () => {
    const [host, since] = [await app.findRedis(), Date.now()]
    const resume = await freezeHost(app.lab, host.name)
    await assertBack('its host is frozen', app.except(host), since)
    await resume()
    await untilCalm()
    await app.serfnode('restart', 'redis')
    await assertBack('a restart', app.servers, Date.now())
  })

  test('keeps a second mount out for as long as its own holds the volume', async () => {
    const [other] = app.except(await app.findRedis()) as [LabHost]
    const copy = await app.containerOn(other, 'queue-copy')
    const image = await other.docker('inspect', '--format', '{{.Image}}', copy)
    const members = [1, 2, 3].map((number) => `shop-queue-copy-${number}`).join(' ')
    await other.docker(
      ...['run', '-d', '--name', 'rival', '--network', `container:${copy}`, '--tmpfs', '/share'],
      ...['--cap-add', 'SYS_ADMIN', '--device', '/dev/fuse', '-e', `COPIES=${members}`],
      ...[image, 'volume-mount', 'one-host'],
    )
    await untilMatch(() => other.docker('logs', 'rival'), /waits for its last host to let go/)
    await app.untilWriting(app.servers, 'keys')
    assert.equal(await other.docker('exec', 'rival', 'ls', '/share'), '')
    await other.docker('rm', '-f', 'rival')
  })

  test('leaves a drained host together with its mount', async () => {
    const [host, since] = [await app.findRedis(), Date.now()]
    await app.serfnode('host', 'drain', host.name)
    await assertBack('its host is drained', app.except(host), since)
    await app.serfnode('host', 'undrain', host.name)
    await untilCalm()
  })

  test('gets no replicas on other hosts while the volume has a database of one host', async () => {
    const { code, output } = await deploy({ notes: { ...NOTES, scale: 2 } })
    assert.notEqual(code, 0)
    assert.match(output, /notes\.db/)
    await app.serfnode('scale', 'notes=2')
    assert.equal((await app.containerOn(await app.findRedis(), 'notes')).split('\n').length, 2)
  })

  test('a volume whose only copy dies while it grows waits for that host, and loses nothing', async () => {
    const writer = {
      ...WRITER,
      deploy: {},
      volumes: ['files:/files'],
      command: ['sleep', 'infinity'],
    }
    await deploy({ writer }, { files: {} })
    const names = await Promise.all(app.servers.map((each) => app.containerOn(each, 'writer')))
    const host = app.servers.find((_, at) => names[at])!
    await app.serfnode(
      'exec',
      'writer',
      'sh',
      '-ec',
      'cd /files; head -c 300M /dev/urandom | split -a 4 -b 10k',
    )
    const digest = ['sh', '-ec', 'cd "$1"; cat x* | md5sum', 'sh']
    const expected = await host.docker('exec', 'shop-writer-1', ...digest, '/files')
    const growing = deploy({ writer }, { files: REPLICATED })
    const readLogs = () =>
      Promise.all(
        app.except(host).map((each) => each.tryExec(['docker', 'logs', 'shop-files-copy-2'])),
      )
    await untilMatch(async () => JSON.stringify(await readLogs()), /is being filled: /)
    await cutPowerOfDisk(app.lab, host.name)
    await growing
    for (const each of app.except(host)) assert.equal(await app.containerOn(each, 'writer'), '')
    await app.boot(host)
    await app.untilWhole()
    for (const each of app.servers)
      assert.equal(
        await each.docker(
          'exec',
          await app.containerOn(each, 'files-copy'),
          ...digest,
          '/store/brick/data',
        ),
        expected,
      )
  })
})
