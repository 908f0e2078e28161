import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { describe, test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { createTimeoutSignal } from '../../src/lib/async.ts'
import { deadlineSignal, pause } from '../../src/lib/time.ts'
import { eventually } from '../support/eventually.ts'

const never = new AbortController().signal
const late = (): Error => new Error('late')

describe('a timeout signal', () => {
  test('aborts with the given reason when its time expires', async () => {
    const { signal } = createTimeoutSignal(never, 5, late)
    await eventually(() => assert.equal(signal.aborted, true))
    assert.equal(signal.reason.message, 'late')
  })

  test('aborts with its parent, even one that was already aborted', () => {
    const parent = new AbortController()
    const call = createTimeoutSignal(parent.signal, 60_000, late)
    parent.abort('end')
    assert.equal(call.signal.reason, 'end')
    call.end()
    const after = createTimeoutSignal(parent.signal, 60_000, late)
    assert.equal(after.signal.reason, 'end')
    after.end()
  })

  test('leaves no listener on a longer-lived parent', () => {
    const parent = new AbortController()
    for (let count = 0; count < 100; count++) createTimeoutSignal(parent.signal, 60_000, late).end()
    assert.equal(getEventListeners(parent.signal, 'abort').length, 0)
  })

  test('does not time out once its timer is cleared', ({ mock }) => {
    mock.timers.enable({ apis: ['setTimeout'] })
    const [call, other] = [createTimeoutSignal(never, 5, late), createTimeoutSignal(never, 5, late)]
    call.clearTimer()
    mock.timers.tick(60_000)
    assert.deepEqual([call.signal.aborted, other.signal.aborted], [false, true])
  })
})

describe('a deadline signal', () => {
  test('aborts even if garbage is collected while only a derived signal is held', async () => {
    setFlagsFromString('--expose-gc')
    const signal = AbortSignal.any([never, deadlineSignal(50, never)])
    await pause(1)
    runInNewContext('gc')()
    await eventually(() => assert.equal(signal.reason?.name, 'TimeoutError'))
  })
})
