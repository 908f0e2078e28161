import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLog } from '../../../src/lib/log.ts'
import { pause, TICK_MS } from '../../../src/lib/time.ts'
import { watchEngine } from '../../../src/runtime/health/watch-engine.ts'

test("a healthy engine is probed at the tick of the agent's other checks", async (t) => {
  t.mock.method(performance, 'now', () => TICK_MS / 2)
  const stop = new AbortController()
  let probes = 0
  const running = watchEngine({
    probe: async () => void probes++,
    targets: () => [],
    canConnect: async () => true,
    onChange: () => {},
    onAnswer: () => {},
    log: createLog('error'),
    signal: stop.signal,
  }).run()
  // Timers fire in the order of their times, also on a busy machine.
  await pause(TICK_MS / 2 + 500)
  stop.abort()
  await running
  assert.equal(probes, 1)
})
