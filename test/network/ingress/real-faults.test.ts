// @test tier=slow needs=docker
// The real proxy with loss and silence on both of its sides. The tests run together, since they mostly wait.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { after, before, describe, it } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { PROXY_PORTS } from '../../../src/network/ingress/proxy-command.ts'
import { renderHaproxyConfig } from '../../../src/network/proxy/haproxy-config.ts'
import { docker, inspect, sweep, TEST_LABEL } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { issue, ROOT } from './inputs.ts'

const NAME = 'sntest-haproxyfaults'
const LABEL = `--label=${TEST_LABEL}=${NAME}`
const FIREWALL = `${NAME}-firewall`

const nft = (line: string) => docker('exec', FIREWALL, 'nft', line)

/** Drops the next `count` packets that the proxy sends to or from `port`, or all. Resolves once a later one has passed. */
const losePackets = async (match: string, count?: number): Promise<void> => {
  const table = `table inet ${match.replace(/\W/g, '')}`
  const first = count === undefined ? '' : `numgen inc mod 1000000 < ${count}`
  await nft(
    `add ${table} { chain out { type filter hook postrouting priority 0; ${match} ${first} drop; ${match} counter; }; }`,
  )
  if (count !== undefined)
    await eventually(async () => assert.match(await nft(`list ${table}`), /packets [1-9]/), {
      every: 2000,
    })
}

const untilClosed = (socket: Socket) => {
  socket.on('error', () => {}).resume()
  return untilEqual(() => socket.destroyed, true)
}

describe('the real proxy on a bad network', { concurrency: true }, () => {
  let proxy: TestProxy
  before(async () => {
    proxy = await startProxy(NAME)
    const routes = [proxy.route('shop.test')]
    await proxy.load({ routes, certificates: new Map([['shop.test', issue('shop.test')]]) })
    const access = [`--network=container:${NAME}`, '--cap-add=NET_ADMIN', '--entrypoint=sleep']
    await docker('run', '-d', LABEL, `--name=${FIREWALL}`, ...access, IMAGE, '1h')
  })
  after(() => {
    sweep(NAME)
    for (const run of proxy?.a.held ?? []) run.destroy()
  })

  const runsOf = (path: string) => proxy.a.held.filter(({ req }) => req.url === path)
  const untilRun = (path: string, index = 0) =>
    eventually(
      () => runsOf(path)[index] ?? assert.fail(`the app has no request ${index} of ${path}`),
    )
  const towardsApp = ({ socket }: { socket: Socket | null }) => `tcp sport ${socket?.remotePort}`
  const towardsVisitor = ({ socket }: { socket: Socket }) => `tcp dport ${socket.localPort}`

  it('keeps a quiet event stream when two packets to the app are lost', async () => {
    const stream = await proxy.start('shop.test/held?loss')
    const run = await untilRun('/held?loss')
    await losePackets(towardsApp(run), 2)
    run.end('last')
    assert.equal(await text(stream), 'first\nlast')
  })

  it('runs a slow GET once when two packets to the app are lost', async () => {
    const answer = proxy.ask('shop.test/slow?loss')
    const run = await untilRun('/slow?loss')
    await losePackets(towardsApp(run), 2)
    for (const each of runsOf('/slow?loss')) each.end('report')
    assert.deepEqual([(await answer).body, runsOf('/slow?loss').length], ['report', 1])
  })

  it('repeats a GET whose app has gone silent', async () => {
    const answer = proxy.ask('shop.test/slow?silence')
    await losePackets(towardsApp(await untilRun('/slow?silence')))
    ;(await untilRun('/slow?silence', 1)).end('from another replica')
    assert.equal((await answer).body, 'from another replica')
  })

  it('fails a POST whose app has gone silent, and does not repeat it', async () => {
    const answer = proxy.ask('shop.test/slow?order', { method: 'POST' })
    await losePackets(towardsApp(await untilRun('/slow?order')))
    assert.deepEqual([(await answer).status, runsOf('/slow?order').length], [502, 1])
  })

  it('ends an event stream whose app has gone silent', async () => {
    const stream = await proxy.start('shop.test/held?silence')
    await losePackets(towardsApp(await untilRun('/held?silence')))
    await assert.rejects(text(stream), { code: 'ECONNRESET' })
    assert.ok(stream.socket.readableEnded, 'the visitor has given up')
  })

  it('keeps a quiet event stream when two packets to the visitor are lost', async () => {
    const stream = await proxy.start('shop.test/held?tunnel')
    await losePackets(towardsVisitor(stream), 2)
    ;(await untilRun('/held?tunnel')).end('last')
    assert.equal(await text(stream), 'first\nlast')
  })

  it('ends the event stream of a browser that has lost the network', async (t) => {
    const session = proxy.openHttp2(t)
    await once(session.request({ ':authority': 'shop.test', ':path': '/held?gone' }), 'data')
    const run = await untilRun('/held?gone')
    await losePackets(towardsVisitor(session))
    await untilEqual(() => run.destroyed, true)
  })

  it('ends the WebSocket of a visitor who has lost the network', async (t) => {
    const headers = {
      connection: 'upgrade',
      upgrade: 'websocket',
      'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
    }
    const [, socket] = await once(proxy.open('shop.test/', { headers }), 'upgrade')
    t.after(() => socket.destroy())
    await losePackets(towardsVisitor({ socket }))
    await untilEqual(() => proxy.a.webSockets[0]?.destroyed, true)
  })

  it('closes connections that are silent before, during or after the TLS handshake', async () => {
    const open = (port: number) => connect(port, proxy.address)
    const halfHello = open(PROXY_PORTS.https)
    halfHello.write(Buffer.from('160301020001', 'hex'))
    const afterHandshake = ['http/1.1', 'h2'].map((protocol) =>
      connectTls({
        socket: open(PROXY_PORTS.https),
        servername: 'shop.test',
        ca: ROOT,
        ALPNProtocols: [protocol],
      }),
    )
    await Promise.all(afterHandshake.map((socket) => once(socket, 'secureConnect')))
    await Promise.all(
      [open(PROXY_PORTS.http), open(PROXY_PORTS.https), halfHello, ...afterHandshake].map(
        untilClosed,
      ),
    )
  })

  it("closes a silent connection at a node's port for other nodes too", async () => {
    const served = { host: '0.0.0.0', port: 7947, address: '127.0.0.1', ports: [80] }
    const spec = { port: 1000, endpoints: [], served, certificate: '/tmp/tls.pem' }
    const { fixed, names } = renderHaproxyConfig(spec, '/tmp/control')
    const { chain, key } = issue('node.test')
    const start =
      'echo "$0" >/tmp/haproxy.cfg; echo "$1" >/tmp/tls.pem; exec haproxy -f /tmp/haproxy.cfg'
    const options = [LABEL, `--network=${NAME}`, '--entrypoint=sh']
    const id = await docker('run', '-d', ...options, IMAGE, '-c', start, fixed + names, chain + key)
    const { IPAddress } = (await inspect(id)).NetworkSettings.Networks[NAME]
    const socket = await eventually(async () => {
      const attempt = connect(served.port, IPAddress)
      await once(attempt, 'connect')
      return attempt
    })
    await untilClosed(socket)
  })

  it('lets an upload over HTTP/2 fill 100 Mbit/s at round trips of 50 ms', async (t) => {
    const [{ initialWindowSize }] = await once(proxy.openHttp2(t), 'remoteSettings')
    assert.ok(initialWindowSize >= (100e6 / 8) * 0.05, `the window is ${initialWindowSize} bytes`)
  })
})
