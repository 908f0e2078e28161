// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, joinHosts, run, SHOP_FILE, serving, up } from '../../support/lab/shop.ts'

/** The DNS server of a VPN. It answers every query with 192.0.2.7. */
const RESOLVER = `use IO::Socket;
  $s = IO::Socket::INET->new(LocalAddr => '127.0.0.1:53', Proto => 'udp') or die;
  while ($s->recv($q, 512)) {
    $question = substr($q, 12, index($q, "\\0", 12) - 7);
    $isA = substr($question, -4, 2) eq "\\0\\1";
    $s->send(substr($q, 0, 2) . pack('n5', 0x8180, 1, $isA + 0, 0, 0) . $question
      . ($isA ? pack('n3NnC4', 0xc00c, 1, 1, 0, 4, 192, 0, 2, 7) : ''));
  }`

/** Prints the code with which a DNS server answers a query for tracker.example. */
const ASK_SERVER = `$s = IO::Socket::INET->new(PeerAddr => "$ARGV[0]:53", Proto => 'udp'); alarm 20;
  $s->send(pack('n6 (C/a)3 n2', 1, 0x100, 1, 0, 0, 0, 'tracker', 'example', '', 1, 1));
  $s->recv($answer, 512); print unpack('x3 C', $answer) & 15`
const REFUSED = '5'

const CONNECT = `print IO::Socket::INET->new(PeerAddr => $ARGV[0], Timeout => 2) ? 'open' : 'closed'`

const common = {
  image: IMAGE,
  tmpfs: ['/serfnode'],
  stop_signal: 'SIGKILL',
  healthcheck: { disable: true },
}
const vpn = {
  ...common,
  entrypoint: ['perl', '-e', RESOLVER.replaceAll('$', '$$$$')],
  cap_add: ['NET_ADMIN'],
  dns: ['127.0.0.1'],
  ipc: 'shareable',
  ports: ['8080:80'],
}
/** It fails in a network namespace with another TTL, as it would behind a broken VPN. */
const NEEDS_TTL = ['sh', '-c', 'grep -qx 64 /proc/sys/net/ipv4/ip_default_ttl && exec "$$@"', '-']
const app = (text: string) => ({
  ...common,
  entrypoint: [...NEEDS_TTL, ...serving(text).entrypoint],
  environment: { TEXT: text },
  network_mode: 'service:vpn',
})
const probe = {
  ...common,
  entrypoint: ['sleep', '1d'],
  restart: 'no',
  network_mode: 'service:app',
  pid: 'service:vpn',
  ipc: 'service:vpn',
}
const db = { ...serving('db'), ...common }
const shop = (changes: object = {}) => ({
  services: { vpn, app: app('one'), probe, db, ...changes },
})

const GROUP = ['vpn', 'app', 'probe']

describe('services that share namespaces', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const inside = (service: string, command: string[], host = h1): Promise<string> =>
    host.docker('exec', `shop-${service}-1`, ...command)
  const namespaces = (kind: string, host = h1): Promise<string[]> =>
    Promise.all(GROUP.map((name) => inside(name, ['readlink', `/proc/self/ns/${kind}`], host)))
  const untilJoined = (host = h1): Promise<void> =>
    eventually(async () => {
      assert.equal(new Set(await namespaces('net', host)).size, 1)
      for (const kind of ['pid', 'ipc']) {
        const [ofVpn, ofApp, ofProbe] = await namespaces(kind, host)
        assert.equal(ofProbe, ofVpn, kind)
        assert.notEqual(ofApp, ofVpn, kind)
      }
    })
  const inspect = (format: string): Promise<string> =>
    h1.docker('inspect', '-f', format, ...GROUP.map((name) => `shop-${name}-1`))

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, shop())
    await joinHosts(h1, [h2])
  })
  after(() => lab?.close())

  test('a port of the owner reaches the joiner, which reaches other services by name', async () => {
    await untilJoined()
    assert.match(await fetchShop(h1), /^one /)
    assert.match(await fetchShop(h1, '/db'), /^db /)
    await untilMatch(() => fetchShop(h2), /^one /)
  })

  test("the joiner's other queries go to the owner's DNS server, and the router refuses them", async () => {
    assert.match(await inside('app', ['getent', 'hosts', 'tracker.example']), /^192\.0\.2\.7 /)
    const router = await h1.docker('inspect', '-f', '{{index .HostConfig.Dns 0}}', 'shop-vpn-1')
    assert.equal(await inside('app', ['perl', '-MIO::Socket', '-e', ASK_SERVER, router]), REFUSED)
  })

  test('the router is no way out of the namespace', async () => {
    const router = await h1.docker('inspect', '-f', '{{index .HostConfig.Dns 0}}', 'shop-vpn-1')
    const connect = () =>
      inside('app', ['perl', '-MIO::Socket', '-e', CONNECT, `${h2.address}:8080`])
    assert.equal(await connect(), 'open')
    await inside('vpn', ['ip', 'route', 'replace', 'default', 'via', router])
    assert.equal(await connect(), 'closed')
  })

  test('after a crash of the owner the same containers run in its new namespaces', async () => {
    const [ids, starts] = [await inspect('{{.Id}}'), await inspect('{{.State.StartedAt}}')]
    await h1.docker('kill', 'shop-vpn-1')
    await eventually(async () => {
      for (const start of (await inspect('{{.State.StartedAt}}')).split('\n'))
        assert.ok(!starts.includes(start))
    })
    await untilJoined()
    assert.equal(await inspect('{{.Id}}'), ids)
    await untilMatch(() => fetchShop(h1), /^one /)
  })

  test('the joiners do not run while the owner is stopped', async () => {
    await run(h1, 'compose', '-f', SHOP_FILE, 'stop', 'vpn')
    await untilEqual(() => inspect('{{.State.Running}}'), 'false\nfalse\nfalse')
    const alone = ['compose', '-f', SHOP_FILE, 'run', '--rm', '--no-deps', 'probe']
    assert.match(
      (await commandOn(h1, alone)).stderr,
      /joins a namespace of app, which does not run/,
    )
    await run(h1, 'up', '-f', SHOP_FILE)
    assert.equal(await inspect('{{.State.Running}}'), 'true\ntrue\ntrue')
  })

  test('an update of the owner replaces the joiners, which stop before it', async () => {
    const old = (await inspect('{{.Id}}')).split('\n')
    const since = String(Date.now() / 1000)
    await up(h1, shop({ vpn: { ...vpn, environment: { SERVER: 'other' } } }))
    assert.equal(await inspect('{{.State.Running}}'), 'true\ntrue\ntrue')
    await untilJoined()
    const range = ['--since', since, '--until', String(Date.now() / 1000)]
    const events = await h1.docker(
      'events',
      ...range,
      '-f',
      'event=die',
      '--format',
      '{{.Actor.ID}}',
    )
    const exits = events.split('\n').filter((id) => old.includes(id))
    assert.deepEqual(exits, old.toReversed())
  })

  test('an update of the owner that breaks an unchanged joiner is rolled back', async () => {
    const broken = { ...vpn, sysctls: { 'net.ipv4.ip_default_ttl': '63' } }
    await h1.write(SHOP_FILE, JSON.stringify(shop({ vpn: broken })))
    const { code, stderr } = await commandOn(h1, ['up', '-f', SHOP_FILE])
    assert.equal(code, 1, stderr)
    assert.match(stderr, /vpn was not updated .*: app, which shares namespaces with it, failed/)
    await untilMatch(() => fetchShop(h1), /^one /)
    await untilJoined()
  })

  test('they leave a drained host together, and a one-off container follows them', async () => {
    await up(h1, shop({ vpn: { ...vpn, environment: { SERVER: 'other' } } }))
    await run(h1, 'host', 'drain', 'h1')
    await untilJoined(h2)
    await untilMatch(() => fetchShop(h1), /^one /)
    const readlink = ['--entrypoint', 'readlink', 'app', '/proc/self/ns/net']
    const oneOff = await run(
      h1,
      'compose',
      '-f',
      SHOP_FILE,
      'run',
      '--rm',
      '--no-deps',
      ...readlink,
    )
    assert.equal(oneOff, (await namespaces('net', h2))[0])
  })
})
