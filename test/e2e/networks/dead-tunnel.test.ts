// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ROUTER_NAME } from '../../../src/network/router/router-container.ts'
import { PORT_FORWARDER_NAME } from '../../../src/network/tunnel/port-forwarder.ts'
import { eventually, PATIENCE_MS, untilEqual } from '../../support/eventually.ts'
import { IMAGE, SOCKET } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, untilSettled, up } from '../../support/lab/shop.ts'

const NODE = 'serfnode-host'
const ECHO = `require('net').createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(7, '0.0.0.0')`
const PROJECT = {
  services: {
    echo: {
      image: IMAGE,
      entrypoint: ['node', '-e', ECHO],
      stop_signal: 'SIGKILL',
      tmpfs: ['/serfnode'],
      ports: ['8080:7'],
      deploy: { placement: { constraints: ['node.hostname == h1'] } },
    },
  },
}

/** Exchanges lines on one connection to the published port: once, or until a file exists. */
const CLIENT = `
use IO::Socket;
my ($seconds, $file) = @ARGV;
alarm $seconds;
my $socket = IO::Socket::INET->new('127.0.0.1:8080') or die $@;
do { print $socket "line\\n"; <$socket> eq "line\\n" or die 'cut'; select undef, undef, undef, 0.02 } while $file && !-e $file`

/** The type of a WireGuard message with data, at the start of the UDP payload. */
const SIGNATURE = `-m string --algo bm --from 28 --to 32 --hex-string '|04000000|'`
const DROPPED = /WireGuard's packets to or from h[12] are dropped, although other UDP reaches/
/** Reports wait for over half a minute, and a trial after a second fault for a minute. */
const SLOWLY = { within: PATIENCE_MS + 90_000, every: 1_000 }

const shell = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])
const inRouter = (host: LabHost, script: string) =>
  host.docker('exec', ROUTER_NAME, 'sh', '-ec', script)
const untilReached = (from: LabHost) => eventually(() => from.exec(['perl', '-e', CLIENT, '3']))
const untilReported = (read: () => Promise<string>, expected: RegExp) =>
  eventually(async () => assert.match(await read(), expected), SLOWLY)
const startNode = (host: LabHost, token: string) => {
  const settings = ['-e', 'SERFNODE_HOST=1', '-e', `PEER=${token}`]
  return host.docker('run', '-d', '--name', NODE, ...SOCKET, ...settings, IMAGE)
}

describe('a tunnel that would carry nothing', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const statuses = async () =>
    (await Promise.all([h1, h2].map((host) => run(host, 'status')))).join()
  const untilOverUdp = () =>
    eventually(async () => {
      assert.match(await inRouter(h1, 'cat /var/lib/router/wg0.conf'), /Endpoint = \S+:7840\n/)
      assert.doesNotMatch(await statuses(), /over TCP|carries nothing/)
    }, SLOWLY)

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, PROJECT)
  })
  after(() => lab?.close())

  test('a node that is stopped while a host joins leaves a router that has that host', async () => {
    const token = await run(h1, 'token')
    // The router takes no configuration until the node has been told to stop.
    const hold = 'touch /run/held; while [ -e /run/held ]; do sleep 0.1; done'
    await h1.docker('exec', '-d', ROUTER_NAME, 'flock', '/run/router/lock', 'sh', '-c', hold)
    await eventually(() => inRouter(h1, 'test -e /run/held'))
    await startNode(h2, token)
    await untilEqual(() => h2.docker('logs', PORT_FORWARDER_NAME), 'ready')
    const release = `docker kill -s TERM ${NODE}; docker exec ${ROUTER_NAME} rm /run/held`
    await shell(h1, `${release}; docker wait ${NODE}`)
    await untilReached(h2).finally(() => h1.docker('start', NODE))
    await untilSettled(h1, 2)
  })

  test('a router that answers on no path is not blamed on a firewall', async () => {
    await untilOverUdp()
    await inRouter(
      h2,
      `nft 'table ip deaf { chain input { type filter hook input priority -1; udp dport 7840 drop; }; }'`,
    )
    await untilReported(() => run(h1, 'status'), /to h2 carries nothing over UDP or TCP/)
    assert.doesNotMatch(await statuses(), /firewall|open 7840/)
    await inRouter(h2, 'nft delete table ip deaf')
    await untilOverUdp()
  })

  test("a firewall that drops the routers' packets by their source is reported, and cuts no connection", async () => {
    // On one host alone, it would pass the replies in a flow that the other router has begun.
    const change = async (flag: '-I' | '-D') => {
      const format = '{{.NetworkSettings.Networks.serfnode.IPAddress}}'
      const source = `$(docker inspect -f '${format}' ${ROUTER_NAME})`
      for (const host of [h1, h2])
        await shell(host, `iptables -w ${flag} DOCKER-USER -s ${source} -o eth0 -j DROP`)
    }
    const client = h2.exec(['perl', '-e', CLIENT, '600', '/run/done'], { timeoutMs: 600_000 })
    const blocking = async () => {
      await change('-I')
      await untilReported(statuses, DROPPED)
      await untilReached(h2)
      await change('-D')
      await untilOverUdp()
    }
    await Promise.all([client, blocking().finally(() => shell(h2, 'touch /run/done'))])
  })

  test("traffic passes a firewall that knows WireGuard's packets, in one direction", async () => {
    const rule = `PREROUTING -i eth0 -p udp ${SIGNATURE} -j DROP`
    await shell(h2, `iptables -w -t raw -I ${rule}`)
    await untilReported(statuses, DROPPED)
    await untilReached(h2)
    await shell(h2, `iptables -w -t raw -D ${rule}`)
    await untilOverUdp()
  })

  test('a host that a router without its node cannot learn of says so, until that node runs', async () => {
    const h3 = lab.host('h3')
    await h1.docker('kill', NODE)
    await startNode(h3, await run(h2, 'token'))
    const advice =
      /the router of h1 answers other hosts but not this one.* docker start serfnode-host/
    await untilReported(() => run(h3, 'status'), advice)
    await h1.docker('start', NODE)
    await untilReached(h3)
    await untilEqual(async () => advice.test(await run(h3, 'status')), false)
  })
})
