import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import type { HandlerResult } from '../../../src/events/bus/types.ts'
import { HandlerError } from '../../../src/events/handlers/errors.ts'
import { createHandler } from '../../../src/events/handlers/handler.ts'
import type {
  HandlerJob,
  HandlerRunner,
  HandlerRunResult,
  HandlerSpec,
} from '../../../src/events/handlers/types.ts'
import { deferred } from '../../../src/lib/async.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { handlerSpec, queryEvent, userEvent } from './samples.ts'

type Run = { job: HandlerJob; slot: number; end: (result: HandlerRunResult | Error) => void }

const stop = new AbortController()

/** A handler whose runs the test finishes. */
const start = (overrides: Partial<HandlerSpec> = {}) => {
  const runs: Run[] = []
  const handled: (HandlerResult & { id: string })[] = []
  const runner: HandlerRunner = {
    accepts: () => true,
    isReady: () => true,
    status: () => ({ events: ['*'] }),
    run: (job, { slot, signal }) => {
      const { promise, resolve, reject } = deferred<HandlerRunResult>()
      signal.addEventListener('abort', () => reject(signal.reason))
      runs.push({
        job,
        slot,
        end: (outcome) => (outcome instanceof Error ? reject(outcome) : resolve(outcome)),
      })
      return promise
    },
  }
  const log = recordingLogger()
  const handler = createHandler({
    spec: handlerSpec(overrides),
    runner,
    onHandled: (id, result) => handled.push({ id, ...result }),
    log,
    signal: stop.signal,
  })
  const until = (count: number) =>
    eventually(() => assert.equal(handled.length, count, JSON.stringify(handler.report())))
  return { runs, handled, handler, log, until }
}

const FAILURE = new HandlerError('failed', 'exit 1')

describe('a handler', () => {
  after(() => stop.abort())

  test('runs one event at a time and reports them', async () => {
    const { runs, handler, handled, until } = start()
    const [a, b] = [userEvent('a'), userEvent('b')]
    handler.push(a)
    handler.push(b)
    assert.equal(runs.length, 1)
    assert.deepEqual(
      (({ state, queue, running }) => ({ state, queue, running }))(handler.report()),
      { state: 'running', queue: 1, running: 1 },
    )
    runs[0]?.end({})
    await eventually(() => assert.equal(runs.length, 2))
    runs[1]?.end(FAILURE)
    await until(2)
    assert.deepEqual(
      handled.map(({ id, outcome, error }) => [id, outcome, error]),
      [
        [a.id, 'ok', undefined],
        [b.id, 'failed', 'exit 1'],
      ],
    )
    const { runs: finished, failures, last_error, p50_ms } = handler.report()
    assert.deepEqual([finished, failures, last_error?.message], [2, 1, 'exit 1'])
    assert.ok(p50_ms !== undefined)
  })

  test('runs up to its concurrency at once, each run in its own slot', () => {
    const { runs, handler } = start({ concurrency: 2 })
    for (const name of ['a', 'b', 'c']) handler.push(userEvent(name))
    assert.deepEqual(runs.map(({ slot }) => slot).sort(), [0, 1])
  })

  test('is aborted at its timeout', async () => {
    const { handler, handled, until } = start({ timeoutMs: 20 })
    handler.push(userEvent('a'))
    await until(1)
    assert.equal(handled[0]?.outcome, 'timeout')
    assert.match(handled[0]?.error ?? '', /20 ms/)
    assert.equal(handler.report().timeouts, 1)
  })

  test('drops events when its queue is full, counts them and warns once', async () => {
    const { handler, handled, log } = start()
    for (let i = 0; i < 1_003; i++) handler.push(userEvent('a'))
    assert.equal(handler.report().queue, 1_000)
    assert.equal(handler.report().dropped, 2)
    assert.deepEqual(
      handled.map(({ outcome }) => outcome),
      ['dropped', 'dropped'],
    )
    assert.equal(log.lines.filter(({ message }) => /queue is full/.test(message)).length, 1)
  })

  test('refuses new and queued events after repeated failures', async () => {
    const { runs, handler, handled, until } = start()
    for (let i = 0; i < 7; i++) handler.push(userEvent('a'))
    for (let i = 0; i < 5; i++) {
      await eventually(() => assert.equal(runs.length, i + 1))
      runs[i]?.end(FAILURE)
    }
    await until(7)
    handler.push(userEvent('a'))
    assert.equal(handler.report().refused, 3)
    assert.equal(handler.report().state, 'broken')
    assert.equal(handled.at(-1)?.outcome, 'refused')
    assert.equal(runs.length, 5)
  })

  test('returns the answer to a query, and none when the run failed', async () => {
    const { runs, handler } = start()
    const first = handler.ask(queryEvent('load'))
    runs[0]?.end({ answer: Buffer.from('0.5') })
    assert.equal(Buffer.from((await first) ?? '').toString(), '0.5')
    const second = handler.ask(queryEvent('load'))
    await eventually(() => assert.equal(runs.length, 2))
    runs[1]?.end(FAILURE)
    assert.equal(await second, undefined)
  })
})
