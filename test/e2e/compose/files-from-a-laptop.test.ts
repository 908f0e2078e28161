// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { composeLabels } from '../../operations/take-over/compose-labels.ts'
import { untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { pruneHost } from '../../support/lab/prune.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, joinHosts, replicasOn, run, untilSettled } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildNginx, FINGERPRINT, NGINX, shell, writeSite } from '../../support/lab/static-site.ts'

const [MINE, COLLEAGUES] = ['/srv/mine/shop', '/srv/other/shop']
const DATA = '/srv/serfnode/shop/data'

const idle = { image: NGINX, init: true, command: 'sleep infinity' }
const web = {
  image: NGINX,
  ports: ['8080:80'],
  volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro', './static:/www:ro'],
}
const db = { ...idle, volumes: ['./data:/data'] }
const onH2 = { deploy: { placement: { constraints: ['node.hostname == h2'] } } }

describe('mounted files and folders, deployed over ssh', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let laptop: LabHost

  const attempt = (server: LabHost, folder: string, ...argv: string[]) =>
    commandOn(laptop, ['--host', `ssh://root@${server.address}`, ...argv], {
      HOME: '/srv/home/root',
      TMPDIR: '/srv',
      COMPOSE_FILE: `${folder}/compose.yaml`,
    })
  const command = async (...args: Parameters<typeof attempt>): Promise<string> => {
    const { code, stdout, stderr } = await attempt(...args)
    assert.equal(code, 0, stderr)
    return `${stdout}${stderr}`
  }
  const writeFile = (services: object) =>
    laptop.write(`${MINE}/compose.yaml`, JSON.stringify({ services }))
  const readRow = () => h1.docker('exec', 'shop-db-1', 'cat', '/data/row')
  const listCopies = (host: LabHost) => host.docker('volume', 'ls', '-qf', 'name=serfnode-mount-')

  before(async () => {
    await buildNginx()
    lab = await openLab({ hosts: 3, images: [IMAGE, NGINX] })
    ;[h1, h2, laptop] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await installSshKey(laptop, await openSsh(lab))
    await writeSite(laptop, MINE, 20)
    await writeFile({ web, db })
  })
  after(() => lab?.close())

  test('read-only paths arrive with their modes and links, and a writable one is filled', async () => {
    assert.match(await command(h1, MINE, 'up'), new RegExp(`filled ${DATA} on h1`))
    assert.equal(await fetchShop(h1, '/link.txt'), 'page 1')
    assert.equal(
      await h1.docker('exec', '-w', '/www', 'shop-web-1', 'sh', '-c', FINGERPRINT),
      await shell(laptop, `cd ${MINE}/static; ${FINGERPRINT}`),
    )
    assert.equal(await readRow(), 'seed')
    assert.equal((await h1.tryExec(['test', '-e', MINE])).code, 1)
    assert.match(await run(h1, 'ps'), /uses a copy of \.\/nginx.conf, \.\/static/)
    assert.match(
      await command(h1, MINE, 'compose', 'run', '--rm', 'web', 'cat', '/www/2.txt'),
      /^page 2/,
    )
  })

  test('only root gets at what was sent, also on a host where the folder was open', async () => {
    const read = ['setpriv', '--reuid', '65534', '--clear-groups', 'cat', `${DATA}/row`]
    const canRead = async () => (await h1.tryExec(read)).code === 0
    assert.equal(await canRead(), false)
    const open = async () => {
      await shell(h1, 'chmod 755 /srv/serfnode')
      assert.equal(await canRead(), true)
    }
    await open()
    await command(h1, MINE, 'up')
    assert.equal(await canRead(), false)
    await open()
    await h1.docker('restart', 'serfnode-host')
    await untilEqual(canRead, false)
    await command(h1, MINE, 'up')
  })

  test("a colleague's checkout, deployed through another host, sends and replaces nothing", async () => {
    await h1.docker('exec', 'shop-db-1', 'sh', '-c', 'echo written >/data/row')
    await joinHosts(h1, [h2])
    const replicas = await replicasOn([h1, h2])
    await shell(
      laptop,
      `cp -a /srv/mine /srv/other; cd ${COLLEAGUES}; touch static/*; chown 501 static/*.txt`,
    )
    assert.doesNotMatch(await command(h2, COLLEAGUES, 'up'), /sending|filled|not sent/)
    assert.deepEqual(await replicasOn([h1, h2]), replicas)
  })

  test('a moved Compose file gives the service no new folder, unless a flag says so', async () => {
    const [moved, other] = [`${MINE}/deploy`, '/srv/serfnode/shop/_parent/data']
    const write = (volume: string) =>
      laptop.write(
        `${moved}/compose.yaml`,
        JSON.stringify({ name: 'shop', services: { db: { ...db, volumes: [volume] } } }),
      )
    await write('../data:/data')
    for (const argv of [
      ['up', '--yes'],
      ['up', '--dry-run'],
      ['compose', 'run', 'db', 'true'],
    ]) {
      const { code, stderr } = await attempt(h2, moved, ...argv)
      assert.notEqual(code, 0)
      assert.match(stderr, new RegExp(`new folder ${other} at /data, in place of ${DATA} on h1`))
    }
    for (const host of [h1, h2]) assert.equal((await host.tryExec(['test', '-e', other])).code, 1)
    const { stderr: refusal } = await attempt(h2, moved, 'up')
    assert.match(await command(h1, moved, 'up', '--allow-new-folders'), /warning: .*in place of/)
    assert.equal(await shell(h1, `cat ${DATA}/row`), 'written')
    assert.match(await command(h1, MINE, 'up'), new RegExp(`db gets ${DATA} at /data, in place`))
    assert.equal(await readRow(), 'written')

    const [, advised] = /mount it as (\S+)/.exec(refusal)!
    await write(advised!)
    assert.doesNotMatch(await command(h2, moved, 'up'), /in place of/)
    assert.equal(await readRow(), 'written')
    await command(h1, MINE, 'up')
  })

  test('a folder that was moved on the server is missed, and one that has replaced it is mounted', async () => {
    await shell(h1, `mv ${DATA} ${DATA}.old`)
    const { code, stderr } = await attempt(h2, MINE, 'up')
    assert.notEqual(code, 0)
    assert.match(stderr, /in place of \S+data\.old on h1, which has its data/)
    // As advised, also if Docker has made an empty folder there.
    await shell(h1, `mkdir -p ${DATA}; mv -T ${DATA}.old ${DATA}`)
    assert.doesNotMatch(await command(h2, MINE, 'up'), /replaced|in place of/)
    assert.equal(await readRow(), 'written')

    await shell(h1, `mv ${DATA} ${DATA}.old; cp -a ${DATA}.old ${DATA}; touch ${DATA}/restored`)
    assert.match(await command(h2, MINE, 'up'), /has been replaced since db started/)
    assert.match(await h1.docker('exec', 'shop-db-1', 'ls', '/data'), /restored/)
    assert.doesNotMatch(await command(h2, MINE, 'up'), /replaced|will update/)
  })

  test('a take-over through one host names the other on which Compose runs the project', async () => {
    const [folder, service] = ['/srv/mine/legacy', { ...idle, volumes: ['/data'] }]
    await laptop.write(`${folder}/compose.yaml`, JSON.stringify({ services: { service } }))
    const takeOver = (server: LabHost) => attempt(server, folder, 'up', '--take-over')
    assert.match((await takeOver(h1)).stderr, /nothing to take over/)
    const labels = Object.entries(composeLabels('legacy/service/1')).map(([k, v]) => `-l${k}=${v}`)
    const script = 'echo production >/data/row; sleep infinity'
    await h2.docker('run', '-d', '--init', '-v/data', ...labels, NGINX, 'sh', '-c', script)
    for (const { code, stderr } of [await takeOver(h1), await attempt(h1, folder, 'up')])
      assert.match(`${code} ${stderr}`, /^1 .*run by Docker Compose on h2/s)
    assert.equal((await takeOver(h2)).code, 0)
    assert.equal(await h2.docker('exec', 'legacy-service-1', 'cat', '/data/row'), 'production')
    await command(h2, folder, 'down', '-v')
  })

  test('a changed file is an update that a rollback undoes, also after a prune; changed data is not sent', async () => {
    await shell(laptop, `cd ${MINE}; echo new >static/1.txt; echo local >data/row`)
    const copies = await listCopies(h1)
    assert.match(await command(h1, MINE, 'up', '--dry-run'), /web.*\.\/static/)
    assert.equal(await listCopies(h1), copies)
    const said = await command(h1, MINE, 'up')
    assert.deepEqual(said.match(/sending \S+/g), ['sending ./static'])
    assert.match(said, /compose.yaml:1.*changes to \.\/data were not sent.*:ro/)
    assert.deepEqual([await fetchShop(h1, '/1.txt'), await readRow()], ['new', 'written'])
    for (const host of [h1, h2]) await pruneHost(host, { images: false })
    await command(h1, MINE, 'rollback', 'web')
    assert.equal(await fetchShop(h1, '/1.txt'), 'page 1')
  })

  test('a drain moves the service with its files', async () => {
    await commandOn(h1, ['host', 'drain', 'h1'])
    await untilSettled(h2, 1, 'web')
    assert.equal(await h2.docker('exec', 'shop-web-1', 'cat', '/www/1.txt'), 'page 1')
    await run(h1, 'host', 'undrain', 'h1')
  })

  test('a rollback to files that no host has any more is refused', async () => {
    const unused = (
      await h2.docker('volume', 'ls', '-qf', 'name=serfnode-mount-', '-f', 'dangling=true')
    ).split('\n')
    for (const host of [h1, h2])
      await host.docker(
        'volume',
        'rm',
        '-f',
        ...unused.filter((name) => !name.endsWith('-complete')),
      )
    const { code, stderr } = await attempt(h1, MINE, 'rollback', 'web', '--to', '2')
    assert.equal(code, 1, stderr)
    assert.match(stderr, /no reachable host has \.\/static of release 2/)
  })

  test('down removes the copies and keeps the data, which any checkout finds through any host', async () => {
    await command(h1, MINE, 'down', '-v')
    await untilEqual(() => Promise.all([h1, h2].map(listCopies)), ['', ''])
    await command(h2, COLLEAGUES, 'up', 'db')
    assert.equal(await readRow(), 'written')
  })

  test('a new folder is filled where the file places its service, but none stands in for existing data', async () => {
    await shell(laptop, `echo settings >${MINE}/app.ini`)
    await shell(h2, `mkdir -p ${DATA}`)
    await writeFile({
      db,
      app: { ...idle, ...onH2, volumes: ['./app.ini:/app.ini'] },
      backup: { ...idle, ...onH2, volumes: ['./data:/data:ro'] },
    })
    const { code, stderr } = await attempt(h1, MINE, 'up')
    assert.equal(code, 1, stderr)
    assert.match(stderr, new RegExp(`h2 lacks ${DATA}, which is on h1`))
    await untilEqual(() => h2.docker('exec', 'shop-app-1', 'cat', '/app.ini'), 'settings')
    assert.equal(await h2.docker('ps', '-aqf', 'name=shop-backup'), '')
    await shell(h2, `echo copied >${DATA}/row`)
    await command(h1, MINE, 'up')
    assert.equal(await h2.docker('exec', 'shop-backup-1', 'cat', '/data/row'), 'copied')
    assert.equal(await readRow(), 'written')
  })

  test('a path that is too large is refused until it is on the server, and one that is there is used', async () => {
    const fill = (folder: string) => `mkdir -p ${folder}; truncate -s 501M ${folder}/film`
    await shell(laptop, fill(`${MINE}/media`))
    await shell(h1, `mkdir -p ${MINE}/static; echo own >${MINE}/static/1.txt`)
    await writeFile({ web: { ...web, volumes: [...web.volumes, './media:/media:ro'] } })
    const { code, stderr } = await attempt(h1, MINE, 'up')
    assert.notEqual(code, 0)
    const [, advised] =
      /more than 500 MB.* put it on h1 yourself as (\S+),/.exec(stderr) ?? assert.fail(stderr)
    await shell(h1, fill(advised!))
    assert.match(
      await command(h1, MINE, 'up'),
      /your \.\/static differs.*\.\/media has more than .* stays a mount of h1/s,
    )
    assert.equal(await h1.docker('exec', 'shop-web-1', 'ls', '/media'), 'film')
    assert.equal(await fetchShop(h1, '/1.txt'), 'own')
  })
})
