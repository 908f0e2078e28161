// @test tier=slow needs=docker
// Each container stands for a host, and a Docker network for their LAN.
import assert from 'node:assert/strict'
import { after, before, describe, type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { addressAt } from '../../src/lib/ip.ts'
import { HELPER_PROGRAM } from '../../src/network/advertise/host-address/helper.ts'
import { docker, inspect, sweep, TEST_LABEL, TEST_PREFIX } from '../support/docker.ts'
import { untilEqual, untilMatch } from '../support/eventually.ts'

const LAN = `${TEST_PREFIX}floating`
const LABEL = `--label=${TEST_LABEL}=${LAN}`
const SCRIPT = '/usr/lib/serfnode/floating-address'
const SOURCE = fileURLToPath(new URL(`../../image/rootfs${SCRIPT}`, import.meta.url))

/** It ignores loopback, which on a real host does not lead to the host's own proxy. */
const PROXY = `use IO::Socket::INET; $SIG{PIPE} = 'IGNORE';
  my $server = IO::Socket::INET->new(LocalPort => 80, Listen => 9);
  while (my $client = $server->accept) {
    next if $client->sockhost eq '127.0.0.1';
    next if (<$client> =~ /^PROXY/ xor -e '/tmp/proxy-protocol');
    while (<$client>) { last if /^\\r/ }
    print $client 'HTTP/1.0 ', (-e '/tmp/broken' ? 503 : 200), " -\\r\\n\\r\\n";
  }`

let subnet = ''
let addresses = 0
let machines = 0
const nextAddress = (): string => addressAt(subnet, -2 - addresses++)

/** A machine that starts later has a higher MAC address. */
const startMachine = async (t: TestContext, address: string) => {
  const mac = `02:00:00:00:00:${10 + machines++}`
  const id = await docker(
    ...['run', '-d', '--init', LABEL, `--network=${LAN}`],
    ...['--cap-drop=ALL', '--cap-add=NET_ADMIN', '--cap-add=NET_RAW', `-v${SOURCE}:${SCRIPT}:ro`],
    ...['--entrypoint=perl', 'serfnode', '-e', PROXY],
  )
  t.after(() => docker('rm', '-fv', id))
  const sh = (line: string) => docker('exec', id, 'bash', '-c', line)
  await sh(`ip link set eth0 address ${mac}`)
  const log = () => sh('cat /tmp/log')
  return {
    mac,
    sh,
    log,
    run: (standing = 'fit', nodeTimeoutS = 9_999) =>
      sh(`${SCRIPT} tell ${standing}; export NODE_TIMEOUT_S=${nodeTimeoutS}
        ${SCRIPT} run ${address} 80 /health &>/tmp/log & echo $! >/tmp/pid`),
    signal: (name: string) => sh(`kill -${name} $(</tmp/pid)`),
    holds: async () => (await sh(`ip -o address show to ${address}`)) !== '',
    until: (state: string, other = '') =>
      untilMatch(() => sh('cat /dev/shm/status /tmp/log'), RegExp(`^\\S+ ${state} \\S+ ?${other}`)),
  }
}

const startPair = async (t: TestContext) => {
  const address = nextAddress()
  return { address, low: await startMachine(t, address), high: await startMachine(t, address) }
}

const startWithLowHolding = async (t: TestContext) => {
  const pair = await startPair(t)
  await pair.low.run()
  await pair.low.until('holding')
  await pair.high.run()
  await pair.high.until('standby', pair.low.mac)
  return pair
}

describe('the script of the floating address', { concurrency: 3 }, () => {
  before(async () => {
    sweep(LAN)
    await docker('network', 'create', '--internal', LABEL, LAN)
    subnet = (await inspect(LAN)).IPAM.Config[0].Subnet
  })
  after(() => sweep(LAN))

  test('a frozen holder loses the address, and does not take it back when it thaws', async (t) => {
    const { low, high } = await startWithLowHolding(t)
    await low.signal('STOP')
    await high.until('holding')
    assert.equal(await low.holds(), false)
    await low.signal('CONT')
    assert.match(await low.until('standby', high.mac), /its lifetime has run out/)
    assert.doesNotMatch(await high.log(), /has it too/)
  })

  test('of two holders after a split, the lower MAC address stays', async (t) => {
    const { low, high } = await startPair(t)
    const cut =
      'add chain netdev cut in { type filter hook ingress device eth0 priority 0; policy drop; }'
    for (const host of [low, high]) await host.sh(`nft 'add table netdev cut; ${cut}'`)
    for (const host of [low, high]) await host.run()
    for (const host of [low, high]) await host.until('holding')
    for (const host of [high, low]) await host.sh('nft delete table netdev cut')
    assert.match(await high.until('standby', low.mac), /has it too/)
    assert.deepEqual([await low.holds(), await high.holds()], [true, false])
  })

  test('another machine keeps the address, even if it comes later with a higher MAC', async (t) => {
    const { address, low, high } = await startPair(t)
    await low.run()
    await low.until('holding')
    await high.sh(`ip address add ${address}/32 dev eth0`)
    await low.until('standby', high.mac)
    assert.equal(await low.holds(), false)
  })

  test("a host's own address is neither taken nor removed", async (t) => {
    const address = nextAddress()
    const host = await startMachine(t, address)
    await host.sh(`ip address add ${address}/32 dev eth0`)
    await host.run()
    await host.until('reserved')
    await host.signal('TERM')
    await untilEqual(() => host.sh('kill -0 $(</tmp/pid) || echo ended'), 'ended')
    assert.match(await host.sh(`ip address show to ${address}`), /valid_lft forever/)
  })

  test('a deleted address returns, is hidden from the node, and goes at a stop', async (t) => {
    const address = nextAddress()
    const host = await startMachine(t, address)
    const device = 'enx001122334455'
    await host.sh(`ip link set eth0 down; ip link set eth0 name ${device} up`)
    await host.run()
    await host.until('holding')
    await host.sh(`ip address del ${address}/32 dev ${device}`)
    await untilEqual(host.holds, true)
    const seen = await host.sh(`${HELPER_PROGRAM.join(' ')} describe '{"towards":["${address}"]}'`)
    assert.match(seen, RegExp(device))
    assert.doesNotMatch(seen, RegExp(address))
    await host.signal('TERM')
    await untilMatch(host.log, /the service stops/)
    assert.equal(await host.holds(), false)
  })

  test('only a host whose proxy answers holds it, with or without the PROXY protocol', async (t) => {
    const { low, high } = await startWithLowHolding(t)
    await high.sh('touch /tmp/proxy-protocol')
    await low.sh('touch /tmp/broken')
    await high.until('holding')
    await high.signal('TERM')
    await low.until('no-proxy')
    assert.equal(await low.holds(), false)
  })

  test('an unfit host lets go, and takes the address only if no other does', async (t) => {
    const { low, high } = await startWithLowHolding(t)
    await low.sh(`${SCRIPT} tell unfit`)
    await low.until('standby', high.mac)
    await high.signal('TERM')
    await low.until('holding')
  })

  test('a host whose node is silent lets go once, unless it is the only host', async (t) => {
    const host = await startMachine(t, nextAddress())
    await host.run('alone', 2)
    await host.until('holding')
    await host.sh(`${SCRIPT} tell fit`)
    await untilMatch(host.log, /held on.*or its node.*held on/s)
  })

  test('a host on another LAN says so', async (t) => {
    const host = await startMachine(t, '192.0.2.50')
    await host.run()
    await host.until('no-lan')
    assert.equal(await host.sh(`${SCRIPT} tell fit`), '192.0.2.50 no-lan -')
  })
})
