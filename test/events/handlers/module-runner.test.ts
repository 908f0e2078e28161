import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { EventError } from '../../../src/events/bus/errors.ts'
import { checkFilter } from '../../../src/events/bus/queries/recipients.ts'
import type { HandlerResult, MemberQueryRequest, NodeEvent } from '../../../src/events/bus/types.ts'
import { createHandlerDispatcher } from '../../../src/events/handlers/dispatcher.ts'
import type { Sandbox } from '../../../src/events/handlers/sandbox.ts'
import { compileProgram } from '../../support/compile-program.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { stopClock } from '../../support/stop-clock.ts'
import { fakeSandbox } from './fake-sandbox.ts'
import {
  eventWithLostPayload,
  handlerSpec,
  joinEvent,
  queryEvent,
  SELF,
  userEvent,
} from './samples.ts'

const HOST = await compileProgram('src/events/handlers/module-host/main.ts')

/** Runs one module in the real module host, in a sandbox without its own uid. */
const start = (source: string) => {
  const sandbox = fakeSandbox()
  const file = join(sandbox.dir, 'module.mjs')
  writeFileSync(file, source)
  const abort = new AbortController()
  const catalog = createCatalog({ self: SELF.id })
  catalog.apply([{ name: 'a.1', addr: '10.0.0.1', port: 7946, tags: {}, status: 'alive' }])
  const calls: string[] = []
  const handled: HandlerResult[] = []
  const log = recordingLogger()
  const handlers = createHandlerDispatcher({
    specs: [handlerSpec({ name: 'module.mjs', file, kind: 'module' })],
    self: () => SELF,
    client: {
      raise: async (name, payload, options) => {
        if (name === 'bad') throw new EventError('rate', 'too many')
        calls.push(`raise ${name} ${Buffer.from(payload)} by ${options?.origin}`)
      },
      ask: async function* ({ name, filter = {} }: MemberQueryRequest) {
        checkFilter(filter)
        calls.push(`ask ${name} ${JSON.stringify(filter)}`)
        yield { type: 'answer', id: 'a.1', name: 'a', payload: Buffer.from('one') }
        yield { type: 'end', answered: 1, none: 0, silent: [] }
      },
      snapshot: () => {
        calls.push('catalog')
        return catalog.snapshot()
      },
      replicas: () => [],
      children: () => [
        { name: 'db', container: 'db_app_x', image: 'x', state: 'running', restarts: 0 },
      ],
      lead: async () => ({ role: 'web', epoch: 7 }),
      restartChild: async (name) => {
        calls.push(`restart ${name}`)
      },
    },
    sandboxes: (): readonly Sandbox[] => [sandbox],
    host: [process.execPath, HOST],
    maxAnswerBytes: 100,
    onHandled: (_, result) => handled.push(result),
    log,
    signal: abort.signal,
  })
  const running = handlers.run()
  const ask = async (name: string, payload = ''): Promise<string> =>
    Buffer.from(
      (await handlers.answer(queryEvent(name, payload), abort.signal)) ?? 'nobody',
    ).toString()
  const dispatch = (event: NodeEvent): void => handlers.dispatch(event)
  const ready = () => eventually(() => assert.equal(handlers.report()[0]?.state, 'idle'))
  const stop = async (): Promise<void> => {
    abort.abort()
    await running
    sandbox[Symbol.dispose]()
  }
  return { handlers, ask, dispatch, ready, calls, handled, log, stop }
}

describe('a module', () => {
  const module = start(`
    let count = 0
    export default {
      'member-join'(event) { count += event.members.length },
      'user:add'(event) { count += event.json() },
      async 'user:do'(event, node) {
        await node.raise('done', event.text)
        await node.restartChild((await node.children())[0].name)
        for await (const one of node.ask('who', '', { role: 'web' })) console.log(one.type, one.text)
        await node.raise('bad').catch((error) => { throw new Error('refused: ' + error.message) })
      },
      async 'user:raise'(event, node) {
        for (const one of ['text', new Uint8Array([111, 107]), { version: 3 }, [1, 'b'], 7, undefined]) {
          await node.raise('r', one)
        }
        await node.raise('r', () => {})
      },
      'query:count': () => String(count),
      'query:members': async (event, node) =>
        [(await node.catalog()) === (await node.catalog()), node.self.name, (await node.catalog()).members[0].id],
      'query:crowd': async (event, node) =>
        String((await Promise.all(Array.from({ length: 100 }, () => node.catalog()))).length),
      'query:long': () => 'x'.repeat(1000),
      'query:throw'() { throw new TypeError('no') },
      'query:nothing'() {},
      'query:empty-filter': (event, node) => node.ask('x', '', { nodes: [] }).next(),
      'query:exit'() { setTimeout(() => process.exit(3), 10); return new Promise(() => {}) },
    }`)
  after(() => module.stop())

  test('keeps its state from event to event', async (t) => {
    // The module may still be loading. A query waits a second for that, which never ends here.
    stopClock(t)
    module.dispatch(joinEvent('a', 'b'))
    module.dispatch(userEvent('add', '5'))
    module.dispatch(userEvent('of no interest'))
    assert.equal(await module.ask('count'), '7')
    await eventually(() => assert.equal(module.handled.length, 3))
  })

  test('reads the catalog, which is only sent when it has changed', async () => {
    assert.equal(await module.ask('members'), '[true,"web-1","a.1"]')
  })

  test('is sent the catalog once for concurrent requests', async () => {
    module.calls.length = 0
    assert.equal(await module.ask('crowd'), '100')
    assert.deepEqual(module.calls, ['catalog'])
    module.calls.length = 0
  })

  test('emits events with text, bytes, or any other value as JSON', async () => {
    module.handled.length = 0
    module.calls.length = 0
    module.dispatch(userEvent('raise'))
    await eventually(() => assert.equal(module.handled.length, 1))
    const payloads = module.calls.map((calls) => /^raise r (.*) by/.exec(calls)?.[1])
    assert.deepEqual(payloads, ['text', 'ok', '{"version":3}', '[1,"b"]', '7', ''])
    assert.match(module.handled[0]?.error ?? '', /a function cannot be a payload/)
    module.calls.length = 0
  })

  test('emits, queries and restarts children, and receives the errors', async () => {
    module.handled.length = 0
    module.dispatch(userEvent('do', 'it'))
    await eventually(() => assert.equal(module.handled.length, 1))
    assert.deepEqual(module.calls, [
      'raise done it by handler module.mjs',
      'restart db',
      'ask who {"role":"web"}',
    ])
    assert.match(module.handled[0]?.error ?? '', /^Error: refused: too many \(module\.mjs:\d+/)
    await eventually(() => {
      const printed = module.log.lines.flatMap(({ facts }) =>
        'stdout' in facts ? facts.stdout : [],
      )
      assert.deepEqual(printed, ['answer one', 'end undefined'])
    })
  })

  test("answers within Serf's limit, and with nothing when it fails", async () => {
    assert.equal(await module.ask('long'), 'x'.repeat(100))
    assert.equal(await module.ask('throw'), '')
    assert.match(module.handlers.report()[0]?.last_error?.message ?? '', /^TypeError: no \(module/)
    assert.equal(await module.ask('nothing'), '')
    assert.equal(await module.ask('unhandled'), 'nobody')
  })

  test('cannot send an empty filter to Serf', async () => {
    assert.equal(await module.ask('empty-filter'), '')
    assert.match(
      module.handlers.report()[0]?.last_error?.message ?? '',
      /nodes: expected a list of 1 to 100/,
    )
  })

  test('is not given an event whose payload was evicted, and keeps running', async () => {
    module.handled.length = 0
    module.dispatch(eventWithLostPayload('add'))
    await eventually(() => assert.equal(module.handled.length, 1))
    assert.deepEqual(
      [module.handled[0]?.outcome, module.handled[0]?.error],
      ['failed', 'the payload was evicted'],
    )
    assert.equal(await module.ask('count'), '7')
  })

  test('is restarted when it exits', async () => {
    assert.equal(await module.ask('exit'), '')
    assert.equal(await module.ask('count'), '0')
    const [report] = module.handlers.report()
    assert.deepEqual([report?.restarts, report?.state], [1, 'idle'])
    assert.ok(module.log.lines.some(({ facts }) => /exit 3/.test(JSON.stringify(facts))))
  })
})

test('a module that throws at import is reported with the location, and delays no query', async (t) => {
  const module = start(`throw new RangeError('at import')`)
  try {
    await eventually(() => assert.equal(module.handlers.report()[0]?.state, 'down'))
    assert.equal(
      module.handlers.report()[0]?.last_error?.message,
      'RangeError: at import (module.mjs:1:7)',
    )
    stopClock(t)
    assert.equal(await module.ask('anything'), 'nobody')
  } finally {
    await module.stop()
  }
})

test('a module without valid handlers gets an error that says what was expected', async () => {
  for (const [source, message] of [
    ['export const x = 1', /no handlers: expected export default/],
    ['export default { deploy() {} }', /no such event: deploy/],
    ['export default { start: 1 }', /start: expected a function/],
    ['export default {}', /handles no events/],
  ] as const) {
    const module = start(source)
    try {
      await eventually(() =>
        assert.match(module.handlers.report()[0]?.last_error?.message ?? '', message),
      )
    } finally {
      await module.stop()
    }
  }
})
