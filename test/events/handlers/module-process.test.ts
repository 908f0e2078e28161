import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { startModuleProcess } from '../../../src/events/handlers/module/module-process.ts'
import { createModuleRunner } from '../../../src/events/handlers/module/module-runner.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { fakeSandbox } from './fake-sandbox.ts'
import { handlerSpec, queryEvent, SELF } from './samples.ts'

/** A command that implements the module's side of the protocol. */
const program = (source: string): string[] => [
  process.execPath,
  '-e',
  `const { writeSync, createReadStream } = require('node:fs')
   const send = (message) => writeSync(3, JSON.stringify(message) + '\\n')
   ${source}`,
]

describe('the process of a module', () => {
  const sandbox = fakeSandbox()
  after(() => sandbox[Symbol.dispose]())

  test('is throttled when it floods its pipe with long messages', async () => {
    const stop = new AbortController()
    let bytes = 0
    const child = startModuleProcess({
      sandbox,
      command: program(
        `for (;;) send({ type: 'call', id: 1, method: 'x'.repeat(60_000), args: [] })`,
      ),
      onMessage: (message) => {
        if (message.type === 'call') bytes += message.method.length
      },
      logLine: () => {},
      signal: stop.signal,
    })
    const startedAt = performance.now()
    // At 5 MB a second plus part of a chunk, the eleventh MB arrives after two seconds.
    await eventually(() => assert.ok(bytes > 11_000_000))
    const seconds = (performance.now() - startedAt) / 1_000
    stop.abort()
    await child.ended
    assert.ok(seconds > 1.9, `${bytes} bytes in ${seconds} s`)
  })

  test('accepts as many large events at once as a module may run', async () => {
    const stop = new AbortController()
    let isDone = false
    const child = startModuleProcess({
      sandbox,
      command: program(
        `send({ type: 'ready', keys: ['user'] })
         require('node:readline').createInterface({ input: createReadStream('', { fd: 3 }) })
           .on('line', (line) => {
             const { type, seq } = JSON.parse(line)
             send(type === 'event' ? { type: 'done', seq } : { type: 'pong' })
           })`,
      ),
      onMessage: (message) => {
        isDone ||= message.type === 'done' && message.seq === 16
      },
      logLine: () => {},
      signal: stop.signal,
    })
    const payload = Buffer.alloc(1_000_000).toString('base64')
    const event = { id: '1', time: '', type: 'user', name: 'deploy', ltime: 1, payload } as const
    for (let seq = 1; seq <= 16; seq++) child.send({ type: 'event', seq, event })
    await eventually(() => assert.equal(isDone, true))
    stop.abort()
    await child.ended
  })

  test('counts as one failure when it exits during a run', async () => {
    const stop = new AbortController()
    const crashes: [string, boolean][] = []
    const module = createModuleRunner({
      spec: handlerSpec({ kind: 'module' }),
      sandbox,
      client: {
        raise: async () => {},
        ask: async function* () {},
        snapshot: createCatalog({ self: SELF.id }).snapshot,
        replicas: () => [],
        children: () => [],
        lead: async () => ({ role: 'web', epoch: 7 }),
        restartChild: async () => {},
      },
      self: () => SELF,
      host: program(
        `send({ type: 'ready', keys: ['query'] })
         createReadStream('', { fd: 3 }).on('data', (text) => /"event"/.test(text) && process.exit(3))`,
      ),
      maxAnswerBytes: 100,
      onReady: () => {},
      onCrash: (...args) => crashes.push(args),
      log: recordingLogger(),
      signal: stop.signal,
    })
    const running = module.keepAlive()
    await eventually(() => assert.equal(Boolean(module.isReady()), true))
    const job = { event: queryEvent('a'), ids: ['a'] }
    await assert.rejects(module.run(job, { slot: 0, signal: stop.signal }), /exit 3/)
    await eventually(() => assert.equal(module.status().restarts, 1))
    stop.abort()
    await running
    assert.deepEqual(crashes, [['exit 3', true]])
  })
})
