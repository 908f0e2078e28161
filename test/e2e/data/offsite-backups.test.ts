// @test tier=proof needs=docker,minio,restic
// docs/data/backups.md, from a laptop, with a real S3 server.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { parse } from 'yaml'
import { buildDatabases, DATABASES } from '../../support/databases.ts'
import { snippet } from '../../support/docs.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { signalCommand, spawnCommand } from '../../support/lab/command.ts'
import { bash, ENGINES } from '../../support/lab/database-app.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildBackupImage, type S3Server, startS3Server } from '../../support/lab/s3-server.ts'
import { SHOP_FILE } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const guide = (heading: string, language = 'sh'): string =>
  snippet('data/backups.md', heading, language)

const on = (...hosts: string[]) => ({
  placement: {
    constraints: ['h1', 'h2', 'h3', 'h4', 'h5', 'h6'].flatMap((name) =>
      hosts.includes(name) ? [] : `node.hostname != ${name}`,
    ),
  },
})

/** `ledger` counts each request in its volume, and `web` then counts the answer in its folder, on another host. */
const LEDGER = `perl -MIO::Socket -e '$s = IO::Socket::INET->new(LocalPort => 80, Listen => 9, ReuseAddr => 1);
  while ($c = $s->accept) { open F, ">>/ledger/count"; print F "\\n"; close F; print $c "ok\\n"; close $c }'`
const COUNTER =
  'while [ ! -e /tmp/stop ]; do read -r ok </dev/tcp/ledger/80 && echo >>/media/count; sleep 0.02; done'

const shop = (receiver: string) => ({
  'x-serfnode': {
    ...parse(guide('Set up backups', 'yaml'))['x-serfnode'],
    alerts: { webhook: `${receiver}/alerts` },
  },
  services: {
    db: {
      ...parse(guide('Back up a database as a dump', 'yaml')).services.db,
      ...bash(ENGINES.pg.serve),
      ...ENGINES.pg.options,
      stop_signal: 'SIGINT',
      environment: { PGDATA: '/data' },
      volumes: ['data:/data'],
      deploy: on('h1', 'h4'),
    },
    ledger: {
      ...bash(LEDGER),
      expose: ['80'],
      volumes: ['ledger:/ledger'],
      deploy: on('h1', 'h5'),
    },
    web: {
      ...bash('sleep infinity'),
      volumes: ['uploads:/uploads', './media:/media', './settings.ini:/settings.ini'],
      deploy: on('h2', 'h3', 'h6'),
    },
  },
  volumes: { data: {}, ledger: {}, uploads: {} },
})

describe('off-site backups of a shop on three hosts', { skip: noLab() }, () => {
  /** h1 to h3 are the cluster, h4 to h6 replace it, and h7 is the laptop and has the bucket. */
  let lab: Lab
  let s3: S3Server
  let receiver: LabReceiver
  let webHost: LabHost
  let files: string

  const follow = (commands: string, env: string[] = []) =>
    followGuide(lab.host('h7'), `exec 2>&1 </dev/null\n${commands}`, env)
  /** Resolves to what the script prints, without the command's warning about a dead host. */
  const inService = (service: string, script: string) =>
    followGuide(
      lab.host('h7'),
      `serfnode -c shop exec -T ${service} bash -ec '${script}' </dev/null`,
      [],
    )
  const sql = (statement: string) => inService('db', `psql -U postgres -qAtc "${statement}"`)
  const readOrders = () => sql('select count(*) from orders')
  const readFiles = () =>
    inService('web', 'cksum /uploads/* /media/*.png /settings.ini; stat -c "%u %a" /media/logo.png')
  const listBackups = async (): Promise<
    { id: string; kind: string; lacks: string[]; series: string }[]
  > => JSON.parse(await followGuide(lab.host('h7'), 'serfnode backup ls --json </dev/null', []))
  const untilAlert = (pattern: RegExp) =>
    untilMatch(
      async () => (await receiver.requests('/alerts')).map(({ body }) => body).join('\n'),
      pattern,
    )
  const findHostWith = async (container: string): Promise<LabHost> => {
    for (const host of lab.hosts.slice(0, 3))
      if (
        (await host.isOn()) &&
        (await host.docker('ps', '-aq', '--filter', `name=^/${container}`))
      )
        return host
    assert.fail(`no host has ${container}`)
  }

  before(async () => {
    await buildDatabases()
    lab = await openLab({ hosts: 7, images: [IMAGE, DATABASES, await buildBackupImage()] })
    const laptop = lab.host('h7')
    await installSshKey(laptop, await openSsh(lab))
    s3 = await startS3Server(laptop)
    receiver = await startReceiver(laptop)
    await laptop.write(SHOP_FILE, JSON.stringify(shop(receiver.url)))
    await laptop.write('/srv/shop/.env', s3.envFile)
    await laptop.write('/srv/shop/settings.ini', 'from the checkout')
    const addresses = lab.hosts.slice(0, 3).map(({ address }) => address)
    await follow(`serfnode host add --new shop ${addresses.join(' ')}; serfnode context use shop`)
    assert.match(await follow('serfnode up'), /no backup of this deployment has succeeded yet/)
    webHost = await findHostWith('shop-web')
    await sql(
      'create table orders (id int primary key); insert into orders select generate_series(1, 1000)',
    )
    await inService(
      'web',
      'head -c 2M /dev/urandom >/uploads/picture; echo changed >/settings.ini; date >/media/logo.png; chown 33 /media/logo.png',
    )
    files = await readFiles()
  })
  after(() => lab?.close())

  test('the first backup is read back, and plain restic and tar find both hosts at one moment in it', async () => {
    assert.match(await follow('serfnode what-if'), /shop has no good backup/)
    // `up` has connected to the ledger's port, which counts as a request.
    await inService('ledger', ': >/ledger/count')
    await webHost.docker('exec', '-d', 'shop-web-1', 'bash', '-c', COUNTER)
    await eventually(() => inService('web', 'test -s /media/count'))
    assert.match(
      await follow(guide('Set up backups')),
      /is complete, and was read back whole.*complete .*was read back whole/s,
    )
    await inService('web', 'touch /tmp/stop')
    assert.match(await follow('serfnode what-if'), /the last good backup of shop is \w+ old/)

    const [{ id } = { id: '' }] = await listBackups()
    const read = snippet('reference/backups.md', 'Reading a backup without Serfnode', 'sh')
    const media = `restic dump --path /media@${webHost.name}.tar latest /media@${webHost.name}.tar | tar -xO ./count`
    const output = await follow(
      `mkdir /srv/plain; cd /srv/plain\n${read}\nwc -l <volumes/shop_ledger/count; ${media} | wc -l`,
      [...s3.resticEnv, `ID=${id}`],
    )
    const [asked = 0, answered = 0] = output.split('\n').slice(-2).map(Number)
    assert.ok(answered > 0 && [0, 1].includes(asked - answered), output)
    assert.equal(await follow('ls /srv/plain/volumes | xargs'), 'shop_ledger shop_uploads')
  })

  test('a restore undoes a mistake, and keeps what it replaces', async () => {
    await sql('delete from orders where id > 1; create table later (id int references orders)')
    await inService(
      'web',
      'echo later >/media/later.png; echo broken >/settings.ini; rm /media/logo.png; echo >/uploads/picture',
    )
    await assert.rejects(
      follow('serfnode backup restore'),
      /will be replaced by backup.*will be stopped.*--yes/s,
    )
    const output = await follow('serfnode backup restore --yes')
    assert.match(output, /^restored shop_ledger, .*the data of db$/m)
    assert.deepEqual([await readOrders(), await readFiles()], ['1000', files])
    await assert.rejects(sql('table later'), /does not exist/)

    const undo = /to return to the present data later: (.*)/.exec(output)?.[1]
    await follow(`${undo} --yes --discard-current`)
    assert.deepEqual(
      [await readOrders(), await inService('web', 'ls /media | xargs')],
      ['1', 'count later.png'],
    )
  })

  test('an interrupted restore leaves the services stopped, and its advice brings the earlier data back', async () => {
    const env = { HOME: '/srv/home/root', TMPDIR: '/srv', COMPOSE_FILE: SHOP_FILE }
    const command = await spawnCommand(lab.host('h7'), ['backup', 'restore', '--yes'], env)
    let output = ''
    command.stderr.on('data', (text) => {
      output += text
    })
    await untilMatch(() => output, /\bshop_uploads.*: imported/)
    await Promise.all([once(command, 'close'), signalCommand(command, 'SIGINT')])
    await assert.rejects(readFiles(), /stopped manually/)
    const [, undo] = /mix of old and new.*\n.*earlier data, and start them: (.*)/.exec(output) ?? []
    await follow(`${undo} --yes`)
    assert.deepEqual(
      [await readOrders(), await inService('web', 'wc -c </uploads/picture')],
      ['1', '1'],
    )
  })

  test('one service is restored alone', async () => {
    await follow('serfnode backup restore db --yes')
    assert.deepEqual(
      [await readOrders(), await inService('web', 'cat /settings.ini')],
      ['1000', 'broken'],
    )
    await follow('serfnode backup restore web --yes')
    assert.equal(await readFiles(), files)
  })

  test("when the job's host dies in a run, that is an alert, and another host takes the next backup", async () => {
    const before = await listBackups()
    await follow('serfnode backup now --detach')
    const jobHost = await eventually(() => findHostWith('shop-serfnode-backup'))
    await untilMatch(
      () => jobHost.exec(['sh', '-c', 'docker top shop-serfnode-backup-1 || true']),
      /restic backup/,
    )
    await lab.kill(jobHost.name)
    await untilAlert(/the backup of shop has failed.*became unreachable/)
    assert.deepEqual(await listBackups(), before)
    await follow('serfnode backup now || true')
    assert.equal((await listBackups()).length, before.length + 1)
    await lab.boot(jobHost.name)
    await untilMatch(() => follow('serfnode backup now || true'), /is complete/)
  })

  test('while a host is away, the rest is stored, and the alert names what is missing', async () => {
    await lab.kill(webHost.name)
    await untilMatch(() => follow('serfnode host ls'), /unreachable/)
    await eventually(() => follow('serfnode backup now --detach'))
    await untilAlert(
      new RegExp(`lacks shop_uploads of web \\(${webHost.name} is unreachable.*media of web`),
    )
    const { kind, lacks } = (await listBackups()).at(-1) ?? {}
    assert.deepEqual([kind, lacks], ['partial', ['web']])
    await assert.rejects(
      follow('serfnode backup restore --yes'),
      /newest backup is partial; choose one.*--from.*without web/s,
    )
  })

  test("the dead host's service comes back on another, with its volume and its folders", async () => {
    await assert.rejects(follow('serfnode backup restore web --yes'), /has a folder.*host rm/s)
    await follow(`serfnode host rm ${webHost.name} --yes || true`)
    assert.match(
      await follow(
        `${snippet('operate/dead-server.md', '3. Restore what has no copy', 'sh').trim()} --yes`,
      ),
      /start its services with/,
    )
    await follow('serfnode up')
    assert.equal(await readFiles(), files)
    await sql('insert into orders values (1001)')
    await follow('serfnode backup now')
  })

  test('after the loss of all hosts, three commands bring the shop back on new ones', async () => {
    await Promise.all(['h1', 'h2', 'h3'].map(lab.kill))
    await follow('serfnode context rm shop')
    const commands = guide('Restore after losing all hosts').replace(
      /203\.0\.113\.2(\d)/g,
      (_, n) => lab.host(`h${3 + Number(n)}`).address,
    )
    assert.equal(commands.trim().split('\n').length, 3)
    await follow(commands)
    assert.deepEqual([await readOrders(), await readFiles()], ['1001', files])
    assert.ok(Number(await inService('ledger', 'wc -l </ledger/count')) > 0)
    assert.match(await follow('serfnode -c shop backup now'), /is complete/)
  })
})
