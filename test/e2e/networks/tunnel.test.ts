// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ROUTER_NAME } from '../../../src/network/router/router-container.ts'
import { PORT_FORWARDER_NAME } from '../../../src/network/tunnel/port-forwarder.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, up } from '../../support/lab/shop.ts'

const MARKER = 'plain-text'

/** Answers TCP and UDP with the sender's address and the number of bytes. */
const SERVER = `
require('net').createServer({ allowHalfOpen: true }, (socket) => {
  socket.on('error', () => {}).on('end', () => socket.end(socket.remoteAddress + ' ' + socket.bytesRead)).resume()
}).listen(7, '0.0.0.0')
const udp = require('dgram').createSocket('udp4')
udp.on('message', (data, from) => udp.send(from.address + ' ' + data.length, from.port, from.address)).bind(7)`

/** Prints the answer to one transfer, or to one datagram. */
const CLIENT = `
use IO::Socket;
my ($protocol, $host, $bytes, $seconds) = @ARGV;
alarm $seconds;
my $socket = IO::Socket::INET->new(PeerAddr => $host, PeerPort => 7, Proto => $protocol) or die $@;
syswrite($socket, substr('${MARKER}' x $bytes, 0, $bytes));
$socket->shutdown(1) if $protocol eq 'tcp';
sysread($socket, my $answer, 100);
print $answer`

/** Its data gives the service an address of its own. */
const serviceOn = (host: string) => ({
  image: IMAGE,
  entrypoint: ['node', '-e', SERVER],
  stop_signal: 'SIGKILL',
  volumes: ['/serfnode', `${host}:/data`],
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})

const project = (...hosts: string[]) => ({
  services: Object.fromEntries(hosts.map((host) => [`on-${host}`, serviceOn(host)])),
  volumes: Object.fromEntries(hosts.map((host) => [host, {}])),
})

const HOLD_PORT = `require('dgram').createSocket('udp4').bind(7840, () => require('fs').writeFileSync('/run/holder', '' + process.pid))`
const BLOCK_UDP = 'PREROUTING -i eth0 -p udp --dport 7840 -j DROP'
const MEGABYTE = 1_000_000

const shell = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])
const status = (host: LabHost) => run(host, 'status')
const inRouter = (host: LabHost, script: string) =>
  host.docker('exec', ROUTER_NAME, 'sh', '-ec', script)
const startOf = (host: LabHost, name: string) =>
  host.docker('inspect', '-f', '{{.Id}} {{.State.StartedAt}}', name)

describe('the tunnel between two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const addresses = new Map<LabHost, string>()

  /** Sends from the service on `from` to the other one, and checks what that has seen. */
  const send = async (from: LabHost, protocol: 'tcp' | 'udp', bytes: number, seconds = 90) => {
    const args = [protocol, from === h1 ? 'on-h2' : 'on-h1', `${bytes}`, `${seconds}`]
    const answer = await from.docker(
      'exec',
      `shop-on-${from.name}-1`,
      'perl',
      '-e',
      CLIENT,
      ...args,
    )
    assert.equal(answer, `${addresses.get(from)} ${bytes}`)
  }
  const untilConnected = () =>
    Promise.all([h1, h2].map((host) => eventually(() => send(host, 'udp', 1, 1))))

  /** Sends a megabyte from h1, and tells how it arrived at h2's interface. */
  const transfer = async () => {
    await shell(h2, 'iptables -w -t raw -Z WIRE')
    await send(h1, 'tcp', MEGABYTE)
    const counters = await shell(h2, `iptables -w -t raw -nvxL WIRE | awk 'NR > 2 { print $2 }'`)
    const [udp = 0, tcp = 0, readable] = counters.split('\n').map(Number)
    return { via: udp > MEGABYTE ? 'udp' : tcp > MEGABYTE ? 'tcp' : 'neither', readable }
  }
  const over = (via: string) => ({ via, readable: 0 })
  const untilOverUdp = async (): Promise<void> => {
    await eventually(async () =>
      assert.doesNotMatch(`${await status(h1)}${await status(h2)}`, /7840\/udp/),
    )
    await untilEqual(transfer, over('udp'))
  }

  before(async () => {
    lab = await openLab({ hosts: 2 })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    await shell(
      h2,
      `rule='iptables -w -t raw'; $rule -N WIRE; $rule -A PREROUTING -i eth0 -j WIRE
      $rule -A WIRE -p udp -m multiport --ports 7840; $rule -A WIRE -p tcp -m multiport --ports 7840
      $rule -A WIRE -m string --algo bm --string ${MARKER}`,
    )
  })
  after(() => lab?.close())

  test('a host without peers has no tunnel, and gains it without a new router', async () => {
    await up(h1, project('h1'))
    assert.doesNotMatch(await h1.docker('ps', '-a'), new RegExp(PORT_FORWARDER_NAME))
    assert.doesNotMatch(
      await inRouter(h1, 'ip link; cat /proc/[0-9]*/comm || true'),
      /wg0|wireguard/,
    )
    const router = await startOf(h1, ROUTER_NAME)

    await h2.exec(['sh', '-c', 'setsid node -e "$0" >/dev/null 2>&1 &', HOLD_PORT])
    await eventually(() => shell(h2, 'test -s /run/holder'))
    await joinHosts(h1, [h2])
    await up(h1, project('h1', 'h2'))
    for (const host of [h1, h2]) {
      const format = '{{.NetworkSettings.Networks.shop_default.IPAddress}}'
      addresses.set(host, await host.docker('inspect', '-f', format, `shop-on-${host.name}-1`))
    }
    await untilConnected()
    assert.equal(await startOf(h1, ROUTER_NAME), router)
  })

  test('a taken port is reported, and TCP carries the tunnel until it is free', async () => {
    await untilMatch(() => status(h2), /port 7840\/udp is taken/)
    await untilEqual(transfer, over('tcp'))
    await shell(h2, 'kill $(cat /run/holder)')
    await untilOverUdp()
  })

  test("TCP and UDP arrive encrypted, with the sender's own address", async () => {
    assert.deepEqual(await transfer(), over('udp'))
    await Promise.all([send(h2, 'tcp', MEGABYTE), send(h1, 'udp', 1472), send(h2, 'udp', 9000)])
  })

  test('while UDP is blocked in one direction, `status` names the port and TCP takes over', async () => {
    await shell(h2, `iptables -w -t raw -I ${BLOCK_UDP}`)
    await untilMatch(
      () => status(h1),
      new RegExp(`UDP does not reach h2.* open 7840/udp on h2 \\(${h2.address}\\)`),
    )
    await untilConnected()
    assert.deepEqual(await transfer(), over('tcp'))
    await send(h2, 'tcp', MEGABYTE)
    await shell(h2, `iptables -w -t raw -D ${BLOCK_UDP}`)
    await untilOverUdp()
  })

  test('`status` does not claim that TCP takes over while the fallback carries nothing', async () => {
    // The node of h2 accepts the fallback, and its router gets nothing of it.
    const deaf = `table ip deaf { chain input { type filter hook input priority -1; udp dport 7840 drop; }; }`
    await shell(h2, `iptables -w -t raw -I ${BLOCK_UDP}`)
    await inRouter(h2, `nft '${deaf}'`)
    await untilMatch(() => status(h1), /UDP does not reach h2, and the fallback over TCP carries/)
    await inRouter(h2, 'nft delete table ip deaf')
    await untilMatch(() => status(h1), /UDP does not reach h2, so traffic takes a slower way/)
    await untilConnected()
    await shell(h2, `iptables -w -t raw -D ${BLOCK_UDP}`)
    await untilOverUdp()
  })

  test('a link of 1280 bytes that filters ICMP carries transfers and large datagrams', async () => {
    const mtu = (host: LabHost) => inRouter(host, 'cat /run/tunnel/mtu')
    await untilEqual(() => mtu(h1), '1440')
    const shrink = 'iptables -w -t raw -A OUTPUT -p icmp -j DROP; ip link set eth0 mtu 1280'
    await Promise.all([h1, h2].map((host) => shell(host, shrink)))
    await untilEqual(() => Promise.all([h1, h2].map(mtu)), ['1216', '1216'])
    assert.deepEqual(await transfer(), over('udp'))
    await Promise.all([send(h1, 'udp', 1472), send(h2, 'udp', 9000)])
  })

  test('it works while both nodes are stopped, also after a crash of wireguard-go', async () => {
    const forwarder = await startOf(h1, PORT_FORWARDER_NAME)
    await h2.docker('stop', '-t', '60', 'serfnode-host')
    await h1.docker('restart', '-t', '60', 'serfnode-host')
    await untilMatch(() => status(h1), /peer channel at port 7947/)
    assert.deepEqual(await transfer(), over('udp'))
    await h1.docker('stop', '-t', '60', 'serfnode-host')
    // A kernel with WireGuard has no such process.
    await inRouter(
      h1,
      `for pid in $(grep -slx wireguard-go /proc/[0-9]*/comm | cut -d/ -f3); do kill -9 $pid; done`,
    )
    assert.deepEqual(await transfer(), over('udp'))
    await Promise.all([h1, h2].map((host) => host.docker('start', 'serfnode-host')))
    await untilMatch(() => h1.docker('port', 'serfnode-host_relay'), /7840\/tcp -> [\d.]+:7840/)
    assert.equal(await startOf(h1, PORT_FORWARDER_NAME), forwarder)
  })

  // The link is still small and filters ICMP, and the new key travels over the nodes' own TCP.
  test('it heals after a router with a new key, a new port forwarder, and a changed address', async () => {
    await h2.docker('rm', '-f', ROUTER_NAME, PORT_FORWARDER_NAME)
    await untilConnected()
    const address = await lab.readdress('h2')
    await untilMatch(
      () => inRouter(h1, 'cat /var/lib/router/wg0.conf'),
      new RegExp(`Endpoint = ${address}:7840`),
    )
    await untilConnected()
    await untilOverUdp()
  })

  test('the last host closes its port and ends its tunnel', async () => {
    await lab.kill('h2')
    await eventually(() => run(h1, 'host', 'rm', 'h2', '--yes'))
    await eventually(async () => {
      assert.doesNotMatch(await h1.docker('ps', '-a'), new RegExp(PORT_FORWARDER_NAME))
      assert.doesNotMatch(
        await inRouter(h1, 'ip link; cat /proc/[0-9]*/comm || true'),
        /wg0|wireguard/,
      )
    })
  })
})
