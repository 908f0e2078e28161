import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatPublishedPorts, listNodeViews } from '../../../src/cli/engine/node-views.ts'
import { formatChildReason } from '../../../src/cli/output/node-table.ts'
import { childContainer, container, fakeEngine, id } from './fake-engine.ts'

describe('the view of an engine', () => {
  const status = {
    id: 'web-a.123456',
    name: 'web-a',
    role: 'web',
    cluster: 'default',
    phase: 'up',
    warnings: ['careful'],
    children: [
      {
        name: 'app',
        container: 'app_app_a',
        image: 'app',
        state: 'backoff',
        restarts: 3,
        last_reason: 'exited with code 1',
        next_try: '2030-01-01T00:00:10.000Z',
        warnings: [],
      },
      {
        name: 'nginx',
        container: 'nginx_app_a',
        image: 'nginx',
        state: 'waiting',
        restarts: 0,
        waiting_for: ['role mysql'],
        warnings: [],
      },
    ],
  }
  const boot = {
    id: 'web-a.123456',
    name: 'web-a',
    role: 'web',
    cluster: 'default',
    rpcAuth: 'secret',
  }
  const files = { [`${id('a')} status.json`]: status, [`${id('a')} boot.json`]: boot }
  const app = childContainer(id('a'), 'app', { State: 'exited' })

  test('shows children as their node sees them, those that wait to be made too', async () => {
    const [shown] = await listNodeViews(fakeEngine([container({}), app], files))
    assert.equal(shown?.node, 'web-a')
    assert.equal(shown?.phase, 'up')
    assert.deepEqual(shown?.warnings, ['careful'])
    assert.deepEqual(
      shown?.children.map(({ name, state }) => [name, state]),
      [
        ['app', 'backoff'],
        ['nginx', 'waiting'],
      ],
    )
    assert.doesNotMatch(JSON.stringify(shown), /secret/)
  })

  test('reads one file of each node that tells its status', async () => {
    const asked = fakeEngine([container({}), app], files)
    const read: string[] = []
    const readText = (container: string, path: string) => {
      read.push(path)
      return asked.readText(container, path)
    }
    const [shown] = await listNodeViews({ ...asked, readText })
    assert.equal(shown?.id, 'web-a.123456')
    assert.deepEqual(read, ['/run/serfnode/status.json'])
  })

  test('says why a node ends at each start, which cannot report it', async () => {
    const log = 'serfnode: /serfnode.yml:3:5: unknown key "enviroment"\nagain\n'
    const ends = fakeEngine([container({ State: 'restarting' as never })], {}, log)
    const [shown] = await listNodeViews(ends)
    assert.deepEqual(shown?.warnings, ['/serfnode.yml:3:5: unknown key "enviroment"'])
  })

  test('shows the children of a stopped node as their containers are', async () => {
    const [shown] = await listNodeViews(fakeEngine([container({ State: 'exited' }), app], files))
    assert.equal(shown?.state, 'exited')
    assert.equal(shown?.phase, undefined)
    assert.deepEqual(
      shown?.children.map(({ name, state }) => [name, state]),
      [
        ['app', 'stopped'],
        ['nginx', 'not created'],
      ],
    )
  })

  test('shows the replicas that go on while the node of their host is stopped', async () => {
    const Labels = { 'io.serfnode.replica': 'shop/app/1' }
    const replica = container({ Id: id('b'), Names: ['/app_app_a'], Command: 'run', Labels })
    const [shown] = await listNodeViews(
      fakeEngine([container({ State: 'exited' }), replica], files),
    )
    assert.equal(shown?.children[0]?.state, 'running')
  })

  test('shows children whose node is gone', async () => {
    const [shown, ...more] = await listNodeViews(fakeEngine([childContainer(id('f'), 'app')], {}))
    assert.deepEqual([shown?.node, shown?.state, more.length], ['gone-1', 'gone', 0])
    assert.match(shown?.warnings[0] ?? '', /serfnode gc/)
  })

  test('shows a node whose status is not to be understood by its containers', async () => {
    const odd = { [`${id('a')} status.json`]: { children: 'many' } }
    const [shown] = await listNodeViews(fakeEngine([container({}), app], odd))
    assert.deepEqual(
      shown?.children.map(({ name }) => name),
      ['app'],
    )
  })

  test('says why a child does not run, and when it is tried again', () => {
    const [backoff, waiting] = status.children
    const now = Date.parse('2030-01-01T00:00:00Z')
    assert.equal(formatChildReason(backoff as never, now), 'exited with code 1; next try in 10s')
    assert.equal(formatChildReason(waiting as never, now), 'waits for role mysql')
    const again = { ...backoff, state: 'running', next_try: undefined }
    assert.equal(formatChildReason(again as never, now), 'before: exited with code 1')
    assert.equal(formatChildReason({ ...again, last_reason: undefined } as never, now), '')
  })

  test('shows each published port once', () => {
    const port = { PrivatePort: 80, PublicPort: 8080, Type: 'tcp' }
    const Ports = [
      { ...port, IP: '0.0.0.0' },
      { ...port, IP: '::' },
      { PrivatePort: 53, PublicPort: 53, Type: 'udp', IP: '127.0.0.1' },
      { PrivatePort: 7946, Type: 'tcp' },
    ]
    assert.deepEqual(formatPublishedPorts({ Ports }), ['127.0.0.1:53/udp', '8080->80'])
  })
})
