import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { deferred } from '../../../src/lib/async.ts'
import { createNotifier } from '../../../src/lib/feed.ts'
import type { RuntimeDocker } from '../../../src/runtime/docker.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import type { DesiredTasks, TaskSource } from '../../../src/runtime/reconciler/reconciler.ts'
import { createReconciler } from '../../../src/runtime/reconciler/reconciler.ts'
import { untilEqual } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { createFakeEngine } from '../fake-engine.ts'
import { container } from '../fixtures.ts'

type Source = TaskSource<ObservedContainer[], DesiredTasks>

/** A step that begins asks for another pass. */
const STOPPING = ['report 1', 'stop', 'report 1']

/** Runs a reconciler that wants no container, on an engine whose container `old` stops when `exit` resolves. */
const start = async (t: TestContext, changes: Partial<Source> = {}) => {
  const engine = createFakeEngine()
  const { Id: id } = await engine.docker.createContainer('old', { Image: 'x' })
  await engine.docker.startContainer(id)
  const [stop, exit] = [new AbortController(), deferred()]
  t.after(() => stop.abort())
  const calls: string[] = []
  const streams: AbortSignal[] = []
  const docker: RuntimeDocker = {
    ...engine.docker,
    events: (options) => {
      streams.push(options!.signal!)
      const events = createNotifier().changes(options!.signal!) as AsyncGenerator<never>
      return Object.assign(events, { opened: deferred().promise })
    },
    stopContainer: async (...request) => {
      calls.push('stop')
      await exit.promise
      return engine.docker.stopContainer(...request)
    },
  }
  const source: Source = {
    observe: async () => engine.containers().map((name) => container(name, { id })),
    desiredTasks: (containers) => ({
      tasks: [],
      containers,
      downtimeEndedAt: 0,
      owner: { containerId: 'node', volumeScope: 'node' },
    }),
    report: ({ containers }) => void calls.push(`report ${containers.length}`),
    onPassFailed: assert.ifError,
    ...changes,
  }
  const { run, wake } = createReconciler({
    docker,
    label: 'test',
    resyncMs: 3_600_000,
    log: recordingLogger(),
    signal: stop.signal,
  })
  return { running: run(source), wake, source, engine, calls, streams, stop, exit }
}

describe("the reconciler's loop", () => {
  test('reports before it stops a container, and again when that is gone', async (t) => {
    const { calls, exit } = await start(t)
    await untilEqual(() => calls, STOPPING)
    exit.resolve()
    await untilEqual(() => calls.at(-1), 'report 0')
  })

  test('discards an observation during which a step has finished', async (t) => {
    const { source, engine, calls, wake, exit } = await start(t)
    await untilEqual(() => calls, STOPPING)
    const { observe } = source
    source.observe = async () => {
      const observation = await observe()
      exit.resolve()
      await untilEqual(engine.containers, [])
      return observation
    }
    wake()
    await untilEqual(() => calls, [...STOPPING, 'report 0'])
  })

  test('touches nothing while it cannot observe, and tries again', async (t) => {
    const failures: number[] = []
    const { calls } = await start(t, {
      observe: () => Promise.reject(new Error('no answer')),
      onPassFailed: (_, earlier) => failures.push(earlier),
    })
    await untilEqual(() => failures.slice(0, 2), [0, 1])
    assert.deepEqual(calls, [])
  })

  test('ends only when its steps have', async (t) => {
    const { running, calls, stop, exit } = await start(t)
    await untilEqual(() => calls, STOPPING)
    stop.abort()
    assert.equal(await Promise.race([running, setImmediate('running')]), 'running')
    exit.resolve()
    await running
  })

  test('closes its stream of events when it fails, so that a restart does not have two', async (t) => {
    const { running, streams } = await start(t, { report: () => assert.fail('a bug') })
    await assert.rejects(running, /a bug/)
    assert.deepEqual(
      streams.map(({ aborted }) => aborted),
      [true],
    )
  })
})
