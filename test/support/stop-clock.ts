import type { TestContext } from 'node:test'

/**
 * Freezes `performance.now()` until the test ends; timers keep running. Code that waits for a deadline then
 * waits forever, so the test passes only if the code does not wait, however slow the machine is.
 */
export const stopClock = (t: TestContext): void => {
  const frozen = performance.now()
  t.mock.method(performance, 'now', () => frozen)
}
