import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { runOutputLoop } from '../../../src/cluster/outputs/output.ts'
import { type Deferred, deferred } from '../../../src/lib/async.ts'
import { eventually } from '../../support/eventually.ts'
import { fakeCatalog, recordingLog } from './fake-catalog.ts'

/** A surface whose writes last until the test lets them end. */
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
  const begun = (count: number) =>
    eventually(() => assert.equal(updates.length, count), { every: 1 })
  return { ...fake, stop, updates, lines, done, begun, returned: () => returned }
}
const turn = () => new Promise((resolve) => setTimeout(resolve, 5))

describe('keeping a surface shown', () => {
  test('shows again after a change that came while it was showing, one at a time', async () => {
    const { updates, become, begun, stop, done } = start()
    await begun(1)
    become([])
    become([])
    await turn()
    assert.equal(updates.length, 1)
    updates[0]?.resolve()
    await begun(2)
    updates[1]?.resolve()
    stop.abort()
    await done
    assert.equal(updates.length, 2)
  })

  test('returns only after a write that had begun is over', async () => {
    const { updates, begun, stop, done, returned } = start()
    await begun(1)
    stop.abort()
    await turn()
    assert.equal(returned(), false)
    updates[0]?.resolve()
    await done
  })

  test('says an error once, another error once more, and the end of it', async () => {
    const { updates, lines, become, begun, stop, done } = start()
    const fail = async (at: number, message: string | undefined) => {
      await begun(at + 1)
      if (message) updates[at]?.reject(new Error(message))
      else updates[at]?.resolve()
      await turn()
      become([])
    }
    const full = 'ENOSPC: no space left on device, write'
    for (const [at, message] of [full, full, 'EROFS', 'EROFS', undefined, undefined].entries()) {
      await fail(at, message)
    }
    await begun(7)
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

  test('returns at once when it was told to stop before it began', async () => {
    const stop = new AbortController()
    stop.abort()
    const update = async () => assert.fail('shown')
    const { log } = recordingLog()
    await runOutputLoop(
      { catalog: fakeCatalog().catalog, signal: stop.signal, log },
      { name: 'slow', checkMs: 60_000, update },
    )
  })
})
