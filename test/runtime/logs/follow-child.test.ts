import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createChildControl } from '../../../src/runtime/children/child-control.ts'
import { untilEqual } from '../../support/eventually.ts'
import { createLoggingEngine } from './logging-engine.ts'

const openReplica = async (signal: AbortSignal) => {
  const engine = createLoggingEngine()
  engine.start('v1', 'shop/web/1/aa')
  engine.log('v1', 'v1 tick 1')
  const control = createChildControl({
    docker: engine.docker,
    owner: 'node',
    findReplicaContainer: () => 'v1',
  })
  return { engine, lines: await control.logs('web-1', { tail: 9, follow: true, signal }) }
}

test("a node follows a replica through an update, a failed one and a restart, without others' lines", async (t) => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const { engine, lines } = await openReplica(stop.signal)
  const texts: string[] = []
  const reading = (async () => {
    for await (const { text } of lines) texts.push(text)
  })()
  const expected = ['v1 tick 1']
  const expectLine = (id: string, text: string) => {
    engine.log(id, text)
    expected.push(text)
    return untilEqual(() => texts, expected)
  }
  await untilEqual(() => texts, expected)
  for (const other of ['shop/web/11', 'blog/web/1']) {
    engine.start(other, other)
    engine.log(other, 'not ours')
  }
  engine.start('v2', 'shop/web/1/bb')
  await expectLine('v2', 'v2 tick 1')
  await expectLine('v1', 'v1 stops')
  engine.stop('v1')
  engine.start('v3', 'shop/web/1/cc')
  const crashed = expectLine('v3', 'v3 crashes')
  engine.stop('v3')
  await crashed
  engine.stop('v2')
  await new Promise(setImmediate)
  engine.start('v2', 'shop/web/1/bb')
  await expectLine('v2', 'v2 is back')
  stop.abort()
  await reading
  assert.equal(engine.countOpenStreams(), 0)
})

test('a reader that leaves closes the streams from the engine, also with lines unread', async () => {
  const { engine, lines } = await openReplica(new AbortController().signal)
  for (let count = 0; count < 100; count++) engine.log('v1', 'more')
  for await (const _ of lines) break
  assert.equal(engine.countOpenStreams(), 0)
})
