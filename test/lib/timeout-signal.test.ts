import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { describe, test } from 'node:test'
import { createTimeoutSignal } from '../../src/lib/async.ts'
import { eventually } from '../support/eventually.ts'

const never = new AbortController().signal
const late = (): Error => new Error('late')

describe('a signal for one call', () => {
  test('aborts when its time is over, with the reason that was given', async () => {
    const { signal } = createTimeoutSignal(never, 5, late)
    await eventually(() => assert.equal(signal.aborted, true))
    assert.equal(signal.reason.message, 'late')
  })

  test('aborts together with the one that it belongs to, also when that was before', () => {
    const outer = new AbortController()
    const call = createTimeoutSignal(outer.signal, 60_000, late)
    outer.abort('end')
    assert.equal(call.signal.reason, 'end')
    call.end()
    const after = createTimeoutSignal(outer.signal, 60_000, late)
    assert.equal(after.signal.reason, 'end')
    after.end()
  })

  test('leaves nothing with a signal that lives longer', () => {
    const outer = new AbortController()
    for (let at = 0; at < 100; at++) createTimeoutSignal(outer.signal, 60_000, late).end()
    assert.equal(getEventListeners(outer.signal, 'abort').length, 0)
  })

  test('has all the time there is once the call has begun', ({ mock }) => {
    mock.timers.enable({ apis: ['setTimeout'] })
    const [call, other] = [createTimeoutSignal(never, 5, late), createTimeoutSignal(never, 5, late)]
    call.began()
    mock.timers.tick(60_000)
    assert.deepEqual([call.signal.aborted, other.signal.aborted], [false, true])
  })
})
