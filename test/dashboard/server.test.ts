import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { type IncomingMessage, request } from 'node:http'
import { request as tlsRequest } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import type { Member } from '../../src/api/client/api-types.ts'
import { splitStream } from '../../src/api/client/stream-parsing.ts'
import { parseListenAddress } from '../../src/cli/commands/inspect/open.ts'
import type { DashboardItem, DashboardUpdate } from '../../src/dashboard/protocol.ts'
import { serveDashboard } from '../../src/dashboard/server/serve-dashboard.ts'
import { createSessions } from '../../src/dashboard/server/sessions.ts'
import { sendRequest } from '../api/server/http-request.ts'
import { untilEqual } from '../support/eventually.ts'
import { fakeCluster, member, nodeStatus } from './fake-cluster.ts'
import { createShop } from './shop-fixture.ts'

const startDashboard = async (
  nodes = fakeCluster([member('a')]),
  mayControl = false,
  certificate?: string,
) => {
  const actions: string[] = []
  const controller = new AbortController()
  const assetDir = await mkdtemp(join(tmpdir(), 'serfnode-page-'))
  for (const name of ['index.html', 'main.js', 'style.css'])
    await writeFile(join(assetDir, name), '')
  const dashboard = await serveDashboard({
    ...parseListenAddress(),
    links: nodes.links,
    assetDir,
    mayControl,
    certificate,
    onAction: (text) => actions.push(text),
    signal: controller.signal,
  })
  await rm(assetDir, { recursive: true })
  const { origin, hash } = new URL(dashboard.invite())
  const code = hash.slice('#code='.length)
  const send: typeof tlsRequest = certificate ? tlsRequest : request
  let session = ''
  const post = async (
    path: string,
    body = {},
    extraHeaders = {},
    method = 'POST',
  ): Promise<IncomingMessage> => {
    const headers = {
      'content-type': 'application/json',
      authorization: `Bearer ${session}`,
      ...extraHeaders,
    }
    return (
      await once(
        send(origin + path, { method, headers, agent: false, rejectUnauthorized: false }).end(
          JSON.stringify(body),
        ),
        'response',
      )
    )[0]
  }
  ;({ session } = (await json(await post('/session', { code }))) as {
    session: string
  })
  const view = async () => {
    const response = await post('/news')
    const items = new Map<string, DashboardItem>()
    let last: DashboardUpdate | null = null
    const follow = async () => {
      for await (const line of splitStream(response.setEncoding('utf8'), '\n')) {
        last = JSON.parse(line)
        for (const item of last?.items ?? []) items.set(item.id, item)
      }
    }
    follow().catch(() => {})
    await untilEqual(() => items.has('child/a/app'), true)
    return { items, last: () => last, leave: () => response.destroy() }
  }
  return {
    nodes,
    actions,
    origin,
    usedCode: code,
    post,
    view,
    [Symbol.dispose]: () => controller.abort(),
  }
}

describe('the dashboard server', () => {
  test('issues addresses that work once, within a minute', () => {
    let now = 1
    const sessions = createSessions(() => now)
    const [early, late] = [sessions.invite(), sessions.invite()]
    now += 59_999
    const session = sessions.redeem(early) ?? ''
    assert.equal(sessions.redeem(early), undefined)
    now += 1
    assert.equal(sessions.redeem(late), undefined)
    assert.deepEqual([session, early, ''].map(sessions.has), [true, false, false])
  })

  test('rejects requests without a session, and from another site, port or host name', async () => {
    using dashboard = await startDashboard()
    const foreignHeaders = [
      { authorization: '' },
      { origin: 'http://127.0.0.1:8080' },
      { 'sec-fetch-site': 'cross-site' },
      { host: 'other.example' },
    ]
    for (const path of ['/news', '/details', '/log', '/backups', '/preview', '/act', '/dismiss']) {
      const responses = await Promise.all(
        foreignHeaders.map((headers) => dashboard.post(path, {}, headers)),
      )
      assert.deepEqual(
        responses.map(({ statusCode }) => statusCode),
        [401, 403, 403, 421],
      )
    }
  })

  test('gives no session for a wrong or used code, and takes neither as a session', async () => {
    using dashboard = await startDashboard()
    for (const code of ['wrong', dashboard.usedCode]) {
      const headers = { authorization: `Bearer ${code}` }
      assert.equal((await dashboard.post('/session', { code }, headers)).statusCode, 401)
      assert.equal((await dashboard.post('/news', {}, headers)).statusCode, 401)
    }
  })

  test('serves its page to anyone who gets it, and its routes only by POST', async () => {
    using dashboard = await startDashboard()
    const port = Number(new URL(dashboard.origin).port)
    const { status, headers } = await sendRequest({ port }, '/')
    assert.equal(status, 200)
    assert.match(`${headers['content-security-policy']}`, /frame-ancestors 'none'/)
    for (const [method, path] of [
      ['POST', '/'],
      ['GET', '/news'],
      ['GET', '/session'],
    ] as const)
      assert.equal((await sendRequest({ port }, path, { method })).status, 401, path)
    assert.equal((await dashboard.post('/news', {}, {}, 'PUT')).statusCode, 404)
    assert.equal((await dashboard.post('/news', {}, { origin: dashboard.origin })).statusCode, 200)
  })

  test('runs actions only with --control, and only those that the item offers', async () => {
    for (const mayControl of [false, true]) {
      using dashboard = await startDashboard(undefined, mayControl)
      await dashboard.view()
      const id = 'child/a/app'
      const preview = await json(await dashboard.post('/preview', { verb: 'restart', id }))
      assert.equal(JSON.stringify(preview).includes('read-only'), !mayControl)
      await dashboard.post('/act', { verb: 'restart', id })
      for (const verb of ['drain', 'keys/rotate'])
        assert.equal(
          (await dashboard.post('/act', { verb, id })).statusCode,
          mayControl ? 400 : 403,
        )
      await untilEqual(() => dashboard.nodes.posted, mayControl ? ['/children/app/restart'] : [])
      assert.deepEqual(dashboard.actions, mayControl ? ['restart a/app'] : [])
    }
  })

  test('with a certificate, refuses plain HTTP and pages that were loaded by it', async () => {
    using dashboard = await startDashboard(
      undefined,
      false,
      parseListenAddress('10.0.0.5').certificate,
    )
    const { host, port } = new URL(dashboard.origin)
    await assert.rejects(sendRequest({ port: Number(port) }, '/'))
    assert.equal((await dashboard.post('/news', {}, { origin: `http://${host}` })).statusCode, 403)
    assert.equal((await dashboard.post('/news', {}, { origin: `https://${host}` })).statusCode, 200)
  })

  test('refuses to scale without a number, or beyond 1000', async () => {
    const { members, hosts, services } = createShop()
    const answers = { '/hosts': () => hosts, '/projects': () => ({ services }) }
    using dashboard = await startDashboard(fakeCluster([...members, member('a')], answers))
    const { items } = await dashboard.view()
    const findScalable = () => [...items.values()].find(({ verbs }) => verbs?.includes('scale'))
    await untilEqual(() => findScalable() !== undefined, true)
    const scale = async (replicas?: number) =>
      (await dashboard.post('/preview', { verb: 'scale', id: findScalable()?.id, replicas }))
        .statusCode
    assert.deepEqual([await scale(), await scale(1_001), await scale(2)], [400, 400, 200])
  })

  test('keeps the failure of an action for each page until it is dismissed, and prints it', async () => {
    const { members, hosts, services } = createShop()
    const answers = { '/hosts': () => hosts, '/projects': () => ({ services }) }
    using dashboard = await startDashboard(fakeCluster([...members, member('a')], answers), true)
    const first = await dashboard.view()
    await dashboard.post('/act', { verb: 'scale', id: 'service/shop/web', replicas: 3 })
    first.leave()
    const { last } = await dashboard.view()
    const shown = () => last()?.outcomes?.map(({ level, title, text }) => [level, title, text])
    const failure = ['down', 'Scale shop/web to 3', 'the fake cluster has no engine']
    await untilEqual(shown, [failure])
    await dashboard.post('/act', { verb: 'restart', id: 'child/a/app' })
    await untilEqual(shown, [['ok', 'Restart a/app', 'done'], failure])
    await dashboard.post('/dismiss', { id: last()?.outcomes?.[1]?.id })
    await untilEqual(shown, [['ok', 'Restart a/app', 'done']])
    assert.equal(dashboard.actions[1], `scale shop/web=3 has failed: ${failure[2]}`)
  })

  test('refuses an action and its preview while no node answers', async () => {
    let isDown = false
    const node = (target: Member) => (isDown ? assert.fail('it is down') : nodeStatus(target))
    using dashboard = await startDashboard(fakeCluster([member('a')], { '/node': node }), true)
    const { last } = await dashboard.view()
    isDown = true
    await untilEqual(() => last()?.lost !== undefined, true)
    for (const path of ['/preview', '/act'])
      assert.deepEqual(
        await json(await dashboard.post(path, { verb: 'restart', id: 'child/a/app' })),
        { detail: 'nothing can be changed while no node answers' },
      )
    assert.deepEqual([dashboard.actions, dashboard.nodes.posted], [[], []])
  })

  test('queries no node while there is no viewer', async () => {
    using dashboard = await startDashboard()
    assert.equal(dashboard.nodes.openLinks(), 0)
    const { leave } = await dashboard.view()
    assert.equal(dashboard.nodes.openLinks(), 1)
    leave()
    await untilEqual(dashboard.nodes.openLinks, 0)
  })

  test('shows more nodes than it watches, even if one sends an invalid response', async () => {
    const members = ['a', ...Array.from({ length: 20 }, (_, index) => `n${index}`)].map((name) =>
      member(name),
    )
    using dashboard = await startDashboard(
      fakeCluster(members, {
        '/node': (target) => ({
          ...nodeStatus(target),
          ...(target.name === 'n3' && { children: [null] }),
        }),
      }),
    )
    const { items } = await dashboard.view()
    await untilEqual(() => [...items.values()].filter(({ kind }) => kind === 'child').length, 20)
    await untilEqual(() => items.get('node/n3')?.level, 'warn')
  })

  test('uses TLS beyond this machine, and never listens on all addresses', () => {
    assert.deepEqual(parseListenAddress('7000'), {
      listenAddress: { host: '127.0.0.1', port: 7000 },
    })
    assert.match(parseListenAddress('10.0.0.5').certificate ?? '', /BEGIN CERTIFICATE/)
    for (const invalid of ['0.0.0.0', '[::]:80', '70000', 'desk', 'desk:80', ''])
      assert.throws(() => parseListenAddress(invalid), { code: 'usage' })
  })
})
