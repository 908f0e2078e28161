import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { runOutputLoop } from '../../../src/cluster/outputs/output.ts'
import { type Deferred, deferred } from '../../../src/lib/async.ts'
import { eventually } from '../../support/eventually.ts'
import { fakeCatalog, recordingLog } from './fake-catalog.ts'

/** Starts an output loop whose updates last until the test settles them. */
const start = () => {
  const fake = fakeCatalog()
  const stop = new AbortController()
  const updates: Deferred<void>[] = []
  const { log, lines } = recordingLog()
  let returned = false
  const done = runOutputLoop(
    { catalog: fake.catalog, signal: stop.signal, log },
    {
      name: 'slow',
      checkMs: 60_000,
      update: () => {
        const update = deferred<void>()
        updates.push(update)
        return update.promise
      },
    },
  ).finally(() => {
    returned = true
  })
  const untilStarted = (count: number) =>
    eventually(() => assert.equal(updates.length, count), { every: 1 })
  return { ...fake, stop, updates, lines, done, untilStarted, returned: () => returned }
}
const tick = () => new Promise((resolve) => setTimeout(resolve, 5))

describe('the output loop', () => {
  test('runs one more update for the changes that arrive during an update', async () => {
    const { updates, setServices, untilStarted, stop, done } = start()
    await untilStarted(1)
    setServices([])
    setServices([])
    await tick()
    assert.equal(updates.length, 1)
    updates[0]?.resolve()
    await untilStarted(2)
    updates[1]?.resolve()
    stop.abort()
    await done
    assert.equal(updates.length, 2)
  })

  test('returns only after the running update has finished', async () => {
    const { updates, untilStarted, stop, done, returned } = start()
    await untilStarted(1)
    stop.abort()
    await tick()
    assert.equal(returned(), false)
    updates[0]?.resolve()
    await done
  })

  test('logs each distinct error once, and the recovery', async () => {
    const { updates, lines, setServices, untilStarted, stop, done } = start()
    const settle = async (index: number, message: string | undefined) => {
      await untilStarted(index + 1)
      if (message) updates[index]?.reject(new Error(message))
      else updates[index]?.resolve()
      await tick()
      setServices([])
    }
    const full = 'ENOSPC: no space left on device, write'
    for (const [index, message] of [full, full, 'EROFS', 'EROFS', undefined, undefined].entries()) {
      await settle(index, message)
    }
    await untilStarted(7)
    updates[6]?.resolve()
    stop.abort()
    await done
    assert.deepEqual(
      lines.map(({ line, facts }) => [line, (facts as { error?: string }).error]),
      [
        ['warn update slow: failed, trying again', full],
        ['warn update slow: failed, trying again', 'EROFS'],
        ['info update slow: written again', undefined],
      ],
    )
  })

  test('returns at once if the signal is already aborted', async () => {
    const stop = new AbortController()
    stop.abort()
    const update = async () => assert.fail('unexpected update')
    const { log } = recordingLog()
    await runOutputLoop(
      { catalog: fakeCatalog().catalog, signal: stop.signal, log },
      { name: 'slow', checkMs: 60_000, update },
    )
  })
})
