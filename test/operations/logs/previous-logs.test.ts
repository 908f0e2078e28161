import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { createNodeClient } from '../../../src/connect/api/node-client.ts'
import { chooseFailureLog } from '../../../src/operations/logs/failure-logs.ts'
import { createPreviousLogReader } from '../../../src/operations/logs/previous-logs.ts'
import { createStockedHost, serviceView } from '../../cli/stocked-host.ts'
import { previousLog } from '../../runtime/logs/previous-log.ts'

const openShop = async (t: TestContext) => {
  const host = createStockedHost(t, 'name: shop\nservices: { web: { image: app } }')
  Object.assign(host.docker, {
    readText: async () => undefined,
    async *logs() {
      yield { stream: 'stdout', data: Buffer.from('2027-01-15T09:00:00Z live\n') }
    },
  })
  await host.startNode()
  const web = await host.replica('shop/web/1')
  await host.replica('shop/db/1')
  host.answers['/v1/projects'] = { services: ['shop/web', 'shop/db'].map(serviceView) }
  host.answers['/v1/previous-logs'] = previousLog()
  return { ...host, web }
}

test('several names print each container once, and without --since no saved log is asked for', async (t) => {
  const { succeed, requests, refuses } = await openShop(t)
  assert.equal(await succeed('logs web db web.1'), 'shop/db-1  | live\nshop/web-1 | live\n')
  assert.equal(await succeed('logs shop/web'), 'live\n')
  assert.doesNotMatch(requests.join(), /previous/)
  await refuses('logs -f web nothing', /nothing/)
})

test('--since adds removed containers, and does not repeat a failed one that exists', async (t) => {
  const { succeed, answers, web } = await openShop(t)
  assert.equal(await succeed('logs shop/web --since 1'), 'no database\nlive\n')
  assert.equal(await succeed('logs shop/db --since 1'), 'live\n')
  assert.match(await succeed('logs --since 1'), /no database/)
  answers['/v1/previous-logs'] = previousLog({ id: web, removed: false })
  assert.equal(await succeed('logs shop/web --since 1'), 'live\n')
})

test('--since still prints the existing containers while the node is stopped', async (t) => {
  const { succeed, docker } = await openShop(t)
  await docker.stopContainer('serfnode-host', { timeoutS: 1 })
  assert.match(await succeed('logs --since 1'), /live.*replaced containers are left out/s)
})

test('--previous names the host, the ending, and the release as history does', async (t) => {
  const { succeed, answers } = await openShop(t)
  const twin = (host: string) => ({ project: 'shop', service: 'web', number: 2, id: host, host })
  answers['/v1/releases'] = { releases: [twin('h1'), twin('h2')] }
  answers['/v1/previous-logs'] = previousLog({ release_id: 'h2' })
  assert.equal(
    await succeed('logs --previous web'),
    '==> shop/web-1 on h1, release 2@h2: exited with code 1 at 2027-01-15T08:00:02Z\nshop/web-1 | no database\n',
  )
})

test("--previous does not show another project's namesake, and refuses what it cannot do", async (t) => {
  const { succeed, refuses, answers } = await openShop(t)
  answers['/v1/previous-logs'] = previousLog({ project: 'blog' })
  assert.match(await succeed('logs --previous web'), /^no replaced or failed container/)
  await refuses('logs --previous wbe', /known services: blog\/web, shop\/db, shop\/web/)
  await refuses('logs --previous -f', /does not go with --follow/)
  await refuses('logs --previous --node h1', /does not go with --node/)
})

test('a host that refuses or sends nonsense is named once, and the others are read', async () => {
  const { signal } = new AbortController()
  const host = (name: string, status: number, body: object) => ({
    name,
    connect: async () =>
      createNodeClient(
        async () => ({ status, body: Readable.from([Buffer.from(JSON.stringify(body))]) }),
        { signal },
      ),
  })
  const notes: string[] = []
  const hosts = [
    host('h1', 200, previousLog()),
    host('h2', 404, { code: 'no-route' }),
    host('h3', 200, { lines: 1 }),
  ]
  const reader = createPreviousLogReader(hosts, (note) => notes.push(note))
  await reader.query({})
  assert.equal((await reader.query({})).length, 1)
  assert.match(notes.sort().join('\n'), /^.*h2 are left out: .*\n.*h3 are left out: .*format$/)
})

test('the lines of a failure come from a failed container of its latest release', () => {
  const logs = [
    { id: 'this', release: 4 },
    { id: 'healthy sibling', release: 4, failed: false },
    { id: 'earlier attempt', release: 2 },
    { id: 'other version', release: 5, version: 'v1' },
  ].map((changes) => ({ ...previousLog(changes), host: 'h1' }))
  const trouble = { version: 'v2', reason: 'is unhealthy', lines: [] }
  assert.equal(chooseFailureLog({ name: 'web', trouble }, logs)?.id, 'this')
})
