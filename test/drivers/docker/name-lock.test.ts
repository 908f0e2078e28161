import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { withNameLock } from '../../../src/drivers/docker/name-lock.ts'

/** An engine with one name to give. */
const engine = () => {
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
  return (id: string, act: () => Promise<void>, second = 100) =>
    withNameLock(
      docker,
      {
        name: 'lock',
        image: 'sha256:0',
        labels: { for: 'test' },
        mostMs: 30_000,
        holder: { label: 'holder', id },
        now: () => second * 1000,
        onLeftOver: () => {},
      },
      act,
    )
}

describe('a lock by the name of a container', () => {
  test('is held by one at a time, and free again when that one has failed', async () => {
    const locked = engine()
    const seen: boolean[] = []
    assert.equal(
      await locked('a', async () => {
        seen.push(await locked('b', async () => {}))
      }),
      true,
    )
    assert.deepEqual(seen, [false])
    await assert.rejects(
      locked('a', async () => {
        throw new Error('the disk is full')
      }),
    )
    assert.equal(await locked('b', async () => {}), true)
  })

  test('is taken back after a while from one that was killed', async () => {
    const locked = engine()
    void locked('killed', () => new Promise(() => {}))
    assert.equal(await locked('b', async () => {}, 120), false)
    assert.equal(await locked('b', async () => {}, 120), false)
    // The one that finds it abandoned removes it, and the next one gets it.
    assert.equal(await locked('b', async () => {}, 131), false)
    assert.equal(await locked('b', async () => {}, 131), true)
  })
})
