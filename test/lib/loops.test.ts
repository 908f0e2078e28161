import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { runTogether } from '../../src/lib/async.ts'
import { pause, pollUntil, untilAborted } from '../../src/lib/time.ts'

describe('pollUntil', () => {
  test('resolves to the first truthy result', async () => {
    const results = [false, undefined, 'ready', 'later']
    const options = { timeoutMs: 60_000, intervalMs: 1 }
    assert.equal(await pollUntil(async () => results.shift(), options), 'ready')
  })

  test('checks once more at the deadline, and then gives up', async () => {
    const results = [false, true]
    const options = { timeoutMs: 200, intervalMs: 3_600_000 }
    assert.equal(await pollUntil(() => results.shift(), options), true)
    assert.equal(await pollUntil(() => false, options), undefined)
  })

  test('does not check again after an abort', async () => {
    const results = [false, true]
    const options = { timeoutMs: 60_000, intervalMs: 1, signal: AbortSignal.abort() }
    assert.equal(await pollUntil(() => results.shift(), options), undefined)
  })
})

describe('runTogether', () => {
  test('passes on the first error once the other loops have ended', async () => {
    let hasEnded = false
    const slowToEnd = async (signal: AbortSignal) => {
      await untilAborted(signal)
      await pause(5)
      hasEnded = true
      throw new Error('second')
    }
    const failing = () => Promise.reject(new Error('first'))
    await assert.rejects(runTogether(new AbortController().signal, [slowToEnd, failing]), /first/)
    assert.ok(hasEnded)
  })

  test('keeps the others running when one returns, until the signal aborts', async () => {
    const stop = new AbortController()
    const outlasting = async (signal: AbortSignal) => {
      await pause(5)
      assert.equal(signal.aborted, false)
      stop.abort()
      assert.equal(signal.aborted, true)
    }
    await runTogether(stop.signal, [async () => {}, outlasting])
  })
})
