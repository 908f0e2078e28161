import assert from 'node:assert/strict'
import { test } from 'node:test'
import { retryUntilReachable } from '../../../src/network/advertise/retry-until-reachable.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

test('a node that was unreachable at startup reports it, and retries until it is reachable', async () => {
  const stop = new AbortController()
  const problems: string[] = []
  const waits: number[] = []
  const outcomes = [new Error('the engine is busy'), false, true]
  await retryUntilReachable({
    problem: 'on its engine only',
    tryAgain: async () => {
      const outcome = outcomes.shift()
      if (outcome instanceof Error) throw outcome
      if (outcome) stop.abort()
      return outcome ?? false
    },
    onProblem: (problem) => problems.push(problem),
    waitMs: (failures) => {
      waits.push(failures)
      return 1
    },
    log: recordingLogger(),
    signal: stop.signal,
  })
  assert.deepEqual([problems, waits], [['on its engine only'], [0, 1, 2]])
  assert.deepEqual(outcomes, [])
})
