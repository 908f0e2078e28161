// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, serving, untilSettled, up } from '../../support/lab/shop.ts'

/** Answers only `/`. It logs when any other request arrives, and when its connection ends. */
const SERVER = `
require('http').createServer(({ url, socket }, answer) => {
  if (url === '/') return answer.end('ok')
  console.log('open', url, Date.now())
  socket.on('close', () => console.log('ended', url, Date.now()))
}).listen(80)`

/** Sends a request that gets no answer, and logs when the wait ends. It has no keepalive. */
const CLIENT = `
const [log, host, port, family, path] = process.argv.slice(1)
const options = { host, port, family: +family, servername: 'shop.test', rejectUnauthorized: false }
const socket = require(port === '443' ? 'tls' : 'net').connect(options)
socket.write('POST ' + path + ' HTTP/1.1\\r\\nHost: shop.test\\r\\nContent-Length: 0\\r\\n\\r\\n')
const end = () => { require('fs').appendFileSync(log, 'ended ' + path + ' ' + Date.now() + '\\n'); process.exit() }
socket.on('error', end).on('data', end).on('close', end)`

const on = (host: string) => ({
  ...serving(''),
  entrypoint: ['node', '-e', SERVER],
  stop_signal: 'SIGKILL',
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})

const FILE = {
  services: {
    'on-h1': on('h1'),
    'on-h2': { ...on('h2'), ports: ['8080:80'], 'x-serfnode': { ingress: 'shop.test' } },
  },
  networks: { default: { enable_ipv6: true } },
}

/** The target is 3 s. The rest is for a busy machine. */
const LIMIT_MS = 10_000

describe('connections between two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const containerOn = ({ name }: LabHost): string => `shop-on-${name}-1`

  /** By path: when the clients and the server on this host logged `event` for the paths of `round`. */
  const readTimes = async (host: LabHost, event: string, round: string) => {
    const logs = `docker logs ${containerOn(host)}; docker exec ${containerOn(host)} cat /tmp/clients; cat /run/clients`
    const { stdout } = await host.tryExec(['sh', '-c', logs])
    const lines = stdout.matchAll(new RegExp(`^${event} /${round}/(\\S+) (\\d+)$`, 'gm'))
    return Object.fromEntries([...lines].map(([, path, at]) => [path, Number(at)]))
  }
  const pathsOf = async (host: LabHost, event: string, round: string): Promise<string[]> =>
    Object.keys(await readTimes(host, event, round)).sort()

  const TO_H2 = ['https', 'port', 'replica4', 'replica6', 'service4', 'service6']
  const FROM_H2 = ['back4', 'back6']
  const ALL = [...FROM_H2, ...TO_H2]

  const connectAll = async (round: string): Promise<void> => {
    const fromReplica = (host: LabHost, to: string, path: string) =>
      ['4', '6'].map((family) =>
        host.docker(
          ...['exec', '-d', containerOn(host), 'node', '-e', CLIENT, '/tmp/clients'],
          ...[to, '80', family, `/${round}/${path}${family}`],
        ),
      )
    // Not on the loopback, where Docker's own proxy would carry the connection.
    const fromHost = (port: string, path: string) =>
      h1.exec([
        ...['sh', '-c', 'setsid "$@" >/dev/null 2>&1 &', '-', 'node', '-e', CLIENT, '/run/clients'],
        ...[h1.address, port, '4', `/${round}/${path}`],
      ])
    await Promise.all([
      ...fromReplica(h1, 'on-h2', 'service'),
      ...fromReplica(h1, containerOn(h2), 'replica'),
      ...fromReplica(h2, 'on-h1', 'back'),
      fromHost('8080', 'port'),
      fromHost('443', 'https'),
    ])
    await untilEqual(() => pathsOf(h2, 'open', round), TO_H2)
    await untilEqual(() => pathsOf(h1, 'open', round), FROM_H2)
  }
  const untilServed = async (): Promise<void> => {
    for (const host of [h1, h2]) await untilSettled(host, 2)
    const curl = ['curl', '-ksS', '-m', '5', '--noproxy', '*', '--connect-to', `::${h1.address}:`]
    for (const url of ['https://shop.test/', 'http://shop.test:8080/'])
      await untilEqual(() => h1.exec([...curl, url]), 'ok')
  }

  before(async () => {
    lab = await openLab({ hosts: 2 })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    await up(h1, { services: { 'on-h1': FILE.services['on-h1'] }, networks: FILE.networks })
    await joinHosts(h1, [h2])
    await up(h1, FILE)
    await untilServed()
    await connectAll('first')
  })
  after(() => lab?.close())

  test("outlast a node's restart, and a stopped node whose router answers", async () => {
    await h1.docker('restart', 'serfnode-host')
    await untilSettled(h1, 2)
    await h2.docker('stop', 'serfnode-host')
    await untilMatch(() => run(h1, 'ps'), /its node is stopped, and its replicas/)
    for (const host of [h1, h2]) assert.deepEqual(await pathsOf(host, 'ended', 'first'), [])
  })

  test('end when that host is cut off, and at its own ends when it is back', async () => {
    await lab.cut({ host: 'h2', how: 'input' })
    await untilEqual(() => pathsOf(h1, 'ended', 'first'), ALL)
    assert.deepEqual(await pathsOf(h2, 'ended', 'first'), [])
    await lab.heal()
    await untilEqual(() => pathsOf(h2, 'ended', 'first'), ALL)
    await h2.docker('start', 'serfnode-host')
    await untilServed()
  })

  test('end on both sides of a partition', async () => {
    await connectAll('partition')
    await lab.cut({ host: 'h2', how: 'input' })
    for (const host of [h1, h2]) await untilEqual(() => pathsOf(host, 'ended', 'partition'), ALL)
    await lab.heal()
    await untilServed()
  })

  test('end within seconds after a host without power counts as down', async (t) => {
    await connectAll('power')
    const cutAt = Date.now()
    await lab.kill('h2')
    const times = await eventually(
      async () => {
        const ended = await readTimes(h1, 'ended', 'power')
        assert.deepEqual(Object.keys(ended).sort(), ALL)
        return Object.values<number>(ended)
      },
      { every: 2_000 },
    )
    const log = await h1.exec(['sh', '-c', 'docker logs -t serfnode-host 2>&1'])
    const [, stamp = ''] = [...log.matchAll(/^(\S+) .*h2 is down/gm)].at(-1) ?? []
    const downAt = Date.parse(stamp)
    const delays = times.map((at) => at - downAt).sort((a, b) => a - b)
    t.diagnostic(`down ${downAt - cutAt} ms after the cut, and reset ${delays} ms after that`)
    assert.deepEqual(
      delays.filter((ms) => !(ms > 0 && ms < LIMIT_MS)),
      [],
    )
  })
})
