import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCircuitBreaker } from '../../../src/events/handlers/circuit-breaker.ts'
import { createRunTimes } from '../../../src/events/handlers/handler.ts'

describe('the circuit breaker', () => {
  const start = () => {
    const clock = { now: 0 }
    const breaker = createCircuitBreaker({
      now: () => clock.now,
      failures: 3,
      firstMs: 100,
      maxMs: 300,
    })
    const fail = (times = 1): void => {
      for (let i = 0; i < times; i++) {
        breaker.started()
        breaker.failed()
      }
    }
    return { clock, breaker, fail }
  }

  test('opens only after consecutive failures', () => {
    const { breaker, fail } = start()
    fail(2)
    breaker.succeeded()
    fail(2)
    assert.equal(breaker.state(), 'closed')
    fail()
    assert.equal(breaker.state(), 'open')
    assert.equal(breaker.gate(), 'refuse')
    assert.equal(breaker.retryAt(), 100)
  })

  test('allows one trial run after its pause, and closes when that succeeds', () => {
    const { clock, breaker, fail } = start()
    fail(3)
    clock.now = 100
    assert.equal(breaker.state(), 'half-open')
    assert.equal(breaker.gate(), 'go')
    breaker.started()
    assert.equal(breaker.gate(), 'wait')
    breaker.succeeded()
    assert.equal(breaker.gate(), 'go')
    assert.equal(breaker.state(), 'closed')
  })

  test('doubles its pause after each failed trial, up to a limit', () => {
    const { clock, breaker, fail } = start()
    fail(3)
    const pauses = []
    for (let i = 0; i < 4; i++) {
      pauses.push((breaker.retryAt() ?? 0) - clock.now)
      clock.now = breaker.retryAt() ?? 0
      fail()
    }
    assert.deepEqual(pauses, [100, 200, 300, 300])
  })
})

test('run time quantiles cover only the latest runs', () => {
  const times = createRunTimes(4)
  assert.equal(times.quantile(0.5), undefined)
  for (const ms of [1000, 1, 2, 3, 4]) times.add(ms)
  assert.equal(times.quantile(0.5), 2)
  assert.equal(times.quantile(0.95), 4)
})
