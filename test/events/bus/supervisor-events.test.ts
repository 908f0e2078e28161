import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { EventError } from '../../../src/events/bus/errors.ts'
import { createSupervisorEvents } from '../../../src/events/bus/supervisor-events.ts'
import {
  type SupervisorPayload,
  supervisorPayload,
  type WatchedChild,
} from '../../../src/events/bus/supervisor-payload.ts'
import type { EventRecord } from '../../../src/events/bus/types.ts'
import { deferred } from '../../../src/lib/async.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const setUp = (options: { isNewNode?: boolean; records?: EventRecord[] } = {}) => {
  const log = recordingLogger()
  const emitted: SupervisorPayload[] = []
  const stop = new AbortController()
  const fake: { failure?: Error; tries: number; serf?: Promise<void> } = { tries: 0 }
  const supervisor = createSupervisorEvents({
    node: 'web-1.abc123',
    emit: async (name, payload, source) => {
      fake.tries++
      assert.deepEqual([name, source], ['supervisor', { origin: 'supervisor' }])
      if (fake.failure) throw fake.failure
      await fake.serf
      emitted.push(JSON.parse(Buffer.from(payload).toString()))
    },
    records: options.records ?? [],
    isNewNode: options.isNewNode ?? true,
    log,
    signal: stop.signal,
    retryMs: 10,
  })
  const done = supervisor.run()
  const setStates = async (
    ...states: (Partial<WatchedChild> & { state: string })[]
  ): Promise<void> => {
    for (const state of states) {
      supervisor.update([{ name: 'app', failures: 0, ...state }])
      // Let an immediate emit finish before the next state arrives.
      await new Promise((next) => setImmediate(next))
    }
  }
  return {
    log,
    emitted,
    fake,
    setStates,
    supervisor,
    transitions: () =>
      emitted.map(({ from_state, eventname }) => `${from_state} ${eventname.slice(14)}`),
    [Symbol.asyncDispose]: async () => {
      stop.abort()
      await done
    },
  }
}

describe('the event `supervisor`', () => {
  test('reports each change of a child with the fields of 2015', async () => {
    await using fixture = setUp()
    await fixture.setStates(
      { state: 'waiting' },
      { state: 'pulling' },
      { state: 'starting' },
      { state: 'running', pid: 42, exitCode: 0 },
      { state: 'running', pid: 42, exitCode: 0 },
      { state: 'stopping' },
      { state: 'stopped', exitCode: 0 },
    )
    const common = { processname: 'app', groupname: 'app', node: 'web-1.abc123' }
    assert.deepEqual(fixture.emitted, [
      { eventname: 'PROCESS_STATE_STARTING', from_state: 'STOPPED', tries: 0, ...common },
      { eventname: 'PROCESS_STATE_RUNNING', from_state: 'STARTING', pid: 42, ...common },
      { eventname: 'PROCESS_STATE_STOPPING', from_state: 'RUNNING', ...common },
      { eventname: 'PROCESS_STATE_STOPPED', from_state: 'STOPPING', ...common },
    ])
  })

  test('reports an exit with code 0 as expected', async () => {
    for (const exitCode of [0, 3]) {
      await using fixture = setUp()
      await fixture.setStates(
        { state: 'running', pid: 1 },
        { state: 'backoff', failures: 1, exitCode },
      )
      const { eventname, expected } = fixture.emitted.at(-1) ?? {}
      assert.deepEqual([eventname, expected], ['PROCESS_STATE_EXITED', exitCode === 0 ? 1 : 0])
    }
  })

  test('includes the health check output of an unhealthy child, if it fits', async () => {
    await using fixture = setUp()
    const output = `no answer\n${'"'.repeat(500)}`
    await fixture.setStates(
      { state: 'running' },
      { state: 'unhealthy', output },
      { state: 'running' },
    )
    assert.deepEqual(fixture.transitions(), [
      'STOPPED RUNNING',
      'RUNNING UNHEALTHY',
      'UNHEALTHY RUNNING',
    ])
    assert.match(fixture.emitted[1]?.output ?? '', /^no answer "+$/)
    const name = 'n'.repeat(250)
    const long = supervisorPayload(
      { name, state: 'unhealthy', failures: 0, output },
      'RUNNING',
      name,
    )
    assert.equal(long?.output, undefined)
  })

  test('reports the start and the end of a crash loop, not every crash', async () => {
    await using fixture = setUp()
    await fixture.setStates({ state: 'starting' }, { state: 'running' })
    for (let failures = 1; failures < 50; failures++) {
      await fixture.setStates(
        { state: 'backoff', failures, exitCode: 1 },
        { state: 'starting', failures },
        { state: 'running', failures },
      )
    }
    assert.deepEqual(fixture.transitions(), [
      'STOPPED STARTING',
      'STARTING RUNNING',
      'RUNNING EXITED',
      'EXITED STARTING',
      'STARTING RUNNING',
      'RUNNING EXITED',
    ])
    await fixture.setStates({ state: 'running', failures: 0 })
    assert.equal(fixture.transitions().at(-1), 'EXITED RUNNING')
  })

  test('reports BACKOFF, with the tries, for a child that cannot start', async () => {
    await using fixture = setUp()
    await fixture.setStates({ state: 'starting' })
    for (let failures = 1; failures < 50; failures++) {
      await fixture.setStates({ state: 'backoff', failures }, { state: 'starting', failures })
    }
    assert.deepEqual(fixture.transitions(), [
      'STOPPED STARTING',
      'STARTING BACKOFF',
      'BACKOFF STARTING',
      'STARTING BACKOFF',
    ])
    assert.deepEqual(
      fixture.emitted.map(({ tries }) => tries),
      [0, 1, 1, 2],
    )
  })

  test('keeps only the latest state while it cannot be emitted, and counts the skipped ones', async () => {
    await using fixture = setUp()
    fixture.fake.failure = new Error('serf is not running')
    await fixture.setStates({ state: 'starting' }, { state: 'running' })
    await fixture.setStates({ state: 'backoff', failures: 1 }, { state: 'running', failures: 1 })
    await eventually(() => assert.equal(fixture.fake.tries > 2, true))
    assert.deepEqual(fixture.emitted, [])
    fixture.fake.failure = new EventError('rate', 'too many', { facts: { retry_after_ms: 20 } })
    await eventually(() => assert.equal(fixture.fake.tries > 4, true))
    delete fixture.fake.failure
    await eventually(() => assert.deepEqual(fixture.transitions(), ['STOPPED RUNNING']))
    await eventually(() =>
      assert.deepEqual(
        fixture.log.lines.filter(({ level }) => level === 'info').map(({ facts }) => facts),
        [{ events: 3 }],
      ),
    )
  })

  test('reports a child that recovers while its exit is still being emitted', async () => {
    await using fixture = setUp()
    await fixture.setStates({ state: 'running', pid: 1 })
    const slow = deferred()
    fixture.fake.serf = slow.promise
    await fixture.setStates(
      { state: 'backoff', failures: 1, exitCode: 1 },
      { state: 'running', pid: 2 },
    )
    slow.resolve()
    await eventually(() => {
      assert.deepEqual(fixture.transitions(), [
        'STOPPED RUNNING',
        'RUNNING EXITED',
        'EXITED RUNNING',
      ])
    })
    assert.deepEqual(fixture.log.lines, [], 'nothing was skipped')
  })

  test('is awaited at shutdown, up to a timeout', async () => {
    await using fixture = setUp()
    const slow = deferred()
    fixture.fake.serf = slow.promise
    fixture.supervisor.update([{ name: 'app', state: 'running', failures: 0 }])
    let isSettled = false
    const settled = fixture.supervisor.settle(10_000).then(() => {
      isSettled = true
    })
    await fixture.supervisor.settle(30)
    assert.deepEqual([isSettled, fixture.emitted], [false, []])
    slow.resolve()
    await settled
    assert.deepEqual(fixture.transitions(), ['STOPPED RUNNING'])
  })

  test('reports only what has changed since the last report after an agent restart', async () => {
    const payload = JSON.stringify({
      eventname: 'PROCESS_STATE_RUNNING',
      processname: 'app',
      node: 'web-1.abc123',
    })
    const record: EventRecord = {
      index: 1,
      id: '1-00000000',
      time: '',
      type: 'user',
      name: 'supervisor',
      payload,
      via: 'supervisor',
      handled: [],
    }
    await using known = setUp({ isNewNode: false, records: [record] })
    await known.setStates({ state: 'running' }, { state: 'stopped' })
    assert.deepEqual(known.transitions(), ['RUNNING STOPPED'])
    await using unknown = setUp({ isNewNode: false })
    await unknown.setStates({ state: 'running' }, { state: 'running' }, { state: 'stopped' })
    assert.deepEqual(unknown.transitions(), ['RUNNING STOPPED'])
  })
})
