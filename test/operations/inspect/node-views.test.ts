import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listWarnings } from '../../../src/lib/steps.ts'
import {
  formatPublishedPorts,
  listNodeViews,
  withHostNames,
} from '../../../src/operations/inspect/node-views.ts'
import { formatChildReason } from '../../../src/views/text/task-reason.ts'
import { childContainer, container, fakeEngine, id } from '../../connect/fake-engine.ts'

describe('the node views of an engine', () => {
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

  test('show children as their node reports them, including those not created yet', async () => {
    const [view] = await listNodeViews(fakeEngine([container({}), app], files))
    assert.equal(view?.node, 'web-a')
    assert.equal(view?.phase, 'up')
    assert.deepEqual(view?.warnings, ['careful'])
    assert.deepEqual(
      view?.children.map(({ name, state }) => [name, state]),
      [
        ['app', 'backoff'],
        ['nginx', 'waiting'],
      ],
    )
    assert.doesNotMatch(JSON.stringify(view), /secret/)
  })

  test('need one file read per node that has a status', async () => {
    const engine = fakeEngine([container({}), app], files)
    const read: string[] = []
    const readText = (container: string, path: string) => {
      read.push(path)
      return engine.readText(container, path)
    }
    const [view] = await listNodeViews({ ...engine, readText })
    assert.equal(view?.id, 'web-a.123456')
    assert.deepEqual(read, ['/run/serfnode/status.json'])
  })

  test('show why a node exits at every start, from its log', async () => {
    const log = 'serfnode: /serfnode.yml:3:5: unknown key "enviroment"\nagain\n'
    const crashing = fakeEngine([container({ State: 'restarting' as never })], {}, log)
    const [view] = await listNodeViews(crashing)
    assert.deepEqual(view?.warnings, ['/serfnode.yml:3:5: unknown key "enviroment"'])
  })

  test('show the children of a stopped node with the states of their containers', async () => {
    const [view] = await listNodeViews(fakeEngine([container({ State: 'exited' }), app], files))
    assert.equal(view?.state, 'exited')
    assert.equal(view?.phase, undefined)
    assert.deepEqual(
      view?.children.map(({ name, state }) => [name, state]),
      [
        ['app', 'stopped'],
        ['nginx', 'not created'],
      ],
    )
  })

  test('show replicas that keep running while the node of their host is stopped', async () => {
    const Labels = { 'io.serfnode.replica': 'shop/app/1' }
    const replica = container({ Id: id('b'), Names: ['/app_app_a'], Command: 'run', Labels })
    const [view] = await listNodeViews(fakeEngine([container({ State: 'exited' }), replica], files))
    assert.equal(view?.children[0]?.state, 'running')
  })

  test('show the children of a removed node', async () => {
    const [view, ...more] = await listNodeViews(fakeEngine([childContainer(id('f'), 'app')], {}))
    assert.deepEqual([view?.node, view?.state, more.length], ['gone-1', 'gone', 0])
    assert.match(listWarnings(view!).join(), /serfnode gc/)
  })

  test('fall back to the containers if the status of a node is invalid', async () => {
    const invalid = { [`${id('a')} status.json`]: { children: 'many' } }
    const [view] = await listNodeViews(fakeEngine([container({}), app], invalid))
    assert.deepEqual(
      view?.children.map(({ name }) => name),
      ['app'],
    )
  })

  test('show why a child is not running, and when it will be retried', () => {
    const [backoff, waiting] = status.children
    const now = Date.parse('2030-01-01T00:00:00Z')
    assert.equal(formatChildReason(backoff as never, now), 'exited with code 1; next try in 10s')
    assert.equal(formatChildReason(waiting as never, now), 'waits for role mysql')
    const restarted = { ...backoff, state: 'running', next_try: undefined }
    assert.equal(formatChildReason(restarted as never, now), 'before: exited with code 1')
    assert.equal(formatChildReason({ ...restarted, last_reason: undefined } as never, now), '')
  })

  test("give the node of a host, and only that, the host's name", async () => {
    const named = async (role: string) => {
      const engine = fakeEngine([container({ State: 'exited' })], {
        [`${id('a')} status.json`]: { ...status, role },
        'a boot.json': { ...boot, role, host: 'h3' },
      })
      return (await withHostNames(engine, await listNodeViews(engine)))[0]?.node
    }
    assert.deepEqual([await named('host'), await named('web')], ['h3', 'web-a'])
  })

  test('show each published port once', () => {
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
