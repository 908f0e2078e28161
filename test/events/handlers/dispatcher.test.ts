import assert from 'node:assert/strict'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createHandlerDispatcher } from '../../../src/events/handlers/dispatcher.ts'
import type { HandlerSpec } from '../../../src/events/handlers/types.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { stopClock } from '../../support/stop-clock.ts'
import { fakeSandbox } from './fake-sandbox.ts'
import { handlerSpec, numberedEvent, queryEvent, SELF, userEvent } from './samples.ts'

/** Long enough that a test finishes only if nothing waits for it. */
const TEN_MINUTES_MS = 600_000

describe('the handlers of a node', () => {
  const sandbox = fakeSandbox()
  const moduleSandbox = fakeSandbox()
  const stop = new AbortController()
  const script = (name: string, text: string, events: string[]): HandlerSpec => {
    const file = join(sandbox.dir, name)
    writeFileSync(file, `#!/bin/sh\n${text}\n`)
    chmodSync(file, 0o755)
    return handlerSpec({ name, file, events })
  }
  /** Starts a dispatcher whose module host is replaced by the command `host`. */
  const start = (specs: readonly HandlerSpec[], host: readonly string[] = ['false']) => {
    const handlers = createHandlerDispatcher({
      specs,
      self: () => SELF,
      client: {
        raise: async () => {},
        ask: async function* () {},
        snapshot: createCatalog({ self: SELF.id }).snapshot,
        replicas: () => [],
        children: () => [],
        lead: async () => ({ role: 'web', epoch: 7 }),
        restartChild: async () => {},
      },
      sandboxes: ({ kind }) => [kind === 'module' ? moduleSandbox : sandbox],
      host,
      maxAnswerBytes: 100,
      onHandled: () => {},
      log: recordingLogger(),
      signal: stop.signal,
    })
    void handlers.run()
    return handlers
  }
  after(() => {
    stop.abort()
    sandbox[Symbol.dispose]()
    moduleSandbox[Symbol.dispose]()
  })

  test('answer a query while a module hangs in its import', async (t) => {
    const hung = handlerSpec({ name: 'hung.mjs', kind: 'module' })
    const handlers = start(
      [script('load', 'echo 1', ['query:load']), hung],
      ['sh', '-c', 'sleep 600', 'sh'],
    )
    // With the clock stopped, any wait for the module would last forever.
    stopClock(t)
    const answer = await handlers.answer(queryEvent('load'), stop.signal)
    assert.equal(Buffer.from(answer ?? '').toString(), '1\n')
  })

  test('delay the shutdown only if they subscribe to `stop`', async () => {
    const long = script('long', 'sleep 600', ['user:deploy'])
    const last = script('last', 'sleep 0.3', ['stop'])
    const handlers = start([long, last])
    handlers.dispatch(userEvent('deploy'))
    handlers.dispatch(numberedEvent({ type: 'stop' } as const))
    await handlers.settle(TEN_MINUTES_MS)
    const reports = handlers.report().map(({ runs, running }) => ({ runs, running }))
    assert.deepEqual(reports, [
      { runs: 0, running: 1 },
      { runs: 1, running: 0 },
    ])
  })

  test('delay nothing if they cannot be loaded, even with events queued', async () => {
    const broken = handlerSpec({ name: 'broken.mjs', kind: 'module', events: ['*'] })
    const handlers = start([broken])
    handlers.dispatch(numberedEvent({ type: 'start' } as const))
    await eventually(() => assert.equal(handlers.report()[0]?.state, 'down'))
    assert.equal(handlers.report()[0]?.queue, 1)
    await handlers.settle(TEN_MINUTES_MS)
  })
})
