import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  formatAgo,
  isActive,
  listContainerStates,
} from '../../../src/operations/containers/container-states.ts'
import { formatPublishers, listPublishers } from '../../../src/operations/containers/publishers.ts'

const NOW = Date.parse('2030-01-01T12:00:00Z')
const SLOT = { project: 'shop', service: 'web', number: 1 }
const HOSTS = [
  { id: 'a', name: 'h1', state: 'up' },
  { id: 'b', name: 'h2', state: 'gone' },
]

/** The state, status and exit code of the one replica, and whether it is listed without `--all`. */
const describeReplica = (replica: object, task?: object, summary?: object): unknown[] => {
  const status = task && {
    container: 'shop-web-1',
    since: '2030-01-01T11:55:00Z',
    warnings: [],
    ...task,
  }
  const placement = { hosts: HOSTS, replicas: [{ ...SLOT, host: 'a', status, ...replica }] }
  const containers = summary ? [{ ...SLOT, container: 'shop-web-1', isUp: true, summary }] : []
  return listContainerStates(containers as never, placement as never, {}, NOW).flatMap((item) => [
    item.state,
    item.status,
    item.exitCode,
    isActive(item),
  ])
}

describe('the state of a replica', () => {
  test('is restarting while its exited container waits for the next try', () => {
    const summary = { State: 'exited', Status: 'Exited (2) 1 second ago' }
    assert.deepEqual(describeReplica({}, { state: 'backoff' }, summary), [
      'restarting',
      'Restarting (2) 1 second ago',
      0,
      true,
    ])
    assert.deepEqual(describeReplica({}, { state: 'failed' }, summary), [
      'exited',
      'Exited (2) 1 second ago',
      2,
      false,
    ])
  })

  test('is removing for a replaced container that still serves its connections', () => {
    const summary = { Id: 'abcdef012', State: 'running', Status: 'Up 1 hour' }
    const replaced = { ...SLOT, container: 'shop-web-1_abcdef', isUp: true, summary }
    const listed = listContainerStates([replaced] as never, undefined, {}, NOW)
    assert.deepEqual(
      listed.map((item) => [item.state, isActive(item)]),
      [['removing', false]],
    )
  })

  test("is healthy once the node's first check has passed, as `up --wait` has seen it", () => {
    const summary = { State: 'running', Status: 'Up 1 second (health: starting)' }
    const task = { state: 'running', health: { status: 'healthy' } }
    assert.equal(describeReplica({}, task, summary)[1], 'Up 1 second (healthy)')
  })

  test('is its outcome if the container was pruned, or its host is gone', () => {
    const expected = ['exited', 'Exited (3) 5 minutes ago', 3, false]
    assert.deepEqual(describeReplica({}, { state: 'failed', exit_code: 3 }), expected)
    assert.deepEqual(describeReplica({ host: 'b' }, { state: 'failed', exit_code: 3 }), expected)
  })

  test("is a job's recorded outcome, or unknown if there is none", () => {
    const run = { id: '1', state: 'failed', exit_code: 4 }
    assert.deepEqual(describeReplica({ host: 'b', run }), ['exited', 'Exited (4)', 4, false])
    assert.equal(describeReplica({ run: { id: '1', state: 'unknown' } })[0], 'unknown')
  })

  test('is unknown, and always listed, if its host is gone or does not answer', () => {
    const expected = ['unknown', 'Unknown: its host does not answer', 0, true]
    assert.deepEqual(describeReplica({ host: 'b' }), expected)
    assert.deepEqual(describeReplica({}, { state: 'running' }), expected)
  })

  test('says why it has no container yet', () => {
    assert.deepEqual(describeReplica({ host: undefined, stuck: 'no host fits' }), [
      'created',
      'Waiting: no host fits',
      0,
      false,
    ])
  })

  test('is not listed after compose rm', () => {
    assert.deepEqual(describeReplica({}, { state: 'stopped', exit_code: 0, removed: true }), [])
  })
})

test("ages are in Docker's words", () => {
  assert.deepEqual(
    [0.5, 59, 61, 3_599, 3_600, 5_400, 47 * 3_600, 13 * 86_400, 400 * 86_400].map((s) =>
      formatAgo(s * 1000),
    ),
    [
      'Less than a second',
      '59 seconds',
      'About a minute',
      '59 minutes',
      'About an hour',
      '2 hours',
      '47 hours',
      '13 days',
      '13 months',
    ].map((age) => `${age} ago`),
  )
})

describe('the ports of a container', () => {
  const open_at = [
    { port: 80, at: '8080' },
    { port: 81, at: '::1:8081' },
    { port: 9000, at: '9000' },
    { port: 9001, at: '9001' },
  ]
  const Ports = [
    { PrivatePort: 80, Type: 'tcp' },
    { PrivatePort: 90, Type: 'tcp' },
    { IP: '0.0.0.0', PrivatePort: 53, PublicPort: 5353, Type: 'udp' },
  ]
  const format = (isOneOff: boolean): string =>
    formatPublishers(
      listPublishers({ ...SLOT, isUp: true, isOneOff, summary: { Ports } }, [
        { project: 'shop', name: 'web', open_at },
      ]),
    )

  test('include those of the proxy', () => {
    assert.equal(
      format(false),
      '0.0.0.0:5353->53/udp, 0.0.0.0:8080->80/tcp, [::1]:8081->81/tcp, 90/tcp, 0.0.0.0:9000-9001->9000-9001/tcp',
    )
  })

  test('are only its own if it is a one-off', () => {
    assert.equal(format(true), '0.0.0.0:5353->53/udp, 80/tcp, 90/tcp')
  })
})
