import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stopNode } from '../../src/agent/stop-node.ts'
import { recordingLogger } from '../support/recording-logger.ts'

type Options = Parameters<typeof stopNode>[0]

/** How long handlers were given for `stop`; unless told otherwise, serf hangs. */
const settleMs = async (
  givenMs: number,
  publish: () => Promise<void> = () => new Promise(() => {}),
): Promise<number> => {
  let given = Number.NaN
  await stopNode({
    events: { stop: () => {}, settle: async () => {} },
    handlers: {
      settle: async (ms) => {
        given = ms
      },
    },
    membership: { publish },
    own: { update: () => ({}) } as unknown as Options['own'],
    status: { set: () => {}, setAdvertised: () => {} } as unknown as Options['status'],
    supervision: { givenMs: async () => givenMs, stop: async () => {}, done: Promise.resolve() },
    drainMs: 0,
    log: recordingLogger(),
  })
  return given
}

test('in a short stop neither a serf that hangs nor a handler takes all of the time', async () => {
  const ended: string[] = []
  const long = settleMs(10_000).then(() => ended.push('long'))
  assert.ok((await settleMs(1_000)) < 100)
  ended.push('short')
  await long
  assert.deepEqual(ended, ['short', 'long'])
})

test('handlers have 3 s for the event stop from when it is told', async (t) => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const publish = async () => {
    now += 700
  }
  assert.equal(await settleMs(10_000, publish), 2_300)
})

test('what is to be told of the children is waited for once they are stopped, if there is time', async () => {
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
    own: { update: () => ({}) } as unknown as Options['own'],
    status: { set: () => {}, setAdvertised: () => {} } as unknown as Options['status'],
    supervision: {
      givenMs: async () => 500,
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
