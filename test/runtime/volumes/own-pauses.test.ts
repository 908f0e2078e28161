import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerInspect } from '../../../src/drivers/docker/container-types.ts'
import { createOwnPauses } from '../../../src/runtime/volumes/copies/own-pauses.ts'

const health = (Status: string, FailingStreak = 0) => ({ Health: { Status, FailingStreak } })

const container = (changes = {}, Id = 'db') =>
  ({
    Id,
    Config: { Healthcheck: { Test: ['CMD', 'true'], Retries: 5 } },
    State: { Running: true, Paused: false, StartedAt: '1', ...health('healthy'), ...changes },
  }) as ContainerInspect

const HEALTHY = container()
const UNCHECKED = container(health('unhealthy'))
const PAUSED = container({ Paused: true, ...health('unhealthy') })

const pause = () => {
  const pauses = createOwnPauses()
  const show = async (inspect: ContainerInspect) => (await pauses.hideIn(async () => [inspect]))[0]
  return { pauses, show, end: pauses.begin(HEALTHY) }
}

describe('a pause for a copy', () => {
  test('is hidden, also from a reading that ends after it', async () => {
    const { show, end } = pause()
    assert.deepEqual(await show(PAUSED), HEALTHY)
    const reading = show(PAUSED)
    end()
    assert.deepEqual(await reading, HEALTHY)
  })

  test('leaves the container healthy until its next check, also through another pause', async () => {
    const { pauses, show, end } = pause()
    end()
    assert.deepEqual(await show(UNCHECKED), HEALTHY)
    pauses.begin(UNCHECKED)
    assert.deepEqual(await show(PAUSED), HEALTHY)
  })

  test('costs a check none of its retries', async () => {
    const { show, end } = pause()
    end()
    assert.deepEqual(await show(container(health('unhealthy', 4))), HEALTHY)
  })

  test('hides no exit, no restart and no pause of another container', async () => {
    const { show } = pause()
    for (const each of [
      container({ Running: false }),
      container({ StartedAt: '2' }),
      container({ Paused: true }, 'web'),
    ])
      assert.deepEqual(await show(each), each)
  })

  test('hides no check that is out of retries, and no pause by a user afterwards', async () => {
    const { show, end } = pause()
    end()
    for (const each of [container(health('unhealthy', 5)), PAUSED])
      assert.deepEqual(await show(each), each)
  })
})
