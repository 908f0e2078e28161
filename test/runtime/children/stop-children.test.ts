import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { maxWaitForPreviousMs, stopInReverse } from '../../../src/runtime/children/stop-children.ts'
import { container } from '../fixtures.ts'

describe('stopping', () => {
  type Stop = (id: string) => Promise<void>

  /** Stops a, b and c, which want more grace than there is; gives how much each got. */
  const stopping = async (stop: Stop, deadlineMs: number, now = () => 0) => {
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

  test('goes from the last to the first, each after the one before has ended', async () => {
    const steps: string[] = []
    let clock = 0
    const stop: Stop = async (id) => {
      steps.push(`${id} begins`)
      await pause(10)
      clock += 60_000
      steps.push(`${id} ends`)
    }
    const graces = await stopping(stop, 600_000, () => clock)
    assert.deepEqual(
      steps,
      ['c', 'b', 'a'].flatMap((id) => [`${id} begins`, `${id} ends`]),
    )
    assert.deepEqual(graces, { c: 599, b: 539, a: 479 })
  })

  test('goes on beside one that takes more than its share, and keeps the deadline', async () => {
    const begun: string[] = []
    await stopping((id) => {
      begun.push(id)
      return id === 'c' ? new Promise(() => {}) : Promise.resolve()
    }, 60)
    assert.deepEqual(begun, ['c', 'b', 'a'])
  })

  /** When containers with these graces have their signals, the last one first, if none heeds it. */
  const signals = (graces: number[], deadlineMs: number): number[] => {
    const all = graces.map((stopTimeoutS, at) => container(`c${at}`, { stopTimeoutS }))
    const times = [0]
    for (let at = 1; at < all.length; at++) {
      const leftMs = deadlineMs - (times.at(-1) ?? 0)
      const waitMs = maxWaitForPreviousMs(all.slice(at), { leftMs, halfMs: deadlineMs / 2 })
      times.push(deadlineMs - leftMs + waitMs)
    }
    return times
  }

  test('leaves half of the time to the first one, however many others heed no signal', () => {
    assert.deepEqual(signals([10, 10], 6_000), [0, 3_000])
    assert.deepEqual(signals([10, 10, 10], 6_000), [0, 1_500, 3_000])
    assert.equal(signals(Array(7).fill(10), 6_000).at(-1), 3_000)
  })

  test('lets each have all of its grace when there is time for it', () => {
    const [long = 0, short = 0, last = 0] = signals([20, 5, 5], 32_000)
    const had = [short - long, last - short, 32_000 - last]
    assert.ok((had[0] ?? 0) >= 20_000 && Math.min(...had) >= 5_000, `they had ${had} ms`)
  })
})
