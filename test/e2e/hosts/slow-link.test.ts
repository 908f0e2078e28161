// @test tier=slow needs=docker,python3

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ROUTER_NAME } from '../../../src/network/router/router-container.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, replicasOn, run, serving, untilSettled, up } from '../../support/lab/shop.ts'
import { narrowInterfaces, slowLinks } from '../../support/lab/slow-links.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const ROUND_TRIP_MS = 150
const TRANSFER_BYTES = 5_000_000
const NODE = 'serfnode-host'

const ECHO = `
require('net').createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(7, '0.0.0.0')
const udp = require('dgram').createSocket('udp4').bind(7)
udp.on('message', (data, from) => udp.send(data, from.port, from.address))`

/** Sends random bytes to the echo on h2, and prints after how many ms the same ones were back. */
const CLIENT = `
const [protocol, bytes] = process.argv.slice(1), sent = require('crypto').randomBytes(+bytes), parts = []
const start = Date.now()
const finish = (echo) => { console.log(echo.equals(sent) ? Date.now() - start : 'damaged'); process.exit() }
if (protocol === 'tcp') require('net').connect(7, 'on-h2').end(sent).on('data', (part) => parts.push(part)).on('end', () => finish(Buffer.concat(parts)))
else require('dgram').createSocket('udp4').on('message', finish).send(sent, 7, 'on-h2')`

/** Three of these fill a packet of gossip beyond 1280 bytes. */
const EVENTS = 18
const SEND_EVENTS = `for n in $(seq ${EVENTS}); do
  serf event -coalesce=false burst-$n $(head -c 290 /dev/urandom | base64 -w0) &
done; wait`

/** Drops the first SYN of each connection to the gossip port. */
const LOSE_A_SYN =
  'PREROUTING -i eth0 -p tcp --syn --dport 7946 -m hashlimit --hashlimit-name syn --hashlimit-mode srcport --hashlimit-upto 1/hour --hashlimit-burst 1 -j DROP'

const echoOn = (host: string) => ({
  image: IMAGE,
  entrypoint: ['node', '-e', ECHO],
  stop_signal: 'SIGKILL',
  volumes: ['/serfnode', `${host}:/data`],
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})

const project = (version: string) => ({
  services: {
    'on-h1': echoOn('h1'),
    'on-h2': echoOn('h2'),
    web: { ...serving(version), scale: 3 },
  },
  volumes: { h1: {}, h2: {} },
})

const shell = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])

describe('three hosts with round trips of 150 ms and an MTU of 1280', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let since: string

  const nodeLog = (host: LabHost) => shell(host, `docker logs --since ${since} ${NODE} 2>&1`)

  const assertEchoed = async (protocol: 'tcp' | 'udp', bytes: number): Promise<void> => {
    const client = ['timeout', protocol === 'tcp' ? '120' : '15', 'node', '-e', CLIENT]
    const ms = await h1.docker('exec', 'shop-on-h1-1', ...client, protocol, `${bytes}`)
    assert.ok(Number(ms) >= ROUND_TRIP_MS, `${bytes} bytes over ${protocol}: ${ms}`)
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    await slowLinks(lab, { roundTripMs: ROUND_TRIP_MS })
    await narrowInterfaces(lab, 1280)
    await installSshKey(h1, await openSsh(lab))
    await up(h1, { services: { web: serving('one') } })
    // The first token changes the node's address, with a warning.
    await run(h1, 'token')
    since = new Date().toISOString()
  })
  after(() => lab?.close())

  test('a host that joins is found reachable, although a SYN is lost', async () => {
    await shell(h2, `iptables -w -t raw -A ${LOSE_A_SYN}`)
    await joinHosts(h1, [h2], ['-e', 'NODE_NAME=h2'])
    await untilMatch(() => nodeLog(h2), /reachable from h1/)
    await shell(h2, `iptables -w -t raw -D ${LOSE_A_SYN}`)
    assert.doesNotMatch(await nodeLog(h2), /not reachable/)
  })

  test('`host add` and an update succeed', async () => {
    await run(h1, 'host', 'add', `root@${lab.host('h3').address}`)
    await up(h1, project('two'))
    await untilSettled(h1, 3)
  })

  test('the tunnel carries a transfer and large datagrams intact, over UDP', async () => {
    const mtu = (host: LabHost) => host.docker('exec', ROUTER_NAME, 'cat', '/run/tunnel/mtu')
    await untilEqual(() => Promise.all(lab.hosts.map(mtu)), ['1216', '1216', '1216'])
    await eventually(() => assertEchoed('udp', 1))
    const count = 'iptables -w -t raw -N WIRE; iptables -w -t raw -A PREROUTING -i eth0 -j WIRE'
    await shell(h2, `${count}; iptables -w -t raw -A WIRE -p udp -m multiport --ports 7840`)
    await assertEchoed('tcp', TRANSFER_BYTES)
    const overUdp = await shell(h2, `iptables -w -t raw -nvxL WIRE | awk 'NR > 2 { print $2 }'`)
    assert.ok(Number(overUdp) > TRANSFER_BYTES, `${overUdp} bytes came over UDP`)
    for (const bytes of [1_472, 9_000]) await assertEchoed('udp', bytes)
  })

  test('events that fill the packets of gossip reach all hosts, and all answer a query', async () => {
    await h1.docker('exec', NODE, 'sh', '-ec', SEND_EVENTS)
    const received = async (host: LabHost) =>
      new Set((await host.docker('exec', NODE, 'serfnode', 'events')).match(/burst-\d+/g)).size
    await untilEqual(() => Promise.all(lab.hosts.map(received)), [EVENTS, EVENTS, EVENTS])
    const answers = await h2.docker('exec', NODE, 'serfnode', 'query', 'where', '--json')
    assert.match(answers, /"answered":3,/)
  })

  // Serf warns on a member that others have suspected.
  test('meanwhile no node has warned, or was suspected', async () => {
    for (const host of lab.hosts) {
      const lines = (await nodeLog(host)).split('\n')
      const problems = lines.filter((line) => /"level":"(warn|error)"|member-failed/.test(line))
      assert.deepEqual(problems, [], host.name)
      assert.doesNotMatch(await run(host, 'status'), /^(warning|problem|network) |UDP/m)
    }
  })

  test('a host that dies is noticed, and its replica starts elsewhere', async () => {
    const countWeb = async () =>
      (await replicasOn([h1, h2])).filter((line) => line.includes('shop-web-')).length
    await untilEqual(countWeb, 2)
    await lab.kill('h3')
    await untilEqual(countWeb, 3)
    await untilSettled(h1, 2)
  })
})
