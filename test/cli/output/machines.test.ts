import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { toMemberRow } from '../../../src/cli/commands/inspect/members.ts'
import { formatEvent } from '../../../src/cli/events/format-event.ts'
import { fetchMachines } from '../../../src/operations/inspect/fetch-machines.ts'
import { type Machines, NO_MACHINES, toMemberName } from '../../../src/views/text/machines.ts'
import { serfnode } from '../harness.ts'

const member = (name: string, status: string, work?: string) => ({
  id: `${name}.000001`,
  name,
  role: work ? 'host' : 'web',
  addr: '10.0.0.1',
  status,
  tags: { ...(work && { work }) },
})

const members = [
  member('web-1', 'alive'),
  member('host-222222', 'alive', 'b'),
  member('host-76c618', 'failed', 'c'),
]
const hosts = [
  { id: 'b', name: 'h2', member: 'host-222222.000001', state: 'drained' },
  { id: 'c', name: 'h3', member: 'host-76c618.000001', state: 'gone' },
]
const machines = { hosts, members } as unknown as Machines

describe('commands in a node whose cluster has hosts', () => {
  const runDir = mkdtempSync(join(tmpdir(), 'sn-cli-machines-'))
  const status = (name: string, role: string) => ({
    id: `${name}.000001`,
    name,
    role,
    cluster: 'shop',
    phase: 'up',
  })
  const memberList = { self: 'web-1.000001', stale: false, members }
  const responses: Record<string, object> = {
    '/v1/members': memberList,
    '/v1/nodes/host-222222.000001/hosts': { hosts },
    '/v1/nodes/host-222222/members': memberList,
    '/v1/nodes/host-222222/node': status('host-222222', 'host'),
    '/v1/nodes/host-222222.000001/node': status('host-222222', 'host'),
    '/v1/nodes/web-1.000001/node': status('web-1', 'web'),
  }
  const agent = createServer(({ url = '' }, response) => {
    const body = responses[url]
    response.writeHead(body ? 200 : 404)
    response.end(JSON.stringify(body ?? { code: 'no-route', detail: 'there is no such member' }))
  })
  before(async () => {
    writeFileSync(join(runDir, 'boot.json'), JSON.stringify(status('web-1', 'web')))
    await once(agent.listen(join(runDir, 'control.sock')), 'listening')
  })
  after(() => {
    agent.close()
    rmSync(runDir, { recursive: true })
  })
  const docker = () => Promise.reject(new Error('no engine'))
  const run = async (...argv: string[]) =>
    (await serfnode(argv, { inNode: true, runDir, docker })).stdout

  test("status takes the host's name or the node's, and prints the host's", async () => {
    const text = await run('status', 'h2')
    assert.match(text, /^node +h2\nstate +drained$/m)
    assert.match(text, /^cluster +shop: 2 up, 1 unreachable \(h3\)$/m)
    assert.equal(await run('status', 'host-222222'), text)
  })

  test("status --json keeps the node's name and Serf's statuses", async () => {
    const { name, phase, failed, members } = JSON.parse(await run('status', 'h2', '--json'))
    assert.deepEqual([name, phase, failed], ['host-222222', 'up', ['host-76c618']])
    assert.deepEqual(members, { alive: 2, failed: 1, left: 0 })
  })

  test('ps names the hosts, for one node and for the cluster', async () => {
    assert.match(await run('ps', '--node', 'h2'), /^h2 +drained /m)
    assert.match(await run('ps', '--cluster'), /^h2 +drained\nh3 +unreachable\nweb-1 +up$/m)
  })

  test('there are no hosts, and no error, if the agent is down', async () => {
    const { signal } = new AbortController()
    assert.equal(await fetchMachines({ runDir: '/nowhere', signal }), NO_MACHINES)
  })
})

test('the rows of members have the names and states of the hosts', () => {
  const rows = members.map((entry) => toMemberRow(entry as never, machines))
  assert.deepEqual(
    rows.map(({ name, state }) => `${name} ${state}`),
    ['web-1 up', 'h2 drained', 'h3 unreachable'],
  )
})

test('an event names the hosts', () => {
  const record = { index: 1, time: '', type: 'member-failed', members: [members[2]], handled: [] }
  assert.match(formatEvent(record as never, { paint: (_, text) => text }, machines), / {2}h3$/)
})

test("a member's own name wins over a host's, and an ambiguous host name is not resolved", () => {
  assert.equal(toMemberName(machines, 'h3'), 'host-76c618')
  assert.equal(
    toMemberName({ ...machines, members: [...members, member('h3', 'alive')] }, 'h3'),
    'h3',
  )
  assert.equal(
    toMemberName({ ...machines, hosts: [...machines.hosts, ...machines.hosts] }, 'h3'),
    'h3',
  )
})
