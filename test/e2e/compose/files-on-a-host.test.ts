// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { packHostPath } from '../../../src/runtime/mounts/path-helper.ts'
import { findStoredCopy } from '../../../src/runtime/mounts/stored-copies.ts'
import { storeCopy } from '../../../src/runtime/mounts/transfer-copy.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { engineSocket } from '../../support/lab/engine.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  joinHosts,
  replicasOn,
  run,
  runForMessages,
  SHOP_FILE,
  up,
} from '../../support/lab/shop.ts'
import { buildNginx, NGINX, shell, writeSite } from '../../support/lab/static-site.ts'

const web = {
  image: NGINX,
  ports: ['8080:80'],
  volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro', './static:/www:ro', './absent:/absent:ro'],
}

describe('mounted files, deployed on the host that has them', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const edit = (text: string) => shell(h1, `echo ${text} >/srv/shop/static/1.txt`)
  const listHosts = async () => (await replicasOn([h1, h2])).map((line) => line.slice(0, 2))

  before(async () => {
    await buildNginx()
    lab = await openLab({ hosts: 2, images: [IMAGE, NGINX] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await writeSite(h1, '/srv/shop', 20)
    await up(h1, { services: { web } })
    await joinHosts(h1, [h2])
  })
  after(() => lab?.close())

  test('replicas stay on the real mount, see an edit at once, and are not replaced for it', async () => {
    await run(h1, 'scale', '-f', SHOP_FILE, 'web=2')
    assert.deepEqual(await listHosts(), ['h1', 'h1'])
    const replicas = await replicasOn([h1, h2])
    await edit('edited')
    assert.equal(await fetchShop(h2, '/1.txt'), 'edited')
    assert.match(await run(h1, 'up', '-f', SHOP_FILE, '--dry-run'), /the copy of \.\/static/)
    await up(h1, { services: { web } })
    assert.deepEqual(await replicasOn([h1, h2]), replicas)
    assert.doesNotMatch(await run(h1, 'ps'), /copy/)
  })

  test('up replaces the containers that hold a file which an editor has replaced', async () => {
    await shell(h1, "sed -i '$a # edited' /srv/shop/nginx.conf")
    const read = () => h1.docker('exec', 'shop-web-1', 'cat', '/etc/nginx/nginx.conf')
    assert.doesNotMatch(await read(), /# edited/)
    const said = await runForMessages(h1, 'up', '-f', SHOP_FILE)
    assert.match(said, /nginx.conf on h1 has been replaced/)
    assert.match(await read(), /# edited/)
  })

  test('a host accepts no copy whose content is not that of its hash', async () => {
    const docker = connectDocker({ socketPath: engineSocket(await h1.pid()) })
    const hash = '0'.repeat(32)
    const input = (signal: AbortSignal) => packHostPath(docker, '/srv/shop/static', signal)
    await assert.rejects(
      storeCopy(docker, { hash, input }, new AbortController().signal),
      /has changed while/,
    )
    assert.equal(await findStoredCopy(docker, hash), undefined)
  })

  test('they fail over to the copy of an up that has just ended, and return when their host does', async () => {
    await shell(h1, 'head -c 30M /dev/urandom >/srv/shop/static/film')
    await up(h1, { services: { web } })
    await shell(h1, 'cd /srv/shop/static; rm film; echo later >1.txt')
    await lab.kill('h1')
    await untilMatch(() => run(h2, 'ps'), /(running .*h2.*uses a copy of \.\/nginx.conf.*\n?.*){2}/)
    await untilEqual(() => fetchShop(h2, '/1.txt'), 'edited')
    await lab.boot('h1')
    await untilEqual(listHosts, ['h1', 'h1'])
    await untilEqual(() => fetchShop(h2, '/1.txt'), 'later')
  })

  test('a replica that the file places elsewhere gets each change with up, and loses it in a rollback', async () => {
    const spread = { services: { web: { ...web, deploy: { mode: 'global' } } } }
    const readOnH2 = () => h2.docker('exec', 'shop-web-1', 'cat', '/www/1.txt')
    await up(h1, spread)
    assert.equal(await readOnH2(), 'later')
    await edit('last')
    await up(h1, spread)
    assert.equal(await readOnH2(), 'last')
    assert.match(
      await runForMessages(h1, 'rollback', '-f', SHOP_FILE, 'web'),
      /only the copy of \.\/static is rolled back/,
    )
    assert.equal(await readOnH2(), 'later')
  })

  test('a service with a volume moves to a host that has the path too, and mounts that', async () => {
    for (const host of [h1, h2]) await host.write('/srv/shop/db.conf', host.name)
    const deploy = { placement: { constraints: ['node.hostname != h3'] } }
    const db = { image: NGINX, deploy, volumes: ['./db.conf:/db.conf:ro', 'rows:/rows'] }
    await h1.write('/srv/shop/db.yaml', JSON.stringify({ services: { db }, volumes: { rows: {} } }))
    await run(h1, 'up', '-f', '/srv/shop/db.yaml')
    await run(h1, 'move', 'db', 'h2')
    assert.equal(await h2.docker('exec', 'shop-db-1', 'cat', '/db.conf'), 'h2')
  })

  test('a deleted folder is not replaced by an empty one, and up falls back to its copy', async () => {
    await shell(h1, 'rm -r /srv/shop/static')
    await assert.rejects(h1.docker('restart', 'shop-web-1'), /static/)
    assert.match(await runForMessages(h1, 'up', '-f', SHOP_FILE), /the deployed copy stays/)
    assert.equal(await h1.docker('exec', 'shop-web-1', 'cat', '/www/1.txt'), 'later')
  })
})
