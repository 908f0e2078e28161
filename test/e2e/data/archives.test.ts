// @test tier=proof needs=docker,restic

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { buildDatabases, DATABASES } from '../../support/databases.ts'
import { snippet } from '../../support/docs.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { signalCommand, spawnCommand } from '../../support/lab/command.ts'
import { bash, ENGINES, readPlacement } from '../../support/lab/database-app.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

/** The database is in an anonymous volume inside the named one, and `cache` stays empty. */
const SHOP = {
  services: {
    db: {
      image: DATABASES,
      ...ENGINES.pg.options,
      environment: { POSTGRES_HOST_AUTH_METHOD: 'trust' },
      volumes: ['data:/var/lib/postgresql', '/var/lib/postgresql/data', 'memory:/memory'],
    },
    web: {
      ...bash('sleep infinity'),
      volumes: ['uploads:/uploads', 'cache:/cache'],
      deploy: { placement: { constraints: ['node.labels.backups == yes'] } },
    },
  },
  volumes: {
    data: {},
    uploads: {},
    cache: {},
    memory: { driver_opts: { type: 'tmpfs', device: 'tmpfs' } },
  },
}

/** A row and then its upload, so that at any one moment at most one row lacks its upload. */
const WRITER = String.raw`seq 1000000 |
  sed 's,.*,insert into orders values (&);\n\\! echo & >>/uploads/orders; sleep 0.05,' |
  psql -h db -U postgres -q -v ON_ERROR_STOP=1`

describe('the guide to archives, with PostgreSQL and uploads on different hosts', {
  skip: noLab(),
}, () => {
  /** h1 to h3 are the cluster, h4 to h6 replace it, and h7 has the backups. */
  let lab: Lab
  let ordersBeforeBackup: number
  let checksum: string

  const offSite = (commands: string, through = 'h1') =>
    followGuide(lab.host('h7'), `exec 2>&1\n${commands}`, [
      `DEPLOY_HOST=root@${lab.host(through).address}`,
      'RESTIC_REPOSITORY=/srv/restic',
      'RESTIC_PASSWORD_FILE=/srv/password',
    ])
  const guide = (heading: string): string => snippet('data/dumps-and-archives.md', heading, 'sh')
  const onH1 = (commands: string) => followGuide(lab.host('h1'), commands, [])
  const inService = (host: string, service: string, script: string) =>
    lab.host(host).docker('exec', `shop-${service}-1`, 'bash', '-ec', script)
  const sql = (host: string, statement: string) =>
    inService(host, 'db', `${ENGINES.pg.sql} '${statement}'`)
  const countOrders = async (host: string) => Number(await sql(host, 'select count(*) from orders'))
  const listLitter = async (): Promise<string> => {
    const script = `{ docker volume ls -q; docker ps -a; } | grep -E 'export|import|incoming|Paused' || true`
    return (
      await Promise.all(['h1', 'h2'].map((name) => lab.host(name).exec(['sh', '-c', script])))
    ).join('')
  }
  const assertRestored = async (dbHost: string, webHost: string): Promise<void> => {
    await inService(dbHost, 'db', ENGINES.pg.check)
    const [rows, uploads] = [
      await countOrders(dbHost),
      Number(await inService(webHost, 'web', 'wc -l </uploads/orders')),
    ]
    assert.ok(rows > ordersBeforeBackup, `${rows} rows`)
    assert.ok([0, 1].includes(rows - uploads), `${rows} rows, and ${uploads} uploads`)
    assert.equal(await inService(webHost, 'web', 'cksum /uploads/picture'), checksum)
  }

  before(async () => {
    await buildDatabases()
    lab = await openLab({ hosts: 7, images: [IMAGE, DATABASES] })
    const [h1, outside] = [lab.host('h1'), lab.host('h7')]
    await installSshKey(outside, await openSsh(lab))
    await outside.write(SHOP_FILE, JSON.stringify(SHOP))
    await outside.write('/srv/password', 'secret')
    await up(h1, { ...SHOP, services: { db: SHOP.services.db } })
    await joinHosts(h1, lab.hosts.slice(1, 3))
    await run(h1, 'host', 'label', 'h2', 'backups=yes')
    await up(h1, SHOP)
    await run(h1, 'host', 'label', 'h3', 'backups=yes')
    await sql('h1', 'create table orders (id int primary key)')
    await untilMatch(() => inService('h2', 'web', 'pg_isready -h db'), /accepting/)
    checksum = await inService(
      'h2',
      'web',
      'head -c 2M /dev/urandom >/uploads/picture; cksum /uploads/picture',
    )
    await lab.host('h2').docker('exec', '-d', 'shop-web-1', 'bash', '-c', WRITER)
    await offSite(guide('Set up a backup machine'))
  })
  after(() => lab?.close())

  test('a backup under a writer names what it leaves out, and leaves no copy behind', async () => {
    ordersBeforeBackup = await countOrders('h1')
    assert.match(
      await offSite(guide('Store an archive every night')),
      /the archive lacks the volume shop_memory.*snapshot \w+ saved/s,
    )
    assert.equal(await listLitter(), '')
    const orders = await countOrders('h1')
    await untilEqual(async () => (await countOrders('h1')) > orders, true)
    const unpack =
      'restic dump latest /shop.tar | tar -x volumes/shop_uploads/picture; cksum <volumes/shop_uploads/picture'
    assert.equal(`${await offSite(unpack)} /uploads/picture`, checksum)
  })

  test('the export of a single volume names the one inside it', async () => {
    assert.match(
      await onH1(
        'ln -s data.tar link; serfnode volume export shop_data -o link 2>&1; tar -tf data.tar',
      ),
      /lacks the anonymous volume \w+ \(mounted inside it, at \/var\/lib\/postgresql\/data\)/,
    )
  })

  test('an export that would lack a folder fails until that is named, also after down', async () => {
    const h1 = lab.host('h1')
    const file = '/srv/blog/compose.yaml'
    const services = {
      db: { ...bash('sleep infinity'), volumes: ['data:/data', '/var/run/docker.sock:/socket'] },
      cms: { ...bash('echo x >/uploads/logo; sleep infinity'), volumes: ['./uploads:/uploads'] },
    }
    await h1.write(file, JSON.stringify({ services, volumes: { data: {} } }))
    await run(h1, 'up', '-f', file)
    const refuse = () => onH1('! serfnode volume export blog -o blog.tar 2>&1 && cat blog.tar')
    await onH1('echo earlier >blog.tar')
    const [, advised = ''] = /: (serfnode .*)\nearlier$/.exec(await refuse()) ?? []
    assert.equal(advised, 'serfnode volume export blog -o blog.tar --without ./uploads')
    assert.match(await onH1(`${advised}; tar -tf blog.tar; echo >blog.tar`), /volumes\/blog_data/)
    await run(h1, 'down', '-f', file)
    await untilMatch(refuse, /--without blog\/cms/)
  })

  test('a reader that goes away, a truncated archive and Ctrl-C change nothing, and leave nothing', async () => {
    const cut = '{ serfnode volume export web || echo $? >code; } | head -c 1M >cut.tar; cat code'
    assert.equal(await onH1(cut), '141')
    await assert.rejects(
      onH1('serfnode volume import web cut.tar --yes'),
      /it is cut off.*nothing was changed/s,
    )
    await untilEqual(listLitter, '')
    const command = await spawnCommand(lab.host('h1'), ['volume', 'import', 'web', '--yes'], {})
    command.stdin.write(Buffer.from(await onH1('head -c 20K cut.tar | base64'), 'base64'))
    await untilMatch(listLitter, /serfnode-import/)
    await Promise.all([once(command, 'exit'), signalCommand(command, 'SIGINT')])
    await untilEqual(listLitter, '')
    assert.deepEqual((await readPlacement(lab.host('h1'))).custody?.handovers, [])
  })

  test('a restore undoes a mistake, on both hosts to the same moment', async () => {
    await sql('h1', 'drop table orders')
    await inService('h2', 'web', 'rm /uploads/picture')
    await run(lab.host('h1'), 'stop', 'web')
    await offSite(guide('Restore volumes'))
    await run(lab.host('h1'), 'start', 'web')
    await assertRestored('h1', 'h2')
  })

  test('a rehearsal under another name starts on the backup, beside the original', async () => {
    await sql('h1', 'create table later ()')
    await offSite(guide('Restore volumes').replace('shop --yes', 'shop/db --as trial'))
    await onH1('serfnode up -p trial db')
    const listTables = `${ENGINES.pg.sql} 'select relname from pg_stat_user_tables'`
    assert.equal(
      await lab.host('h1').docker('exec', 'trial-db-1', 'bash', '-c', listTables),
      'orders',
    )
    await sql('h1', 'drop table later')
  })

  test('while a host is dead, the backup fails and makes no snapshot', async () => {
    await onH1('serfnode volume export shop_uploads -o uploads.tar')
    await lab.kill('h2')
    await untilEqual(async () => (await readPlacement(lab.host('h1'))).hosts[1]?.state, 'gone')
    await assert.rejects(offSite(guide('Store an archive every night')), /h2 is unreachable/)
    assert.equal(JSON.parse(await offSite('restic snapshots --json')).length, 1)
  })

  test('its service starts elsewhere when it has the separate archives of both its volumes', async () => {
    assert.match(
      await onH1('serfnode volume import shop_uploads uploads.tar --on h3 --yes 2>&1'),
      /shop_uploads on h3 is not in use yet: its services also need shop_cache/,
    )
    await onH1('tar -cT /dev/null | serfnode volume import shop_cache --on h3 --yes')
    await assertRestored('h1', 'h3')
  })

  test('after the loss of all three hosts, the shop comes back on new ones', async () => {
    await Promise.all([lab.kill('h1'), lab.kill('h3')])
    const newCluster = [
      'export DOCKER_HOST="ssh://$DEPLOY_HOST"',
      'serfnode host set log_level=',
      ...['h5', 'h6'].map((name) => `serfnode host add root@${lab.host(name).address}`),
    ]
    await offSite(newCluster.join('\n'), 'h4')
    await offSite(guide('Restore after losing all hosts').replace('label h2', 'label h6'), 'h4')
    await assertRestored('h4', 'h6')
  })
})
