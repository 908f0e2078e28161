import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { renderReport } from '../../../src/cli/output/node-report.ts'
import { renderNodes } from '../../../src/cli/output/node-table.ts'
import { displayWidth } from '../../../src/lib/terminal/text-width.ts'
import {
  countMembers,
  hiddenServiceReason,
  type NodeReport,
} from '../../../src/operations/inspect/collect-report.ts'
import type { EngineNodeView } from '../../../src/operations/inspect/node-views.ts'
import type { ReportedChild } from '../../../src/views/node-status.ts'

const NOW = Date.parse('2030-01-01T00:01:00Z')
const paint = (_: unknown, text: string): string => text
const MISSING = 'image registry.example.org/team/a-very-long-name:2024.11.3 is not here'
const LONG_WARNING =
  'join 10.99.99.99:7946: no answer, and a long tale of why that may well be so today'

const child = (name: string, change: Partial<ReportedChild> = {}): ReportedChild => ({
  name,
  container: `${name}_app_the-container-of-the-shop`,
  image: 'registry.example.org/team/some-image:2024.11.3',
  state: 'running',
  since: '2030-01-01T00:00:00Z',
  restarts: 0,
  warnings: [],
  ...change,
})

const children = [
  child('app'),
  child('crasher', { state: 'backoff', restarts: 12, last_reason: 'exited with code 3' }),
  child('a-child-of-a-very-long-name-indeed', { state: 'backoff', last_reason: MISSING }),
  child('reports', { state: 'waiting', waiting_for: ['role mysql', 'role reporting-database'] }),
]

const node: EngineNodeView = {
  id: 'the-database-of-the-shop-08b7fd.5e8b8f',
  node: 'the-database-of-the-shop-08b7fd',
  container: 'the-container-of-the-shop',
  state: 'running',
  phase: 'up',
  image: 'registry.example.org/team/my_shop:2024.11.3',
  ports: ['127.0.0.1:18443->443', '18080->80'],
  warnings: [LONG_WARNING],
  children,
}

const report: NodeReport = {
  id: 'web-1.5e8b8f',
  name: 'web-1',
  role: 'web',
  cluster: 'shop',
  phase: 'up',
  version: '1.0.0',
  timestamp: '1893455940',
  container: 'web1',
  serf_ip: '172.17.0.2',
  serf_port: '7946',
  service_port: '0',
  ports: { '53/udp': ['53'], '80/tcp': ['8080'] },
  hidden: 'not running: crasher',
  members: { alive: 3, failed: 1, left: 0 },
  failed: ['db-123456'],
  agent: { state: 'up' },
  serf: { state: 'up' },
  warnings: [LONG_WARNING],
  children,
}

const squeezed = (text: string): string => text.replace(/\s+/g, '')

/** At any width, states and reasons must be complete. */
const assertReadable = (text: string, columns: number): void => {
  for (const line of text.split('\n'))
    assert.ok(displayWidth(line) <= columns, `${columns}: ${line}`)
  for (const state of ['running', 'backoff', 'waiting']) assert.match(text, new RegExp(`${state} `))
  for (const reason of [
    MISSING,
    LONG_WARNING,
    'exited with code 3',
    'role mysql, role reporting-database',
  ]) {
    assert.ok(squeezed(text).includes(squeezed(reason)), `${columns}: ${reason} in\n${text}`)
  }
}

describe('the table of nodes', () => {
  test('is readable in 80 columns, and in 200', () => {
    for (const columns of [80, 100, 200]) {
      assertReadable(renderNodes([node], { columns, paint }, NOW), columns)
    }
  })

  test('is a tree on a terminal, and has self-contained lines elsewhere', () => {
    const [title, , tree] = renderNodes([node], { columns: 80, paint }, NOW).split('\n')
    assert.match(title ?? '', /^NODE +STATE +RESTARTS +CONTAINER/)
    assert.match(tree ?? '', /^ {4}join 10/)
    const lines = renderNodes([node], { columns: undefined, paint }, NOW).split('\n')
    assert.equal(lines.length, 7)
    assert.match(lines[2] ?? '', /^the-database-of-the-shop-08b7fd\/app +running +0 +app_app_the/)
  })

  test('keeps the end of names that are too long', () => {
    const other = { ...node, node: 'the-database-of-the-shop-999999', children: [] }
    const text = renderNodes([{ ...node, children: [] }, other], { columns: 44, paint }, NOW)
    assert.match(text, /…\S*08b7fd/)
    assert.match(text, /…\S*999999/)
  })
})

describe('the status of a node', () => {
  test('is readable in 80 columns, and in 200', () => {
    for (const columns of [80, 200]) {
      assertReadable(renderReport(report, { columns, paint }, NOW), columns)
    }
  })

  test('shows its identity, its cluster and what it advertises', () => {
    const lines = renderReport(report, { columns: 200, paint }, NOW).split('\n')
    assert.deepEqual(lines.slice(0, 8), [
      'node       web-1 (container web1)',
      'state      up, started 2m ago',
      'id         web-1.5e8b8f, Serfnode 1.0.0',
      'role       web',
      'cluster    shop: 3 up, 1 unreachable (db-123456)',
      'address    172.17.0.2:7946',
      'service    hidden, not running: crasher',
      'ports      53/udp, 8080->80',
    ])
    const text = renderReport(
      { ...report, service_ip: '10.0.0.1', service_port: '80' },
      { columns: 200, paint },
      NOW,
    )
    assert.match(text, /^service +10\.0\.0\.1:80$/m)
  })

  test('shows its reachability and its relay', () => {
    const reachLine = (change: object): string =>
      renderReport({ ...report, ...change }, { columns: 200, paint }, NOW).split('\n')[5] ?? ''
    assert.equal(reachLine({ reach: 'engine' }), 'reach      engine 172.17.0.2:7946')
    const hosts = { reach: 'hosts', relay: 'web1_relay', serf_ip: '10.0.0.5' }
    assert.equal(reachLine(hosts), 'reach      hosts 10.0.0.5:7946; relay web1_relay')
  })

  test('shows how many members it sees, and which are unreachable since when', () => {
    const details = { role: 'db', state: 'cut or dead', since: '2030-01-01T00:00:20Z' }
    const missing = [
      { id: 'db-2.b', name: 'db-2', ...details },
      { id: 'db-3.c', name: 'db-3', ...details, state: 'no gossip' },
    ]
    const partition = { split: true, isolated: false, seen: 3, known: 5, missing }
    const line = (change: object): string => {
      const changed = { ...report, partition: { ...partition, ...change } }
      const lines = renderReport(changed, { columns: 200, paint }, NOW).split('\n')
      return lines.find((text) => text.startsWith('network')) ?? ''
    }
    const sees =
      'this node sees 3 of 5 members; db-2 unreachable for 40s (no answer); db-3 unreachable for 40s (it answers, but not by gossip)'
    assert.equal(line({}), `network    ${sees}`)
    assert.equal(line({ isolated: true }), `network    this node itself is isolated; ${sees}`)
    assert.match(line({ known: 15 }), /; 10 more$/)
    assert.equal(line({ split: false, missing: [] }), '')
  })

  test('shows which process is down, and how stale the report is', () => {
    const since = '2030-01-01T00:00:30Z'
    const broken: NodeReport = {
      ...report,
      agent: { state: 'silent', since },
      serf: { state: 'down', since, reason: 'query serf: connection refused' },
    }
    delete broken.members
    const text = renderReport(broken, { columns: 200, paint }, NOW)
    assert.match(text, /^cluster +shop: serf does not answer$/m)
    assert.match(text, /^agent +silent for 30s; .* are from its last report$/m)
    assert.match(text, /^serf +down for 30s; query serf: connection refused$/m)
  })

  test('works for an older node that reports less, and without children', () => {
    const { id, name, role, cluster, phase, agent, serf } = report
    const old: NodeReport = {
      id,
      name,
      role,
      cluster,
      phase,
      agent,
      serf,
      warnings: [],
      children: [],
    }
    assert.equal(renderReport(old, { columns: 80, paint }, NOW).split('\n').length, 6)
  })

  test('escapes control characters', () => {
    const hostile = { ...report, warnings: ['\u001b[2J'], failed: ['x\u001b[2J'], role: 'a\nb' }
    assert.doesNotMatch(renderReport(hostile, { columns: 80, paint }, NOW), /\u001b/)
  })

  test('says why its service is hidden', () => {
    const reason = (change: object) => hiddenServiceReason({ ...report, ...change })
    assert.equal(reason({ service_ip: '10.0.0.1' }), undefined)
    assert.equal(reason({}), 'not running: crasher, a-child-of-a-very-long-name-indeed, reports')
    const five = ['a', 'b', 'c', 'd', 'e'].map((name) => child(name, { state: 'waiting' }))
    assert.equal(reason({ children: five }), 'not running: a, b, c and 2 more')
    assert.equal(reason({ phase: 'stopping' }), 'the node stops')
    assert.equal(reason({ children: [] }), 'it has just come up')
    assert.equal(reason({ children: [], phase: 'waiting' }), 'the node is waiting')
  })
})

test('status counts a node once, in the state of its last start', () => {
  const starts = (name: string, ...states: string[]) =>
    states.map((status, index) => ({ name, status, tags: { timestamp: `${index + 1}` } })).reverse()
  const all = [
    ...starts('back', 'failed', 'left', 'alive'),
    ...starts('stopped', 'failed', 'left', 'left'),
    ...starts('dead', 'left', 'failed'),
  ]
  assert.deepEqual(countMembers(all), {
    members: { alive: 1, failed: 1, left: 1 },
    failed: ['dead'],
  })
})
