// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  joinHosts,
  run,
  runForMessages,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'

/** The hook fails while `busy` exists, which stands in for a first copy that takes long. */
const STANDBY = { every: '1h', host: 'h3', hook: { service: 'db', before: 'test ! -e /data/busy' } }

describe('a service with a named and an anonymous volume', { skip: noLab() }, () => {
  let lab: Lab
  let receiver: LabReceiver
  let [h1, h2, h3] = [] as unknown as [LabHost, LabHost, LabHost]
  const inDb = (host: LabHost, script: string) =>
    host.docker('exec', 'shop-db-1', 'sh', '-ec', script)
  const write = (host: LabHost, row: string) =>
    inDb(host, `echo ${row} | tee -a /data/rows /anonymous/rows`)
  const readRows = (host: LabHost) =>
    inDb(host, 'cmp /data/rows /anonymous/rows; xargs </data/rows')
  const untilPs = (pattern: RegExp) => untilMatch(() => run(h3, 'ps'), pattern)

  before(async () => {
    lab = await openLab({ hosts: 3, images: [IMAGE] })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    receiver = await startReceiver(h3)
    await h1.docker('commit', await h1.docker('create', '--name', 'base', IMAGE), 'shop-db')
    await h1.docker('rm', '-v', 'base')
    await up(h1, {
      services: {
        db: { ...serving('db'), image: 'shop-db', volumes: ['data:/data', '/anonymous'] },
      },
      volumes: { data: { 'x-serfnode': { standby: STANDBY } } },
      'x-serfnode': { alerts: { webhook: `${receiver.url}/alerts` } },
    })
    await write(h1, 'copied')
    await joinHosts(h1, [h2, h3], ['-v', 'serfnode-host:/var/lib/serfnode'])
    await untilPs(/standby copy on h3, \d+[sm] old$/m)
  })
  after(() => lab?.close())

  describe('beside a second project, one of whose volumes is empty', () => {
    const FILE = '/srv/blog/compose.yaml'
    const blog = (host: LabHost, ...argv: string[]) => runForMessages(host, ...argv, '-f', FILE)
    const inBlog = (host: LabHost, script: string) =>
      host.docker('exec', 'blog-db-1', 'sh', '-ec', script)
    const listFiles = (host: LabHost) =>
      inBlog(host, 'find /data /queue /anonymous -type f | xargs')

    test('an export and an import keep a volume empty that the app has emptied', async () => {
      const db = { ...serving('db'), volumes: ['data:/data', 'queue:/queue', '/anonymous'] }
      const file = { services: { db }, volumes: { data: {}, queue: {} } }
      for (const host of lab.hosts) await host.write(FILE, JSON.stringify(file))
      await blog(h2, 'up')
      await inBlog(h2, 'touch /data/row /queue/job /anonymous/row; rm /queue/job')
      await run(h2, 'volume', 'export', 'blog', '-o', '/srv/blog.tar')
      await inBlog(h2, 'rm /data/row /anonymous/row; touch /queue/later')
      await run(h2, 'volume', 'import', 'blog', '/srv/blog.tar', '--yes')
      assert.equal(await listFiles(h2), '/data/row /anonymous/row')
    })

    test('down -v refuses while the host is off, and host rm names the volumes', async () => {
      await blog(h1, 'down')
      await lab.kill('h2')
      await untilPs(/^h2 +unreachable/m)
      await assert.rejects(blog(h1, 'down', '-v'), /cannot delete .*blog_data.*: h2 is unreachable/)
      await assert.rejects(
        run(h1, 'host', 'rm', 'h2'),
        /blog_data \(blog\/db, no copy\).*blog_queue\.superseded/,
      )
      await lab.boot('h2')
      await untilSettled(h1, 3)
    })

    test('a drain takes the volumes along while it is down, and up finds them', async () => {
      assert.match(await runForMessages(h1, 'host', 'drain', 'h2'), /only on h2.*blog_data/)
      const moved = await run(h1, 'host', 'drain', 'h2', '--with-data')
      const [, name = ''] = /blog_queue.*: moved to (h[13])/.exec(moved) ?? assert.fail(moved)
      await run(h1, 'host', 'undrain', 'h2')
      await blog(h2, 'up')
      assert.equal(await listFiles(lab.host(name)), '/data/row /anonymous/row')
    })

    test('down -v then deletes them, and up starts empty', async () => {
      assert.equal((await blog(h1, 'down', '-v')).match(/^deleted volume/gm)?.length, 3)
      await blog(h2, 'up')
      assert.equal(await listFiles(h2), '')
      await blog(h1, 'down', '-v')
      const listed: { name: string }[] = JSON.parse(await run(h1, 'volume', 'ls', '--json'))
      for (const { name } of listed.filter((each) => each.name.includes('.superseded')))
        await run(h1, 'volume', 'rm', name, '--yes')
    })
  })

  test('starts on its superseded volumes if its new host dies just after a move, and an alert says what is lost', async () => {
    await write(h1, 'moved')
    await inDb(h1, 'touch /data/busy')
    await run(h1, 'move', 'db', 'h2')
    await write(h2, 'late')
    await untilMatch(() => run(h3, 'volume', 'ls'), / outdated +\d+[sm]$.* superseded +\d+[sm]$/ms)
    await lab.kill('h2')
    await untilMatch(() => run(h3, 'alerts'), /serfnode promote shop\/db/)
    await assert.rejects(
      run(h3, 'promote', 'db'),
      /on h1 with the superseded data.*\d+[sm] old.*to confirm/s,
    )
    await run(h3, 'promote', 'db', '--yes')
    assert.equal(await readRows(h1), 'copied moved')
    await untilMatch(
      async () => (await receiver.requests('/alerts')).map(({ body }) => body).join('\n'),
      /"promoted".*written between \S+Z and \S+Z; that is only in .*shop_data on h2/,
    )
  })

  test('gets the later rows back by --copy when that host returns, unless a container has them mounted', async () => {
    await lab.boot('h2')
    const listed = /^(shop_data\.superseded\S+) .* h2 .* superseded +\d+[sm]$/m
    await untilPs(/shop_data\.superseded\S+ on h2/)
    const [, copy = ''] = listed.exec(await untilMatch(() => run(h3, 'volume', 'ls'), listed))!
    const undo = () => run(h3, 'promote', 'db', '--copy', copy, '--yes')
    await h2.docker('create', '--name', 'reader', '-v', `${copy}:/old`, IMAGE)
    await assert.rejects(undo(), /the container reader on h2 uses the volume/)
    assert.equal(await readRows(h1), 'copied moved')
    await h2.docker('rm', '-v', 'reader')
    assert.match(await undo(), /shop_data\.superseded\S+ on h1/)
    assert.equal(await readRows(h2), 'copied moved late')
  })

  test('waits after host rm, and starts on an outdated copy only once its image is there', async () => {
    await Promise.all([lab.kill('h1'), lab.kill('h2')])
    await untilPs(/^h1 +unreachable.*^h2 +unreachable/ms)
    for (const name of ['h1', 'h2']) await run(h3, 'host', 'rm', name, '--yes')
    await untilPs(/was on a removed host; use its copy on h3 \(.*\): serfnode promote shop\/db/)
    await assert.rejects(
      run(h3, 'volume', 'forget', 'shop_data'),
      /has the copy \S+\.standby\S+ on h3/,
    )

    await h3.exec([
      'sh',
      '-ec',
      'docker save -o /srv/image.tar shop-db; docker rmi -f $(docker images -q shop-db)',
    ])
    await untilPs(/fetching image shop-db/)
    await assert.rejects(run(h3, 'promote', 'db'), /h3 lacks the image shop-db/)
    await assert.rejects(h3.docker('volume', 'inspect', 'shop_data'), /no such volume/i)
    await h3.docker('load', '-i', '/srv/image.tar')
    await untilPs(/^h3 +up +0$/m)
    await run(h3, 'promote', 'db', '--yes')
    assert.equal(await readRows(h3), 'copied')
  })
})
