import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { type IncomingMessage, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import { splitStream } from '../../src/api/client/stream-parsing.ts'
import { parseListenAddress } from '../../src/cli/dashboard/listen-address.ts'
import type { DashboardItem, DashboardUpdate } from '../../src/dashboard/protocol.ts'
import { serveDashboard } from '../../src/dashboard/server/serve-dashboard.ts'
import { createSessions } from '../../src/dashboard/server/sessions.ts'
import { untilEqual } from '../support/eventually.ts'
import { fakeCluster, member, nodeStatus } from './fake-cluster.ts'

const served = async (nodes = fakeCluster([member('a')]), mayControl = false) => {
  const end = new AbortController()
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-page-'))
  for (const name of ['index.html', 'main.js', 'style.css']) await writeFile(join(folder, name), '')
  const page = await serveDashboard({
    ...parseListenAddress(),
    links: nodes.links,
    folder,
    mayControl,
    onDeed: () => {},
    signal: end.signal,
  })
  await rm(folder, { recursive: true })
  const { origin, hash } = new URL(page.invite())
  let session = ''
  const post = async (path: string, body = {}, more = {}): Promise<IncomingMessage> => {
    const headers = {
      'content-type': 'application/json',
      authorization: `Bearer ${session}`,
      ...more,
    }
    return (
      await once(
        request(origin + path, { method: 'POST', headers, agent: false }).end(JSON.stringify(body)),
        'response',
      )
    )[0]
  }
  ;({ session } = (await json(await post('/session', { code: hash.slice('#code='.length) }))) as {
    session: string
  })
  const look = async () => {
    const answer = await post('/news')
    const items = new Map<string, DashboardItem>()
    const follow = async () => {
      for await (const line of splitStream(answer.setEncoding('utf8'), '\n')) {
        for (const one of (JSON.parse(line) as DashboardUpdate | null)?.items ?? [])
          items.set(one.id, one)
      }
    }
    follow().catch(() => {})
    await untilEqual(() => items.has('child/a/app'), true)
    return { items, leave: () => answer.destroy() }
  }
  return { nodes, post, look, [Symbol.dispose]: () => end.abort() }
}

describe('the page', () => {
  test('has addresses that work once and for a minute', () => {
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

  test('answers neither without a session, nor to another site, port or name', async () => {
    using page = await served()
    const strangers = [
      { authorization: '' },
      { origin: 'http://127.0.0.1:8080' },
      { 'sec-fetch-site': 'cross-site' },
      { host: 'other.example' },
    ]
    for (const path of ['/news', '/details', '/log', '/preview', '/act']) {
      const answers = await Promise.all(strangers.map((headers) => page.post(path, {}, headers)))
      assert.deepEqual(
        answers.map(({ statusCode }) => statusCode),
        [401, 403, 403, 421],
      )
    }
  })

  test('gives orders only with the right "control", and only those that fit', async () => {
    for (const mayControl of [false, true]) {
      using page = await served(undefined, mayControl)
      await page.look()
      for (const verb of ['restart', 'drain', 'keys/rotate'])
        await page.post('/act', { verb, id: 'child/a/app' })
      assert.deepEqual(page.nodes.posted, mayControl ? ['/children/app/restart'] : [])
    }
  })

  test('asks no node while nobody looks', async () => {
    using page = await served()
    assert.equal(page.nodes.openLinks(), 0)
    const { leave } = await page.look()
    assert.equal(page.nodes.openLinks(), 1)
    leave()
    await untilEqual(page.nodes.openLinks, 0)
  })

  test('shows all of more nodes than it watches, though one answers nonsense', async () => {
    const members = ['a', ...Array.from({ length: 20 }, (_, at) => `n${at}`)].map((name) =>
      member(name),
    )
    using page = await served(
      fakeCluster(members, {
        '/node': (of) => ({ ...nodeStatus(of), ...(of.name === 'n3' && { children: [null] }) }),
      }),
    )
    const { items } = await page.look()
    await untilEqual(() => [...items.values()].filter(({ kind }) => kind === 'child').length, 20)
    await untilEqual(() => items.get('node/n3')?.level, 'warn')
  })

  test('is encrypted beyond this machine, and never on all addresses', () => {
    assert.deepEqual(parseListenAddress('7000'), { place: { host: '127.0.0.1', port: 7000 } })
    assert.match(parseListenAddress('10.0.0.5').certificate ?? '', /BEGIN CERTIFICATE/)
    for (const wrong of ['0.0.0.0', '[::]:80', '70000', 'desk', ''])
      assert.throws(() => parseListenAddress(wrong), { code: 'usage' })
  })
})
