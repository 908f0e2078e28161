import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stopNode } from '../../src/agent/stop-node.ts'
import { recordingLogger } from '../support/recording-logger.ts'

type Options = Parameters<typeof stopNode>[0]

/** Returns the time that handlers get for `stop`. By default, Serf hangs. */
const settleMs = async (
  stopTimeoutMs: number,
  publish: () => Promise<void> = () => new Promise(() => {}),
): Promise<number> => {
  let handlerMs = Number.NaN
  await stopNode({
    events: { stop: () => {}, settle: async () => {} },
    handlers: {
      settle: async (ms) => {
        handlerMs = ms
      },
    },
    membership: { publish },
    localNode: { update: () => ({}) } as unknown as Options['localNode'],
    status: { set: () => {}, setAdvertised: () => {} } as unknown as Options['status'],
    supervision: {
      stopTimeoutMs: async () => stopTimeoutMs,
      stop: async () => {},
      done: Promise.resolve(),
    },
    drainMs: 0,
    log: recordingLogger(),
  })
  return handlerMs
}

test('with a short stop timeout, neither a hanging Serf nor a handler uses up the time', async () => {
  const ended: string[] = []
  const long = settleMs(10_000).then(() => ended.push('long'))
  assert.ok((await settleMs(1_000)) < 100)
  ended.push('short')
  await long
  assert.deepEqual(ended, ['short', 'long'])
})

test('handlers get 3 s from the moment the stop event is emitted', async (t) => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const publish = async () => {
    now += 700
  }
  assert.equal(await settleMs(10_000, publish), 2_300)
})

test('events about the children are awaited after they have stopped, within the time limit', async () => {
  const steps: string[] = []
  await stopNode({
    events: {
      stop: () => steps.push('stop'),
      settle: async (ms) => {
        steps.push(`settle ${ms}`)
      },
    },
    handlers: { settle: async () => {} },
    membership: { publish: async () => {} },
    localNode: { update: () => ({}) } as unknown as Options['localNode'],
    status: { set: () => {}, setAdvertised: () => {} } as unknown as Options['status'],
    supervision: {
      stopTimeoutMs: async () => 500,
      stop: async () => {
        steps.push('children')
      },
      done: Promise.resolve(),
    },
    drainMs: 0,
    log: recordingLogger(),
  })
  assert.deepEqual(steps, ['stop', 'children', 'settle 150'])
})
