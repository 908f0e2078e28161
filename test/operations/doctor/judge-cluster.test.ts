import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatFindings } from '../../../src/operations/doctor/format-findings.ts'
import { judgeCluster } from '../../../src/operations/doctor/judge-cluster.ts'
import { ALL_PORTS, healthyCluster, NODE_ADDRESS } from './observations.ts'

/** Exactly these findings are not ok. */
const assertFindings = (actual: Record<string, string>, expected: Record<string, RegExp>): void => {
  assert.deepEqual(Object.keys(actual).sort(), Object.keys(expected).sort())
  for (const [key, pattern] of Object.entries(expected)) assert.match(actual[key] ?? '', pattern)
}

describe('the judgement of hosts', () => {
  test('has a finding for each check of each host and each direction, all ok if healthy', () => {
    const { all, judge } = healthyCluster(3)
    assert.equal(judgeCluster(all).length, 3 * 11 + 6 * 3)
    assert.deepEqual(judge(), {})
  })

  test('passes no check of a host that could not be asked', () => {
    const { all, kill } = healthyCluster(2)
    kill('h2')
    const own = judgeCluster(all).filter(({ host }) => host.id === 'h2')
    assert.deepEqual(
      own
        .filter(({ status }) => status !== 'unchecked')
        .map(({ check, status }) => [check, status]),
      [['node', 'failed']],
    )
  })

  test('only warns of a drained host that is off', () => {
    const { host, kill, judge } = healthyCluster(2)
    kill('h2')
    host('h2').host = { ...host('h2').host, drained: true }
    assert.match(judge()['h2 node'] ?? '', /^warning/)
    assert.doesNotMatch(Object.values(judge()).join('\n'), /^failed/m)
  })

  test('warns of load, a low disk and an older version, and fails a full disk', () => {
    const { host, judge } = healthyCluster(2)
    host('h1').node.value!.overload = 'CPU pressure 93 %'
    host('h1').node.value!.disk.warnings = ['the disk is nearly full; see why']
    host('h2').node.value!.disk.isFull = true
    host('h1').engine.value!.version = '1.10.0'
    assertFindings(judge(), {
      'h1 load': /^warning: it is overloaded: CPU pressure 93 %/,
      'h1 disk': /^warning: the disk is nearly full; 50\.0 GB/,
      'h2 disk': /^failed/,
      'h2 version': /^warning: .*1\.5\.0.*1\.10\.0.*serfnode upgrade h2$/,
    })
  })

  test('warns of packages that are over 30 days old, with the upgrade that renews them', () => {
    const { host, judge } = healthyCluster(3)
    const days = (count: number): number => count * 24 * 3_600_000
    host('h1').engine.value!.packageAgeMs = { node: days(30), router: days(30) }
    host('h2').engine.value!.packageAgeMs = { node: days(31) }
    host('h3').engine.value!.packageAgeMs = { node: days(1), router: days(90) }
    assertFindings(judge(), {
      'h2 packages': /^warning: .* 31 days old in its node and HTTPS proxy; .*serfnode upgrade h2$/,
      'h3 packages': /^warning: .* are 90 days old in its router; .*upgrade --routers h3$/,
    })
  })

  test('warns of a server that wants a reboot, and passes none that cannot tell', () => {
    const { host, judge } = healthyCluster(2)
    host('h1').hostNetwork.value!.wantsReboot = true
    host('h2').hostNetwork.value!.wantsReboot = undefined
    assertFindings(judge(), {
      'h1 reboot': /^warning: .*serfnode host reboot h1$/,
      'h2 reboot': /^unchecked/,
    })
  })

  test('fails a node that cannot run the checks, with the load and disk of its record', () => {
    const { host, judge } = healthyCluster(1)
    host('h1').node = { problem: 'no answer within 30 s' }
    assert.match(judge()['h1 node'] ?? '', /^failed: .*within 30 s; .*serfnode status$/)
    const record = { overload: 'CPU pressure 93 %', disk_warnings: ['the disk is nearly full'] }
    Object.assign(host('h1').host, record)
    assertFindings(judge(), {
      'h1 node': /^failed: .*; see what is busy on h1/,
      'h1 load': /^warning: it is overloaded/,
      'h1 disk': /^warning: the disk is nearly full/,
      'h1 clock': /^unchecked/,
    })
  })

  test('names an overload before it advises the restart of a silent router', () => {
    const { host, judge } = healthyCluster(2)
    host('h1').serviceLookup = { value: { service: 'web', reply: 'silent' } }
    assert.match(judge()['h1 service-names'] ?? '', /web; on h1, run: docker restart/)
    host('h1').node.value!.overload = 'CPU pressure 93 %'
    assert.match(judge()['h1 service-names'] ?? '', /; h1 is overloaded.*if it stays, .*restart/)
  })

  test('blames the clock that differs from most, or of two from that of the command', () => {
    const three = healthyCluster(3)
    for (const id of ['h1', 'h2'])
      three.host(id).engine.value!.clockAheadMs = { min: 60_000, max: 60_020 }
    assertFindings(three.judge(), { 'h3 clock': /^warning: it is 60 s behind/ })
    const two = healthyCluster(2)
    two.host('h2').engine.value!.clockAheadMs = { min: 60_000, max: 60_020 }
    assertFindings(two.judge(), { 'h2 clock': /^warning: it is 60 s ahead/ })
  })

  test('does not take a slow answer for a wrong clock, nor pass a lone one', () => {
    const { host, judge } = healthyCluster(2)
    host('h2').engine.value!.clockAheadMs = { min: 0, max: 15_000 }
    assert.deepEqual(judge(), {})
    assertFindings(healthyCluster(1).judge(), { 'h1 clock': /^unchecked/ })
  })

  test('fails icc only if the relay is really cut off, and then names it for the ports', () => {
    const { host, close, judge } = healthyCluster(2)
    host('h1').engine.value!.isolatesContainers = true
    assert.deepEqual(judge(), {})
    host('h1').node.value!.isRelayOpen = undefined
    assertFindings(judge(), { 'h1 engine': /^warning: icc/ })
    host('h1').node.value!.isRelayOpen = false
    close('h2', 'h1', ['7946/tcp', '7947/tcp'])
    const fix = /^failed.*; on h1, remove "icc": false/
    assertFindings(judge(), { 'h1 engine': fix, 'h2>h1 ports': fix })
  })

  test('blames missing NAT rules for all that follows from them, unless containers are routed', () => {
    const { host, kill, judge } = healthyCluster(2)
    host('h1').hostNetwork.value!.nat = 'none'
    assert.deepEqual(judge(), {})
    kill('h2')
    for (const key of ['h1 nat', 'h2 node', 'h1>h2 ports', 'h1>h2 tunnel'])
      assert.match(judge()[key] ?? '', /^failed.*; on h1, run: systemctl restart docker/)
  })

  test("only warns of NAT rules that are not Docker's, which may serve as well", () => {
    const { host, judge } = healthyCluster(1)
    host('h1').hostNetwork.value!.nat = 'other'
    assert.match(judge()['h1 nat'] ?? '', /^warning: .*none of Docker's; if containers reach/)
    assert.match(judge()['h1 nat'] ?? '', /restart docker; that stops its containers/)
  })

  test('blames the own address for all that follows while no interface has it', () => {
    const { host, kill, judge } = healthyCluster(2)
    host('h1').hostNetwork.value!.addresses = []
    kill('h2')
    for (const key of ['h1 node', 'h2 node', 'h1>h2 ports', 'h1>h2 tunnel'])
      assert.match(judge()[key] ?? '', /^failed.*; on h1, bring up the interface of 192\.0\.2\.1/)
  })

  test('takes any reply of a name server for an answer, and only warns without one', () => {
    const { host, judge } = healthyCluster(2)
    const { resolvers } = host('h1').hostNetwork.value!
    resolvers[0]!.reply = 'error'
    host('h1').outsideLookup = { value: 'error' }
    assert.deepEqual(judge(), {})
    resolvers[0]!.reply = 'no-address'
    assertFindings(judge(), { 'h1 outside-names': /^warning: .*containers get no answer/ })
    resolvers.unshift({ address: '192.0.2.54', reply: 'silent' })
    assertFindings(judge(), { 'h1 outside-names': /^warning: its first name server, 192.0.2.54/ })
    resolvers.pop()
    assertFindings(judge(), { 'h1 outside-names': /^warning: no name server of the host answers/ })
  })

  test('fails a service name without an address', () => {
    const { host, judge } = healthyCluster(2)
    host('h1').serviceLookup = { value: { service: 'web', reply: 'no-address' } }
    assertFindings(judge(), { 'h1 service-names': /^failed: .*no address for web/ })
  })
})

describe('the judgement of the ways between hosts', () => {
  test('names the closed port and its direction, and no address while others answer', () => {
    const { close, judge } = healthyCluster(2)
    close('h2', 'h1', ['7947/tcp'])
    assertFindings(judge(), {
      'h2>h1 ports': /^failed.*; allow 7947\/tcp from h2 to h1 .*provider.*DOCKER-USER[^;]*$/,
    })
  })

  test('names an overload before a firewall if only UDP probes go unanswered', () => {
    const { host, close, judge } = healthyCluster(2)
    host('h1').node.value!.overload = 'CPU pressure 93 %'
    close('h2', 'h1', ['7840/udp'])
    assert.match(judge()['h2>h1 ports'] ?? '', /; h1 is overloaded, which can cause this/)
    close('h2', 'h1', ['7840/udp', '7947/tcp'])
    assert.doesNotMatch(judge()['h2>h1 ports'] ?? '', /overloaded/)
  })

  test('suggests another address if no port answers, and a start if the machine refuses', () => {
    const { close, kill, judge } = healthyCluster(2)
    kill('h2')
    assert.match(judge()['h1>h2 ports'] ?? '', /switch h2 on.*serfnode host address h2 ADDRESS$/)
    close('h1', 'h2', ['7946/tcp'], 'refused')
    assert.match(judge()['h1>h2 ports'] ?? '', /docker start serfnode-host$/)
  })

  test('blames the own DOCKER-USER if the host gets through and its containers do not', () => {
    const { host, close, judge } = healthyCluster(2)
    close('h1', 'h2', ALL_PORTS)
    host('h1').hostNetwork.value!.reached = ['h2']
    assertFindings(judge(), { 'h1>h2 ports': /h1 itself gets through.*on h1, .*DOCKER-USER$/ })
  })

  test('only warns of the TCP fallback, with the same fix on both hosts', () => {
    const { close, peer, judge } = healthyCluster(2)
    close('h1', 'h2', ['7840/udp'])
    peer('h1', 'h2').endpoint = peer('h2', 'h1').endpoint = `${NODE_ADDRESS}:40000`
    const fix = /^warning.*; allow 7840\/udp from h1 to h2/
    assertFindings(judge(), { 'h1>h2 ports': fix, 'h1>h2 tunnel': fix, 'h2>h1 tunnel': fix })
  })

  test('does not advise opening a port that is open', () => {
    const { silence, judge } = healthyCluster(2)
    silence('h1', 'h2')
    assertFindings(judge(), {
      'h1>h2 tunnel': /^failed: nothing comes back through it; its UDP port answers/,
      'h1>h2 packet-size': /^unchecked/,
    })
  })

  test('fails a tunnel that loses full TCP segments, and warns if only fragments are lost', () => {
    const { path, peer, judge } = healthyCluster(2)
    peer('h1', 'h2').largestPing = 1440
    assertFindings(judge(), { 'h1>h2 packet-size': /^warning: TCP works.*; let IP fragments/ })
    peer('h1', 'h2').largestPing = 64
    path('h2', 'h1').pathMtu = 1280
    assertFindings(judge(), { 'h1>h2 packet-size': /^failed: .*TCP hangs.* mtu 1280/ })
  })

  test('does not pass large packets after a mere handshake', () => {
    const { peer, judge } = healthyCluster(2)
    peer('h1', 'h2').largestPing = undefined
    assertFindings(judge(), { 'h1>h2 packet-size': /^unchecked: no Compose network/ })
  })
})

test('the report prints one fix for all findings with that cause, and escapes names', () => {
  const { all, host, kill } = healthyCluster(2)
  kill('h2')
  host('h2').host = { ...host('h2').host, name: 'h2\x1b[2J' }
  const text = formatFindings(judgeCluster(all), (_, plain) => plain).join('\n')
  assert.match(
    text,
    /^(failed: .*\n){3} {2}fix: .*\n\n10 ok, 15 not checked, 0 warnings, 3 failed$/m,
  )
  assert.equal(text.includes('\x1b'), false)
})
