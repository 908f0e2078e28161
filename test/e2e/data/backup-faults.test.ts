// @test tier=proof needs=docker,minio,restic
// What goes wrong with the storage of backups, and what retention may remove.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { snippet } from '../../support/docs.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { megabytesReceived } from '../../support/lab/link-bytes.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildBackupImage, type S3Server, startS3Server } from '../../support/lab/s3-server.ts'
import { serving, up } from '../../support/lab/shop.ts'
import { openSsh } from '../../support/lab/ssh.ts'

type Listed = { id: string; kind: string; series: string }

describe('backups to a real S3 server', { skip: noLab() }, () => {
  /** h1 has the shop, and h2 the bucket. */
  let lab: Lab
  let h1: LabHost
  let s3: S3Server
  let receiver: LabReceiver

  const follow = (commands: string) =>
    followGuide(h1, `exec 2>&1 </dev/null\n${commands}`, s3.resticEnv)
  const deploy = (backup = {}, dump = 'cat /rows') =>
    up(h1, {
      'x-serfnode': {
        backup: { ...s3.settings, keep: { last: 2 }, ...backup },
        alerts: { webhook: `${receiver.url}/alerts`, resolve_after: '1s' },
      },
      services: {
        web: { ...serving('web'), volumes: ['uploads:/uploads'] },
        db: {
          ...serving('db'),
          post_start: [{ command: 'sh -c "echo row >/rows"' }],
          'x-serfnode': { backup: { dump, restore: 'cat >/rows' } },
        },
      },
      volumes: { uploads: {} },
    })
  const inWeb = (script: string) => h1.docker('exec', 'shop-web-1', 'sh', '-ec', script)
  const upload = (megabytes: number) =>
    inWeb(`head -c ${megabytes}M /dev/urandom >"$(mktemp -p /uploads)"`)
  const list = async (): Promise<Listed[]> => JSON.parse(await follow('serfnode backup ls --json'))
  const backUp = async (): Promise<string> =>
    /backup (\w+) is complete/.exec(await follow('serfnode backup now'))?.[1] ?? ''
  /** The command fails, an alert gives the same cause, and the backups are those from before. */
  const assertFails = async (
    cause: RegExp,
    repair: () => Promise<unknown>,
    meanwhile = async (): Promise<unknown> => 0,
  ) => {
    const [before, since] = [
      await follow('restic snapshots --no-lock --tag kind=complete'),
      Date.now(),
    ]
    await Promise.all([assert.rejects(follow('serfnode backup now'), cause), meanwhile()])
    const readAlerts = async () =>
      (await receiver.requests('/alerts'))
        .flatMap(({ at, body }) => (at > since ? body : []))
        .join('\n')
    await untilMatch(readAlerts, new RegExp(`the backup of shop has failed.*(${cause.source})`))
    await repair()
    assert.equal(await follow('restic snapshots --no-lock --tag kind=complete'), before)
    await deploy()
    await backUp()
    await untilMatch(readAlerts, /resolved/)
    assert.doesNotMatch(await h1.docker('volume', 'ls', '-q'), /export/)
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, await buildBackupImage()] })
    h1 = lab.host('h1')
    s3 = await startS3Server(lab.host('h2'))
    receiver = await startReceiver(lab.host('h2'))
    await deploy({ cron: '*/10 * * * * *' })
    await upload(100)
  })
  after(() => lab?.close())

  test('are taken on schedule, and the next one sends only what has changed', async () => {
    await untilMatch(() => follow('serfnode what-if'), /the last good backup/)
    await deploy()
    await backUp()
    await inWeb('echo a few bytes >/uploads/a-first-file')
    assert.ok((await megabytesReceived(lab.host('h2'), backUp)) < 5)
  })

  test('are removed beyond `keep`', async () => {
    const ids = [await backUp(), await backUp()]
    assert.deepEqual((await list()).map(({ id }) => id).slice(-2), ids)
    assert.equal((await list()).length, 2)
  })

  test('fail with a wrong password', async () => {
    await deploy({
      environment: { ...s3.settings.environment, RESTIC_PASSWORD: 'another-password' },
    })
    await assert.rejects(
      follow('serfnode backup restore --yes'),
      /is not the password of the repository/,
    )
    await assertFails(/RESTIC_PASSWORD is not the password/, async () => {})
  })

  test('fail when the bucket is full, which can still be restored from', async () => {
    await s3.fill(20)
    await upload(50)
    await assertFails(/no space left on device|minimum free drive threshold/, async () => {
      await follow('serfnode backup restore db --yes --discard-current')
      await s3.makeRoom()
    })
  })

  test('fail when the server vanishes halfway', async () => {
    await deploy({ options: ['--limit-upload=5000'] })
    await upload(100)
    const readBytes = async () =>
      Number(await lab.host('h2').exec(['sh', '-c', `du -sb ${s3.folder}/data | cut -f1`]))
    const before = await readBytes()
    await assertFails(/connection refused/, s3.start, async () => {
      await eventually(
        async () => assert.notEqual(Math.floor(((await readBytes()) - before) / 1e7), 0),
        { every: 200 },
      )
      await s3.kill()
    })
  })

  test('store nothing of a dump that fails halfway', async () => {
    const readDumps = () => follow('restic snapshots --no-lock --path /db.dump')
    const before = await readDumps()
    await deploy({}, 'echo half; echo out of memory >&2; exit 3')
    await assertFails(/lacks the dump of db \(out of memory\)/, async () =>
      assert.equal(await readDumps(), before),
    )
  })

  test('of an earlier deployment outlast down -v, and those of the new, empty one', async () => {
    // The lock of the interrupted backup would hold up retention for half an hour.
    await follow('restic unlock --remove-all')
    const checksum = await inWeb('cat /uploads/* | cksum')
    const good = await backUp()
    const before = await list()
    await follow('serfnode down -v --yes')
    await deploy({ keep: { last: 1 } })
    await backUp()
    const empty = await backUp()
    assert.deepEqual(
      (await list()).map(({ id }) => id),
      [...before.map(({ id }) => id), empty],
    )
    await assert.rejects(
      follow('serfnode backup restore --yes'),
      new RegExp(`may have been empty; choose one.*--from ${good}`, 's'),
    )
    await follow(`serfnode backup restore --from ${good} --yes`)
    assert.equal(await inWeb('cat /uploads/* | cksum'), checksum)

    await follow(
      snippet('reference/backups.md', 'Retention', 'sh').replace('SERIES', before[0]?.series ?? ''),
    )
    assert.deepEqual(
      (await list()).map(({ kind }) => kind),
      ['complete', 'undo'],
    )
  })

  test('that are damaged fail their rehearsal, and a restore from them changes nothing', async () => {
    await deploy({ rehearse: '1s' })
    await backUp()
    const damage = `for part in $(find ${s3.folder}/data -name 'part.*' -size +2M); do dd if=/dev/zero of="$part" bs=1k seek=900 count=1 conv=notrunc status=none; done`
    await lab.host('h2').exec(['sh', '-ec', damage])
    await deploy({ rehearse: '1s', timeout: '60s' })
    await assert.rejects(
      follow('serfnode backup now'),
      /shop.tar cannot be read back, and may be damaged/,
    )
    await untilMatch(() => follow('serfnode alerts || true'), /cannot be read back/)
    await inWeb('echo kept >/uploads/latest')
    await assert.rejects(
      follow('serfnode backup restore web --yes --discard-current'),
      /cannot be read back/,
    )
    await untilEqual(() => inWeb('cat /uploads/latest'), 'kept')
  })

  test('can go to a server with SFTP, with its key in a secret', async () => {
    // sftp.yaml is merged into the project's file, which has the short timeout of the test before.
    await deploy()
    const { key, knownHosts } = await openSsh(lab)
    const settings = snippet('reference/backups.md', 'Storage that needs a file', 'yaml').replace(
      'backup@203.0.113.50:/backups',
      `root@${lab.host('h2').address}:/srv/backups`,
    )
    await h1.write('/srv/shop/sftp.yaml', settings)
    await follow(`cp ${key} backup_key; cp ${knownHosts} known_hosts`)
    const files = 'export BACKUP_PASSWORD=secret COMPOSE_FILE=compose.yaml:sftp.yaml'
    assert.match(
      await follow(`${files}; serfnode up; serfnode backup now; serfnode backup ls`),
      /complete .*was read back whole$/,
    )
    assert.match(await lab.host('h2').exec(['ls', '/srv/backups/shop']), /snapshots/)
  })

  test('that have vanished from the bucket are an alert', async () => {
    const to = `${s3.settings.to}-new`
    await deploy({ to })
    await backUp()
    await lab.host('h2').exec(['rm', '-r', `${s3.folder}-new`])
    await assert.rejects(
      follow('serfnode backup now'),
      /the earlier backups are gone from the repository/,
    )
  })
})
