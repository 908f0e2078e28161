import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { withNameLock } from '../../../src/drivers/docker/name-lock.ts'

/** A fake engine that holds at most one container. Returns a function that runs an action under the lock. */
const createLockRunner = () => {
  let held: { Id: string; Created: number; Labels: Record<string, string> } | undefined
  let count = 0
  const docker = {
    createContainer: async (_: string, { Labels }: { Labels: Record<string, string> }) => {
      if (held) throw new DockerError('conflict', 'the name is taken')
      held = { Id: `lock-${++count}`, Created: 100, Labels }
      return { Id: held.Id }
    },
    listContainers: async () => (held ? [held] : []),
    removeContainer: async (id: string) => {
      if (held?.Id === id) held = undefined
    },
  } as unknown as Docker
  return (id: string, action: () => Promise<void>, nowS = 100) =>
    withNameLock(
      docker,
      {
        name: 'lock',
        image: 'sha256:0',
        labels: { for: 'test' },
        maxAgeMs: 30_000,
        holder: { label: 'holder', id },
        now: () => nowS * 1000,
        onReleaseError: () => {},
      },
      action,
    )
}

describe('a name lock', () => {
  test('has one holder at a time, and is released when its action fails', async () => {
    const locked = createLockRunner()
    const nestedResults: boolean[] = []
    assert.equal(
      await locked('a', async () => {
        nestedResults.push(await locked('b', async () => {}))
      }),
      true,
    )
    assert.deepEqual(nestedResults, [false])
    await assert.rejects(
      locked('a', async () => {
        throw new Error('the disk is full')
      }),
    )
    assert.equal(await locked('b', async () => {}), true)
  })

  test('is reclaimed from a killed holder after the timeout', async () => {
    const locked = createLockRunner()
    void locked('killed', () => new Promise(() => {}))
    assert.equal(await locked('b', async () => {}, 120), false)
    assert.equal(await locked('b', async () => {}, 120), false)
    // The attempt that finds it abandoned removes it, and the next attempt gets it.
    assert.equal(await locked('b', async () => {}, 131), false)
    assert.equal(await locked('b', async () => {}, 131), true)
  })
})
