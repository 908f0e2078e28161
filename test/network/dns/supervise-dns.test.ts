// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createDnsSupervisor } from '../../../src/network/dns/supervise-dns.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

/** DNS that is kept over servers of which `state` tells what they do; `steps` is what was done. */
const keeping = (change: { isAgentRestart?: boolean; isWanted?: boolean } = {}) => {
  const stop = new AbortController()
  const steps: string[] = []
  const problems: (string | undefined)[] = []
  const state = { port: undefined as string | undefined, answers: true }
  const step = (name: string) => async (): Promise<void> => void steps.push(name)
  const dns = createDnsSupervisor({
    servers: {
      isStarted: async () => true,
      prepare: async () => 'x.here.serf',
      start: step('start'),
      stop: step('stop'),
      answer: async () => state.answers,
      findPortProblem: async () => state.port,
    },
    resolvConf: {
      whyNot: async () => undefined,
      note: step('note'),
      point: step('point'),
      back: step('back'),
    },
    isWanted: true,
    isAgentRestart: false,
    isStopping: () => false,
    onProblem: (problem) => problems.push(problem),
    log: recordingLogger(),
    signal: stop.signal,
    ...change,
  })
  return { dns, state, steps, problems, [Symbol.dispose]: () => stop.abort() }
}

describe('the DNS of a node', () => {
  test('is named in resolv.conf once it answers', async () => {
    using node = keeping()
    await node.dns.open()
    assert.deepEqual(node.steps, ['note', 'start', 'point'])
    await node.dns.answered
  })

  test('is off while its port is taken, and back when it is free', async () => {
    using node = keeping()
    node.state.port = 'somebody else listens on port 53'
    await node.dns.open()
    assert.deepEqual(node.steps, ['note', 'back', 'stop'])
    assert.match(node.problems[0] ?? '', /^DNS is off: somebody else listens/)
    node.state.port = undefined
    void node.dns.watch()
    const back = () => assert.deepEqual(node.problems.slice(1), [undefined])
    await eventually(back)
    assert.equal(node.steps.at(-1), 'point')
  })

  test('goes on where a former agent has started it, and does nothing when it is not wanted', async () => {
    using again = keeping({ isAgentRestart: true })
    await again.dns.open()
    assert.deepEqual(again.steps, ['point'])
    using unwanted = keeping({ isWanted: false })
    await unwanted.dns.open()
    assert.deepEqual(unwanted.steps, [])
  })
})
