// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import type { Finding } from '../../../src/operations/doctor/finding.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  run,
  runForMessages,
  SHOP_FILE,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }

/** What `systemctl restart docker` does. */
const RESTART_DOCKER = `
pid=$(cat /run/docker.pid)
cp /proc/$pid/cmdline /run/dockerd.args
log=$(readlink /proc/$pid/fd/1)
kill $pid
while [ -e /run/docker.pid ]; do sleep 0.1; done
setsid xargs -0 -a /run/dockerd.args env </dev/null >>"$log" 2>&1 &
until docker version >/dev/null 2>&1; do sleep 0.1; done`

const shell = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])

const nft = (host: LabHost, command: string) => {
  const flags = ['--rm', '--network', 'host', '--cap-add', 'NET_ADMIN', '--entrypoint', 'nft']
  return host.docker('run', ...flags, IMAGE, command)
}

/** Drops what the rule matches in DOCKER-USER, and returns how to let it through again. */
const block = async (host: LabHost, ...rules: string[]) => {
  const change = (action: string) =>
    shell(host, rules.map((rule) => `iptables -w ${action} DOCKER-USER ${rule} -j DROP`).join('\n'))
  await change('-I')
  return () => change('-D')
}

const keyOf = ({ host, peer, check }: Finding): string =>
  `${host.name}${peer ? `>${peer.name}` : ''} ${check}`

describe('serfnode doctor', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  /** Waits until the findings include these, as `STATUS: DETAIL; FIX`, and the exit code is this. */
  const untilFindings = (code: number, expected: Record<string, RegExp>, ...flags: string[]) =>
    eventually(async () => {
      const result = await commandOn(h1, [...flags, 'doctor', '--json'], ENV)
      assert.notEqual(result.stdout, '', result.stderr)
      const findings: Finding[] = JSON.parse(result.stdout).findings
      const lines = new Map(findings.map((f) => [keyOf(f), `${f.status}: ${f.detail}; ${f.fix}`]))
      const all = [...lines].join('\n')
      for (const [key, pattern] of Object.entries(expected))
        assert.match(lines.get(key) ?? '', pattern, `${key} is not ${pattern}:\n${all}`)
      assert.equal(result.code, code, all)
    })

  const untilHealthy = (...flags: string[]) => {
    const keys = ['h1>h2', 'h2>h1'].flatMap((way) =>
      ['ports', 'tunnel', 'packet-size'].map((check) => `${way} ${check}`),
    )
    return untilFindings(0, Object.fromEntries(keys.map((key) => [key, /^ok/])), ...flags)
  }

  const helpers = (host: LabHost) => host.docker('ps', '-aq', '-f', 'name=serfnode-doctor')

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab))
    const { expose: _, ...web } = serving('one')
    await up(h1, { services: { web: { ...web, network_mode: 'none' } } })
  })
  after(() => lab?.close())

  test('passes a single host with a warning, and says what it could not check', async () => {
    const { code, stdout, stderr } = await commandOn(h1, ['doctor'], ENV)
    assert.match(stdout, /^ok: h1: node, version, packages, reboot, engine, nat, disk(, load)?$/m)
    assert.match(stdout, /^not checked: h1: service-names: no replica/m)
    assert.match(stdout, /^warning: h1: outside-names: no name server .*\n {2}fix: /m)
    assert.match(stderr, /^checking h1$/m)
    assert.equal(code, 0)
  })

  test('fails a host add whose tunnel is blocked, which succeeds after the fix', async () => {
    const unblock = await block(h2, '-p udp --dport 7840', '-p tcp --dport 7840')
    const { code, stderr } = await commandOn(h1, ['host', 'add', h2.address], ENV)
    await unblock()
    assert.match(stderr, /^failed: h2 -> h1: tunnel: nothing comes back/m)
    assert.match(stderr, /fix: allow 7840\/tcp, 7840\/udp from h2 to h1 .* DOCKER-USER/)
    assert.match(stderr, /its node keeps running.* repeat this command/)
    assert.equal(code, 1)
    const messages = await runForMessages(h1, 'host', 'add', h2.address)
    assert.match(messages, /^warning: h2: outside-names: .*^h2 has joined/ms)
  })

  test('tries the tunnel although no network spans the hosts, and leaves its peers as they were', async () => {
    const peers = () =>
      h1.docker('exec', 'serfnode-router', 'wg', 'show', 'wg0', 'persistent-keepalive')
    const before = await peers()
    await untilFindings(0, { 'h1>h2 tunnel': /^ok/, 'h2>h1 tunnel': /^ok/ })
    assert.equal(await peers(), before)
  })

  test('passes a healthy cluster, also over ssh', async () => {
    await up(h1, { services: { web: { ...serving('one'), deploy: { mode: 'global' } } } })
    await untilSettled(h1, 2)
    await untilHealthy('-H', `ssh://root@${h2.address}`)
    await untilFindings(0, { 'h2 service-names': /^ok/, 'h2 clock': /^ok/, 'h2 version': /^ok/ })
  })

  test('leaves no container after Ctrl-C', async () => {
    const unblock = await block(h2, '-i eth0 -p tcp --dport 7946')
    const command = await spawnCommand(h1, ['doctor'], ENV)
    await shell(h1, `until docker ps -aq -f name=serfnode-doctor | grep -q .; do :; done`)
    const exit = once(command, 'exit')
    await signalCommand(command, 'SIGINT')
    await exit.finally(unblock)
    assert.equal(command.exitCode, 130)
    for (const host of [h1, h2]) await untilEqual(() => helpers(host), '')
  })

  test('warns of the TCP fallback', async () => {
    const unblock = await block(h2, '-i eth0 -p udp --dport 7840')
    await untilFindings(0, {
      'h1>h2 tunnel': /^warning: it uses the TCP fallback.*allow 7840\/udp from h1 to h2/,
      'h1>h2 packet-size': /^ok/,
    })
    await unblock()
    await untilHealthy()
  })

  test('names the direction in which only the peer channel is blocked', async () => {
    const unblock = await block(h2, '-i eth0 -p tcp --dport 7947')
    await untilFindings(1, {
      'h1>h2 ports': /^failed: \S+ does not answer at 7947\/tcp \(peer channel\); allow 7947\/tcp/,
      'h1>h2 tunnel': /^ok/,
      'h2 disk': /^unchecked/,
    })
    await unblock()
  })

  test('finds a path that drops large packets', async () => {
    // Before reassembly, as a link does. Merged TCP segments are not what the wire carries.
    const table = `table ip path { chain in { type filter hook prerouting priority -500; iifname "eth0" ip protocol udp ip length > 1400 drop; }; }`
    for (const host of [h1, h2]) await nft(host, table)
    await untilFindings(0, { 'h1>h2 packet-size': /^warning: TCP works.* mtu 1400/ })
    for (const host of [h1, h2]) await shell(host, 'ip link set eth0 mtu 1400')
    await untilHealthy()
  })

  test('finds a router that answers no names', async () => {
    const freeze = 'kill -STOP $(grep -lx unbound /proc/[0-9]*/comm | cut -d/ -f3)'
    await h2.docker('exec', '-u', 'unbound', 'serfnode-router', 'sh', '-c', freeze)
    await untilFindings(1, { 'h2 service-names': /^failed.*docker restart serfnode-router/ })
    await h2.docker('restart', 'serfnode-router')
    await untilFindings(0, { 'h2 service-names': /^ok/ })
  })

  test('blames the own host after its ruleset was flushed', async () => {
    await nft(h1, 'flush ruleset')
    const fix = /on h1, run: systemctl restart docker/
    await untilFindings(1, { 'h1 nat': /^failed/, 'h1>h2 ports': fix })
    await shell(h1, RESTART_DOCKER)
    await untilHealthy()
  })

  test('passes outside names once a replica has started with a name server that answers', async () => {
    const dnsmasq = ['-k', '--no-resolv', '--address=/#/', '-z', '-a', h1.address]
    const flags = ['-d', '--restart', 'always', '--network', 'host', '--entrypoint', 'dnsmasq']
    await h1.docker('run', ...flags, '--label', 'io.serfnode.helper=test', IMAGE, ...dnsmasq)
    await shell(h1, `echo nameserver ${h1.address} >/etc/resolv.conf`)
    await untilFindings(0, { 'h1 outside-names': /^warning: .*restart a replica there first/ })
    await run(h1, 'restart', '-f', SHOP_FILE, 'web')
    await untilFindings(0, { 'h1 outside-names': /^ok/ })
  })

  test('finds icc: false, and passes the host once that is removed', async () => {
    const configure = (settings: object) =>
      shell(h1, `echo '${JSON.stringify(settings)}' >/etc/docker/daemon.json; ${RESTART_DOCKER}`)
    await configure({ icc: false })
    await untilFindings(1, { 'h1 engine': /^failed: icc is off.*remove "icc": false/ })
    await configure({})
    await untilFindings(0, { 'h1 engine': /^ok/, 'h1 outside-names': /^ok/, 'h2>h1 ports': /^ok/ })
  })

  test('reports a dead host as failed, and its own checks as not made', async () => {
    await lab.kill('h2')
    await untilFindings(1, {
      'h2 node': /^failed: h2 is unreachable; switch h2 on/,
      'h2 load': /^unchecked/,
    })
  })
})
