import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addAbortSignal, PassThrough } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { followLog } from '../../src/dashboard/collect/follow-log.ts'
import { createClusterMonitor } from '../../src/dashboard/collect/monitor.ts'
import type { ClusterLink, NodeLinks } from '../../src/dashboard/link.ts'
import { createDashboardRoutes } from '../../src/dashboard/server/routes.ts'
import { serveDashboard } from '../../src/dashboard/server/serve-dashboard.ts'
import { sendRequest } from '../api/server/http-request.ts'
import { untilEqual } from '../support/eventually.ts'
import { fakeCluster } from './fake-cluster.ts'
import { createShop } from './shop-fixture.ts'

/** A shop whose hosts send the log of web.1 from its start, and keep the stream open. */
const openShop = (t: TestContext) => {
  const end = new AbortController()
  t.after(() => end.abort())
  const shop = createShop()
  const nodes = fakeCluster(shop.members, {
    '/hosts': () => shop.hosts,
    '/projects': () => ({ services: shop.services }),
  })
  const logged: { host: string; text: string }[] = []
  const streams = new Map<PassThrough, string>()
  const local: NodeLinks['local'] = async (...args): Promise<ClusterLink> => {
    const link = await nodes.links.local(...args)
    return async (path, request) => {
      if (!path.includes('/web-1/logs')) return link(path, request)
      const body = addAbortSignal(request.signal, new PassThrough())
      streams.set(body, request.target?.name ?? '')
      body.on('error', () => {}).on('close', () => streams.delete(body))
      for (const { host, text } of logged) if (host === request.target?.name) body.write(text)
      return { status: 200, body }
    }
  }
  const log = (host: string, second: number, line: string): void => {
    const text = `${JSON.stringify({ time: `2027-01-15T08:00:0${second}Z`, stream: 'stdout', line })}\n`
    logged.push({ host, text })
    for (const [stream, name] of streams) if (name === host) stream.write(text)
  }
  const links = { ...nodes.links, local }
  return { shop, links, changed: nodes.changed, log, streams, signal: end.signal }
}

const follow = async (t: TestContext, id: string) => {
  const opened = openShop(t)
  const cluster = createClusterMonitor(opened.links, opened.signal)
  cluster.subscribe(opened.signal)
  const hasReplica = () => cluster.current().model?.items.has('replica/shop/web/1')
  await untilEqual(hasReplica, true)
  const lines: string[] = []
  const read = async (): Promise<void> => {
    for await (const batch of followLog(cluster, { id, search: '' }, opened.signal))
      lines.push(...batch.flatMap(({ stream, line }) => (stream === 'note' ? [] : line)))
  }
  void read()
  return { ...opened, untilLines: (...expected: string[]) => untilEqual(() => lines, expected) }
}

describe('a log that the dashboard follows', () => {
  for (const id of ['replica/shop/web/1', 'service/shop/web'])
    test(`has each line of ${id} once across a restart of the node`, async (t) => {
      const { shop, changed, log, streams, untilLines } = await follow(t, id)
      log('h1', 1, 'before')
      await untilLines('before')
      const [replica] = shop.hosts.replicas.splice(0, 1)
      Object.assign(shop.members[0]!, { id: 'h1.2' })
      Object.assign(shop.hosts.hosts[0]!, { member: 'h1.2' })
      changed()
      await untilEqual(() => streams.size, 0)
      log('h1', 2, 'meanwhile')
      shop.hosts.replicas.unshift(replica!)
      changed()
      await untilLines('before', 'meanwhile')
    })

  test('has the lines of both hosts during a move, whatever their clocks say', async (t) => {
    const { shop, changed, log, untilLines } = await follow(t, 'replica/shop/web/1')
    log('h1', 8, 'old')
    await untilLines('old')
    Object.assign(shop.hosts.replicas[0]!, { host: 'h3' })
    changed()
    log('h3', 1, 'new')
    await untilLines('old', 'new')
    log('h1', 9, 'bye')
    await untilLines('old', 'new', 'bye')
  })

  test('marks a line that it cuts', async (t) => {
    const { log, untilLines } = await follow(t, 'replica/shop/web/1')
    log('h1', 1, 'a'.repeat(2_000))
    log('h1', 2, 'b'.repeat(2_001))
    await untilLines('a'.repeat(2_000), `${'b'.repeat(2_000)}…`)
  })
})

test('a browser may leave any route before, during or after its answer, and no log stays open', async (t) => {
  const { links, streams, log, signal } = openShop(t)
  const assetDir = await mkdtemp(join(tmpdir(), 'serfnode-page-'))
  t.after(() => rm(assetDir, { recursive: true }))
  for (const name of ['index.html', 'main.js', 'style.css'])
    await writeFile(join(assetDir, name), '')
  const options = { links, assetDir, mayControl: false, onAction: () => {}, signal }
  const listenAddress = { host: '127.0.0.1', port: 0 }
  const url = new URL((await serveDashboard({ ...options, listenAddress })).invite())
  const server = { port: Number(url.port) }
  const body = { code: url.hash.slice('#code='.length) }
  const answer = await sendRequest(server, '/session', { method: 'POST', body })
  const { session } = JSON.parse(answer.text)
  const post = async (path: string, missingBytes = 0) => {
    const text = JSON.stringify({ id: 'replica/shop/web/1' })
    const headers = `Host: ${url.host}\r\nAuthorization: Bearer ${session}\r\nContent-Type: application/json\r\nContent-Length: ${text.length + missingBytes}`
    const socket = connect(server.port, '127.0.0.1')
    t.after(() => socket.destroy())
    await new Promise((sent) =>
      socket.write(`POST ${path} HTTP/1.1\r\n${headers}\r\n\r\n${text}`, sent),
    )
    return socket
  }
  ;(await post('/news')).resume()
  log('h1', 1, 'hello')
  const follower = await post('/log')
  await untilEqual(() => streams.size, 1)

  const cluster = createClusterMonitor(links, signal)
  for (const path of createDashboardRoutes({ ...options, cluster }).keys())
    for (const moment of ['before', 'during', 'after']) {
      const socket = await post(path, moment === 'before' ? 1 : 0)
      if (moment === 'after') await once(socket, 'data')
      socket.resetAndDestroy()
    }
  follower.resetAndDestroy()
  assert.equal((await sendRequest(server, '/')).status, 200)
  await untilEqual(() => streams.size, 0)
})
