// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createDnsSupervisor } from '../../../src/network/dns/supervise-dns.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

/** A supervisor of fake servers that behave as `state` says. `steps` records its actions. */
const supervised = (change: { isAgentRestart?: boolean; isEnabled?: boolean } = {}) => {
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
      findWriteProblem: async () => undefined,
      saveOriginal: step('save'),
      takeOver: step('take over'),
      watch: () => false,
      restore: step('restore'),
    },
    isEnabled: true,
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
  test('takes over resolv.conf once it answers', async () => {
    using node = supervised()
    await node.dns.open()
    assert.deepEqual(node.steps, ['save', 'start', 'take over'])
    await node.dns.answered
  })

  test('is off while its port is taken, and back when it is free', async () => {
    using node = supervised()
    node.state.port = 'another program listens on port 53'
    await node.dns.open()
    assert.deepEqual(node.steps, ['save', 'restore', 'stop'])
    assert.match(node.problems[0] ?? '', /^DNS is off: another program listens/)
    node.state.port = undefined
    void node.dns.watch()
    const isRecovered = () => assert.deepEqual(node.problems.slice(1), [undefined])
    await eventually(isRecovered)
    assert.equal(node.steps.at(-1), 'take over')
  })

  test('adopts the servers of a previous agent, and does nothing when it is disabled', async () => {
    using restarted = supervised({ isAgentRestart: true })
    await restarted.dns.open()
    assert.deepEqual(restarted.steps, ['take over'])
    using disabled = supervised({ isEnabled: false })
    await disabled.dns.open()
    assert.deepEqual(disabled.steps, [])
  })
})
