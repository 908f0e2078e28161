// @test tier=slow needs=docker
// `members` and `primary` on real hosts, with a program that only says who it is. The test decides
// which member is healthy and which is the primary, so no election is in the way.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, joinHosts, run, SHOP_FILE, serving, up } from '../../support/lab/shop.ts'

const MEMBER = `
use IO::Socket;
$SIG{CHLD} = 'IGNORE'; $SIG{TERM} = sub { exit 0 };
my $server = IO::Socket::INET->new(LocalPort => 80, Listen => 128, ReuseAddr => 1) or die $!;
while (1) {
  my $client = $server->accept or next;
  next if fork;
  my $line = my $first = <$client>;
  $line = <$client> while $line =~ /\\S/;
  my $status = $first =~ m{/primary} && !-e '/data/primary' ? 503 : 200;
  print $client "HTTP/1.0 $status OK\\r\\n\\r\\n$ENV{SERFNODE_MEMBER}";
  exit;
}`

const shop = (revision: string) => ({
  services: {
    web: { ...serving('web'), ports: ['8080:80'], deploy: { mode: 'global' } },
    db: {
      ...serving(revision),
      entrypoint: ['perl', '-e', MEMBER.replaceAll('$', '$$$$')],
      scale: 3,
      ports: ['8081:80'],
      volumes: ['data:/data'],
      healthcheck: { test: ['CMD', 'test', '!', '-e', '/data/sick'], interval: '2s', retries: 1 },
      'x-serfnode': {
        members: true,
        primary: { http: ':80/primary' },
        ingress: { url: 'http://db.test', port: 80 },
      },
    },
  },
  volumes: { data: {} },
})

describe('a service with members', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost

  const refusal = async (...argv: string[]): Promise<string> => {
    const { code, stdout, stderr } = await commandOn(h1, argv, { HOME: '/srv/home/root' })
    assert.equal(code, 1, stdout + stderr)
    return stdout + stderr
  }
  const members = async () => {
    const { replicas, hosts }: PlacementView = JSON.parse(
      await run(h1, 'ps', '--services', '--json'),
    )
    return replicas
      .filter(({ service }) => service === 'db')
      .map((each) => ({ ...each, on: hosts.find(({ id }) => id === each.host)?.name }))
  }
  const hostOf = async (number: number) => lab.host((await members())[number - 1]!.on!)
  const inMember = async (number: number, script: string) =>
    (await hostOf(number)).docker('exec', `shop-db-${number}`, 'sh', '-c', script)
  const untilReady = (count: number) =>
    eventually(async () =>
      assert.equal((await members()).filter(({ ready }) => ready).length, count),
    )
  const curl = (host: LabHost, ...line: string[]) =>
    host.exec(['curl', '-fsS', '--noproxy', '*', '-m', '5', ...line])
  /** By the service's name, its published port and its URL. */
  const answers = (host: LabHost) => [
    fetchShop(host, '/db'),
    curl(host, 'http://127.0.0.1:8081'),
    curl(host, '-H', 'Host: db.test', `http://${host.address}`),
  ]
  const untilPrimary = async (number: number, names = ['h1', 'h2', 'h3']) => {
    for (const name of names)
      await eventually(async () =>
        assert.deepEqual(
          await Promise.all(answers(lab.host(name))),
          Array(3).fill(`shop-db-${number}`),
        ),
      )
  }
  /** `up` waits for a primary. */
  const upWithPrimary = (file: object) =>
    Promise.all([up(h1, file), eventually(() => inMember(1, 'touch /data/primary'))])

  before(async () => {
    lab = await openLab({ hosts: 4, images: [IMAGE] })
    h1 = lab.host('h1')
  })
  after(() => lab?.close())

  test('has one member on one host, and grows when hosts are added', async () => {
    await upWithPrimary(shop('one'))
    assert.equal((await members()).length, 1)
    await joinHosts(h1, [lab.host('h2'), lab.host('h3')])
    await up(h1, shop('one'))
    assert.equal(new Set((await members()).map(({ on }) => on)).size, 3)
    for (const number of [1, 2, 3]) {
      assert.equal(
        await inMember(number, '. /etc/serfnode/member; echo $SERFNODE_MEMBERS $SERFNODE_FOUNDING'),
        'shop-db-1 shop-db-2 shop-db-3 false',
      )
      const volumes = await (await hostOf(number)).docker('volume', 'ls', '-qf', 'name=^shop_data')
      assert.equal(volumes, `shop_data.${number}`)
      assert.equal(await fetchShop(h1, `/shop-db-${number}`), `shop-db-${number}`)
    }
    await eventually(async () =>
      assert.equal(await inMember(1, 'getent ahostsv4 tasks.db | grep -c STREAM'), '3'),
    )
    assert.match(await run(h1, 'what-if'), /^no running service would stop/)
  })

  test('is reached at the later of two primaries, and not at all without one', async () => {
    await untilPrimary(1)
    await inMember(2, 'touch /data/primary')
    await untilPrimary(2)
    for (const number of [1, 2]) await inMember(number, 'rm /data/primary')
    await eventually(async () =>
      assert.match(await run(h1, 'alerts', '--json'), /no replica passes/),
    )
    await eventually(() => Promise.all(answers(h1).map((answer) => assert.rejects(answer))))
    await inMember(2, 'touch /data/primary')
    await untilPrimary(2)
    assert.match(await run(h1, 'ps', '--services'), /shop\/db\.2 .* primary/)
  })

  test('keeps its primary while the node of that host restarts', async () => {
    const host = await hostOf(2)
    let isDone = false
    const restart = (async () => {
      await host.docker('restart', 'serfnode-host')
      await eventually(async () => assert.ok((await members())[1]?.primary))
    })().finally(() => {
      isDone = true
    })
    while (!isDone)
      for (const each of [h1, host]) assert.equal(await fetchShop(each, '/db'), 'shop-db-2')
    await restart
  })

  test('is updated one member at a time, the primary last', async () => {
    await up(h1, shop('two'))
    const order = (await members()).sort((a, b) => a.status!.since.localeCompare(b.status!.since))
    assert.deepEqual(
      order.map(({ number }) => number),
      [1, 3, 2],
    )
  })

  test('refuses every stop that it cannot spare', async () => {
    await inMember(3, 'touch /data/sick')
    await untilReady(2)
    const shortage = /shop\/db needs 2 ready members, and db\.3 is not ready.*--allow-outage/s
    assert.match(await refusal('restart', 'db.2'), shortage)
    assert.match(await refusal('stop', 'db.1'), shortage)
    assert.match(await refusal('host', 'drain', (await hostOf(2)).name), shortage)
    assert.match(await refusal('scale', '-f', SHOP_FILE, 'db=1'), /needs 2 of its 3 members/)
    assert.match(await run(h1, 'what-if'), /no member to spare while db\.3 is not ready/)
    await run(h1, 'restart', 'db.1', '--allow-outage')
    await inMember(3, 'rm /data/sick')
    await untilReady(3)
  })

  test('stops a member for a drain, and holds an update back meanwhile', async () => {
    const host = await hostOf(3)
    assert.match(
      await run(h1, 'host', 'drain', host.name),
      /db\.3 +is stopped while h\d is drained/,
    )
    assert.equal(await host.docker('ps', '-qf', 'name=^/shop-db'), '')
    await up(h1, shop('two'))
    await h1.write(SHOP_FILE, JSON.stringify(shop('three')))
    assert.match(await refusal('up', '-f', SHOP_FILE), /its update waits for db\.3/)
    assert.match(await run(h1, 'ps', '--services'), /pending update .*waits for db\.3 to be ready/)
    assert.equal(await inMember(1, 'echo $TEXT'), 'two')
    await run(h1, 'host', 'undrain', host.name)
    await eventually(async () => assert.equal(await inMember(2, 'echo $TEXT'), 'three'))
    await untilReady(3)
  })

  test('moves one member with its volume', async () => {
    const token = await run(h1, 'token')
    await lab
      .host('h4')
      .exec([
        'sh',
        '-c',
        `docker run -d --name serfnode-host -v /var/run/docker.sock:/var/run/docker.sock -e SERFNODE_HOST=1 -e PEER=${token} ${IMAGE}`,
      ])
    await eventually(async () => assert.match(await run(h1, 'host', 'ls'), /^h4 +up/m))
    await inMember(3, 'echo kept >/data/rows')
    await run(h1, 'move', 'db.3', 'h4')
    await untilReady(3)
    assert.equal((await hostOf(3)).name, 'h4')
    assert.equal(await inMember(3, 'cat /data/rows'), 'kept')
  })

  test('outlives a host, whose member starts empty elsewhere once the host is removed', async () => {
    await lab.kill('h4')
    await eventually(async () =>
      assert.match(await run(h1, 'alerts', '--json'), /has 2 of 3 members ready \(2 needed\)/),
    )
    await untilPrimary(2, ['h1'])
    assert.match(
      await run(h1, 'host', 'rm', 'h4', '--dry-run'),
      /db\.3 starts empty .* fills again/,
    )
    await run(h1, 'host', 'rm', 'h4', '--yes')
    await untilReady(3)
    assert.equal(
      await inMember(3, 'ls /data; tail -1 /etc/serfnode/member'),
      'SERFNODE_FOUNDING=false',
    )
  })

  test('is founded anew only after down -v', async () => {
    const file = shop('three')
    const unready = { ...file.services.db, healthcheck: { test: ['CMD', 'false'] } }
    const readFounding = async (...flags: string[]) => {
      await run(h1, 'down', '-f', SHOP_FILE, ...flags)
      await h1.write(SHOP_FILE, JSON.stringify({ ...file, services: { db: unready } }))
      await refusal('up', '-f', SHOP_FILE, '--wait-timeout', '1')
      return eventually(() => inMember(3, 'tail -1 /etc/serfnode/member'))
    }
    assert.equal(await readFounding(), 'SERFNODE_FOUNDING=false')
    assert.equal(await readFounding('-v', '--yes'), 'SERFNODE_FOUNDING=true')
  })

  test('tells a read-only member of a change at its next start', async () => {
    const file = shop('three')
    await run(h1, 'down', '-f', SHOP_FILE)
    await upWithPrimary({ ...file, services: { db: { ...file.services.db, read_only: true } } })
    await run(h1, 'restart', 'db.2')
    assert.equal(await inMember(2, 'tail -1 /etc/serfnode/member'), 'SERFNODE_FOUNDING=false')
  })
})
