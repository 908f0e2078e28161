import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  describeTargets,
  type ReplicaTarget,
  toReplicaTargets,
} from '../../../src/operations/lifecycle/replica-target.ts'
import { needsResume } from '../../../src/operations/lifecycle/resume-replicas.ts'
import { inStartOrder } from '../../../src/operations/lifecycle/service-graph.ts'
import { selectStartable } from '../../../src/operations/lifecycle/start-selection.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'

const HOSTS = [
  { id: 'a', name: 'h1' },
  { id: 'b', name: 'h2' },
]

const replica = (service: string, rest: object = {}) => ({
  project: 'shop',
  service,
  number: 1,
  ...rest,
})

/** Only the host `a` is reachable. */
const targetsOf = (replicas: object[], containers: object[] = []): ReplicaTarget[] =>
  toReplicaTargets(
    { hosts: HOSTS, replicas } as never,
    [{ hostId: 'a' }] as never,
    containers as never,
  )

describe('the targets of a command', () => {
  test('include replicas without a container, and containers that belong to no replica', () => {
    const leaving = replica('web', { hostId: 'a', container: 'old' })
    const targets = targetsOf(
      [replica('db', { host: 'a' }), replica('web', { host: 'b' })],
      [leaving],
    )
    assert.deepEqual(
      targets.map(({ container, containers, engine }) => [container, containers.length, !!engine]),
      [
        ['shop-db-1', 0, true],
        ['shop-web-1', 0, false],
        ['old', 1, true],
      ],
    )
  })

  test('are described with each service once, and its hosts', () => {
    const targets = targetsOf([
      replica('proxy', { host: 'b' }),
      replica('proxy', { host: 'a' }),
      replica('web', { host: 'b' }),
    ])
    assert.equal(describeTargets(targets), 'proxy on h1, h2; web on h2')
  })
})

describe('the start order', () => {
  const order = (services: string[], needs: Record<string, string[]>): string[][] =>
    inStartOrder(
      services.map((service) => replica(service)),
      Object.entries(needs).map(([name, needs]) => ({ project: 'shop', name, needs })),
    ).map((group) => group.map(({ service }) => service))

  test('follows dependencies through services that are not selected', () => {
    assert.deepEqual(order(['web', 'db', 'docs'], { web: ['api'], api: ['db'] }), [
      ['db', 'docs'],
      ['web'],
    ])
  })

  test('takes the services of a cycle together', () => {
    assert.deepEqual(order(['a', 'b', 'c'], { a: ['b'], b: ['a'] }), [['c'], ['a', 'b']])
  })
})

describe('start', () => {
  const all = targetsOf([
    replica('web', { status: { state: 'stopped' } }),
    replica('gone', { status: { state: 'stopped', removed: true } }),
    replica('migrate', { status: { state: 'done', exit_code: 0 }, run: { state: 'succeeded' } }),
    replica('seed', { status: { state: 'stopped' }, run: { state: 'pending' } }),
  ])
  const startable = (named?: string): string[] =>
    selectStartable({ isNamed: ({ service }) => service === named }, all).map(
      ({ service }) => service,
    )

  test('leaves out what was removed, and a job that has run unless it is named', () => {
    assert.deepEqual(startable(), ['web', 'seed'])
    assert.deepEqual(startable('migrate'), ['web', 'migrate', 'seed'])
  })

  test('refuses a removed replica that is named', () => {
    assert.throws(() => startable('gone'), /shop\/gone\.1 has no container to start/)
  })
})

describe('up', () => {
  const status = (state: string, since = 'before') =>
    ({ name: 'shop-web-1', state, since }) as TaskStatus
  const before = [status('done')]

  test('starts what had ended before it, but not what has ended during it', () => {
    for (const state of ['done', 'failed', 'backoff']) {
      assert.equal(needsResume(status(state), spec(), before), true, state)
      assert.equal(needsResume(status(state, 'during'), spec(), before), false, state)
    }
  })

  test('starts no job, and no service that was not selected', () => {
    assert.equal(needsResume(status('stopped'), spec(), []), true)
    for (const other of [spec({ is_job: true }), undefined]) {
      assert.equal(needsResume(status('stopped'), other, before), false)
    }
  })
})
