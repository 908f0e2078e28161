import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  afterEcho,
  afterFallback,
  afterReturn,
  type Echo,
  HEALTHY,
  needsFallback,
  type TunnelHealth,
} from '../../../src/network/tunnel/tunnel-health.ts'

const MINUTE_MS = 60_000
const after = (health: TunnelHealth, ...echoes: (Echo | undefined)[]) =>
  echoes.reduce(afterEcho, health)

/** The minutes for which each fallback is held, if the tunnel fails that long after each return. */
const holds = (echo: Echo, minutesOnUdp: number, missesOnTcp = 0): number[] => {
  let [health, now] = [HEALTHY, 0]
  return Array.from({ length: 6 }, () => {
    now += minutesOnUdp * MINUTE_MS
    health = afterFallback(after(health, echo, echo, echo), now)
    const minutes = (health.heldUntil - now) / MINUTE_MS
    now = health.heldUntil
    health = afterReturn(after(health, ...Array(missesOnTcp).fill(echo), 'answered'), now)
    return minutes
  })
}

describe('the health of a tunnel', () => {
  test('needs the fallback only after three misses in a row', () => {
    assert.equal(needsFallback(after(HEALTHY, 'silent', 'silent', 'silent')), true)
    for (const between of ['answered', 'unrouted', undefined] as const)
      assert.equal(needsFallback(after(HEALTHY, 'silent', 'silent', between, 'silent')), false)
  })

  test('waits ever longer for a path that passes a trial and then fails', () => {
    for (const echo of ['no-handshake', 'silent'] as const)
      assert.deepEqual(holds(echo, 2.5), [0, 1, 4, 16, 60, 60])
  })

  test('does not wait after rare faults, or after those that the fallback did not help with', () => {
    assert.deepEqual([...holds('no-handshake', 11), ...holds('silent', 1, 6)], Array(12).fill(0))
  })
})
