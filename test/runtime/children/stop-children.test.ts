import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { maxWaitForPreviousMs, stopInReverse } from '../../../src/runtime/children/stop-children.ts'
import { container } from '../fixtures.ts'

describe('stopping children', () => {
  type Stop = (id: string) => Promise<void>

  /**
   * Stops a, b and c, whose grace periods exceed the deadline, and returns the timeout that each
   * got.
   */
  const stopThree = async (stop: Stop, deadlineMs: number, now = () => 0) => {
    const graces: Record<string, number> = {}
    const docker = {
      stopContainer: async (id: string, { timeoutS }: { timeoutS: number }) => {
        graces[id] = timeoutS
        await stop(id)
      },
    }
    const containers = ['a', 'b', 'c'].map((id) => container(id, { id, stopTimeoutS: 3_600 }))
    await stopInReverse(docker, containers, { until: deadlineMs, now })
    return graces
  }

  test('goes from last to first, each after the previous one has exited', async () => {
    const steps: string[] = []
    let clock = 0
    const stop: Stop = async (id) => {
      steps.push(`${id} begins`)
      await pause(10)
      clock += 60_000
      steps.push(`${id} ends`)
    }
    const graces = await stopThree(stop, 600_000, () => clock)
    assert.deepEqual(
      steps,
      ['c', 'b', 'a'].flatMap((id) => [`${id} begins`, `${id} ends`]),
    )
    assert.deepEqual(graces, { c: 599, b: 539, a: 479 })
  })

  test('moves on from a slow container and keeps the deadline', async () => {
    const begun: string[] = []
    await stopThree((id) => {
      begun.push(id)
      return id === 'c' ? new Promise(() => {}) : Promise.resolve()
    }, 60)
    assert.deepEqual(begun, ['c', 'b', 'a'])
  })

  /**
   * When containers with these grace periods are signalled, in stop order, if all ignore the
   * signal.
   */
  const signals = (graces: number[], deadlineMs: number): number[] => {
    const containers = graces.map((stopTimeoutS, index) => container(`c${index}`, { stopTimeoutS }))
    const times = [0]
    for (let index = 1; index < containers.length; index++) {
      const leftMs = deadlineMs - (times.at(-1) ?? 0)
      const waitMs = maxWaitForPreviousMs(containers.slice(index), {
        leftMs,
        halfMs: deadlineMs / 2,
      })
      times.push(deadlineMs - leftMs + waitMs)
    }
    return times
  }

  test('leaves half of the time to the first child, however many others ignore the signal', () => {
    assert.deepEqual(signals([10, 10], 6_000), [0, 3_000])
    assert.deepEqual(signals([10, 10, 10], 6_000), [0, 1_500, 3_000])
    assert.equal(signals(Array(7).fill(10), 6_000).at(-1), 3_000)
  })

  test('gives each its whole grace period if there is enough time', () => {
    const [long = 0, short = 0, last = 0] = signals([20, 5, 5], 32_000)
    const granted = [short - long, last - short, 32_000 - last]
    assert.ok(
      (granted[0] ?? 0) >= 20_000 && Math.min(...granted) >= 5_000,
      `they had ${granted} ms`,
    )
  })
})
