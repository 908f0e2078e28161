import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { createAgentEvents } from '../../../src/agent/events/events.ts'
import type { BootRecord } from '../../../src/agent/node/boot.ts'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import { createLocalNodeState } from '../../../src/cluster/catalog/local-node-state.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { ADVERTISED } from '../node/advertised-fixture.ts'

const boot: BootRecord = {
  id: 'web-1.abc123',
  name: 'web-1',
  cluster: 'test',
  role: 'web',
  rpcAuth: '',
  ...ADVERTISED,
  timestamp: '1.000',
  hostUp: 1,
}

describe('the events of a node', () => {
  let dir: string
  let files = 0
  before(() => {
    dir = mkdtempSync(join(tmpdir(), 'sn-events-'))
  })
  after(() => rmSync(dir, { recursive: true }))

  const createNode = ({ path = join(dir, `${files++}`), isAgentRestart = false } = {}) => {
    const raised: string[] = []
    const heard: string[] = []
    const catalog = createCatalog({ self: boot.id })
    const ended = new AbortController()
    const events = createAgentEvents({
      boot,
      isAgentRestart,
      catalog,
      localNode: createLocalNodeState({ service_port: 0 }, boot),
      path,
      bodies: `${path}-bodies`,
      session: () => ({
        commands: () => ({
          event: async (name, payload) => {
            raised.push(`${name} ${Buffer.from(payload).toString().split('"')[3]}`)
          },
          query: () => assert.fail(),
        }),
        respond: async () => {},
        isSettled: () => true,
      }),
      handlers: {
        dispatch: ({ id }) => heard.push(id),
        answer: async () => undefined,
      },
      channel: { fetch: () => assert.fail(), isOpen: () => false },
      log: recordingLogger(),
      signal: ended.signal,
    })
    return { path, raised, heard, catalog, events, end: () => ended.abort() }
  }
  const running = { processes: [{ name: 'app', state: 'running' as const, failures: 0 }], up: true }
  const waiting = { processes: [], up: false }
  const listed = (name: string): ListedMember => ({
    name: `${name}.abc123`,
    addr: '10.0.0.1',
    port: 7946,
    status: 'alive',
    tags: { name, role: 'web', timestamp: '1.000' },
  })

  test('begin with `start` once Serf and the children are up, in either order', () => {
    for (const isChildrenFirst of [true, false]) {
      const { events, heard } = createNode()
      const steps = [events.onSerfUp, () => events.updateChildren(running)]
      events.updateChildren(waiting)
      for (const step of isChildrenFirst ? steps.reverse() : steps) {
        assert.deepEqual(heard, [])
        step()
      }
      events.updateChildren(waiting)
      events.updateChildren(running)
      events.onSerfUp()
      assert.deepEqual(heard, ['start-1'])
    }
  })

  test('have no second `start` after an agent restart', () => {
    const first = createNode()
    first.events.onSerfUp()
    first.events.updateChildren(running)
    const second = createNode({ path: first.path, isAgentRestart: true })
    second.events.onSerfUp()
    second.events.updateChildren(running)
    assert.deepEqual([first.heard, second.heard], [['start-1'], []])
  })

  test('do not assume that the node is alone before a restarted agent knows the members', () => {
    const query = {
      type: 'query',
      id: 1,
      name: 'load',
      ltime: 7,
      payload: Buffer.alloc(0),
    } as const
    const first = createNode()
    first.events.message(query)
    const second = createNode({ path: first.path, isAgentRestart: true })
    second.events.message(query)
    assert.equal(second.events.history.last, 1, 'the query was received before')
    second.catalog.apply([listed('web-1')])
    second.events.message({ ...query, payload: Buffer.from('x') })
    assert.equal(second.events.history.last, 2)
  })

  test('report on the children only once another member can receive it', async () => {
    const { events, raised, catalog, end } = createNode()
    const done = events.components.supervisor()
    events.updateChildren(running)
    catalog.apply([listed('web-1')])
    events.onSerfUp()
    await new Promise((next) => setImmediate(next))
    assert.deepEqual(raised, [])
    catalog.apply([listed('web-1'), listed('web-2')])
    await eventually(() => assert.deepEqual(raised, ['supervisor PROCESS_STATE_RUNNING']))
    end()
    await done
  })
})
