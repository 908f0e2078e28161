import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { startModuleProcess } from '../../../src/events/handlers/module/module-process.ts'
import { createModuleRunner } from '../../../src/events/handlers/module/module-runner.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { fakeSandbox } from './fake-sandbox.ts'
import { handlerSpec, queryEvent, SELF } from './samples.ts'

/** A process that speaks the module's side of the pipe. */
const program = (source: string): string[] => [
  process.execPath,
  '-e',
  `const { writeSync, createReadStream } = require('node:fs')
   const say = (message) => writeSync(3, JSON.stringify(message) + '\\n')
   ${source}`,
]

describe('the process of a module', () => {
  const sandbox = fakeSandbox()
  after(() => sandbox[Symbol.dispose]())

  test('is read slowly when it floods its pipe with long messages', async () => {
    const ended = new AbortController()
    let bytes = 0
    const life = startModuleProcess({
      sandbox,
      command: program(
        `for (;;) say({ type: 'call', id: 1, method: 'x'.repeat(60_000), args: [] })`,
      ),
      onMessage: (message) => {
        if (message.type === 'call') bytes += message.method.length
      },
      say: () => {},
      signal: ended.signal,
    })
    const began = performance.now()
    // 5 MB in each second and a little of the last piece: the eleventh comes when two have gone by.
    await eventually(() => assert.ok(bytes > 11_000_000))
    const seconds = (performance.now() - began) / 1_000
    ended.abort()
    await life.ended
    assert.ok(seconds > 1.9, `${bytes} bytes in ${seconds} s`)
  })

  test('takes as many large events at once as a module may run', async () => {
    const ended = new AbortController()
    let isDone = false
    const life = startModuleProcess({
      sandbox,
      command: program(
        `say({ type: 'ready', keys: ['user'] })
         require('node:readline').createInterface({ input: createReadStream('', { fd: 3 }) })
           .on('line', (line) => {
             const { type, seq } = JSON.parse(line)
             say(type === 'event' ? { type: 'done', seq } : { type: 'pong' })
           })`,
      ),
      onMessage: (message) => {
        isDone ||= message.type === 'done' && message.seq === 16
      },
      say: () => {},
      signal: ended.signal,
    })
    const payload = Buffer.alloc(1_000_000).toString('base64')
    const event = { id: '1', time: '', type: 'user', name: 'deploy', ltime: 1, payload } as const
    for (let seq = 1; seq <= 16; seq++) life.send({ type: 'event', seq, event })
    await eventually(() => assert.equal(isDone, true))
    ended.abort()
    await life.ended
  })

  test('that ends within a run has failed once', async () => {
    const ended = new AbortController()
    const broken: [string, boolean][] = []
    const module = createModuleRunner({
      spec: handlerSpec({ kind: 'module' }),
      sandbox,
      client: {
        raise: async () => {},
        ask: async function* () {},
        snapshot: createCatalog({ self: SELF.id }).snapshot,
        children: () => [],
        lead: async () => ({ role: 'web', epoch: 7 }),
        restartChild: async () => {},
      },
      self: () => SELF,
      host: program(
        `say({ type: 'ready', keys: ['query'] })
         createReadStream('', { fd: 3 }).on('data', (text) => /"event"/.test(text) && process.exit(3))`,
      ),
      maxAnswerBytes: 100,
      onReady: () => {},
      onBroken: (...how) => broken.push(how),
      log: recordingLogger(),
      signal: ended.signal,
    })
    const running = module.keepAlive()
    await eventually(() => assert.equal(Boolean(module.isReady()), true))
    const job = { event: queryEvent('a'), ids: ['a'] }
    await assert.rejects(module.run(job, { slot: 0, signal: ended.signal }), /exit 3/)
    await eventually(() => assert.equal(module.about().restarts, 1))
    ended.abort()
    await running
    assert.deepEqual(broken, [['exit 3', true]])
  })
})
