import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test } from 'node:test'
import type { KeyManagerOptions } from '../../../src/cluster/keys/key-manager.ts'
import type { KeyMember } from '../../../src/cluster/keys/keyring.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { createTestKeyManager, fakeSerfs, keyForEpoch, keyringAt } from './fake-keyring.ts'

const DB = { name: 'db' }
const waitRounds = (warnings: readonly unknown[], more: number) => {
  const until = warnings.length + more
  return eventually(() => assert.equal(warnings.length >= until, true), { every: 5 })
}

describe('an unfinished rotation', () => {
  let stop: AbortController
  let running: Promise<void> | undefined
  beforeEach(() => {
    stop = new AbortController()
    running = undefined
  })
  afterEach(async () => {
    stop.abort()
    await running
  })
  const start = (
    serfs: ReturnType<typeof fakeSerfs>,
    overrides: Partial<KeyManagerOptions> = {},
  ) => {
    const manager = createTestKeyManager(serfs, stop.signal, overrides)
    running = manager.keys.run()
    return manager
  }

  test('is finished even if an older member does not answer on its peer channel', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1, [0]), b: keyringAt(1, [0]) })
    const members = (): KeyMember[] => [
      { id: 'a', tags: { timestamp: '5' } },
      { id: 'b', tags: { timestamp: '1' } },
    ]
    start(serfs, { members, isReachable: () => false })
    await eventually(() =>
      assert.deepEqual(serfs.keyrings, { a: [keyForEpoch(1)], b: [keyForEpoch(1)] }),
    )
  })

  test('advances to the newest key that any member holds', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1, [0]), b: keyringAt(2, [0, 1]) })
    start(serfs)
    await eventually(() =>
      assert.deepEqual(serfs.keyrings, { a: [keyForEpoch(2)], b: [keyForEpoch(2)] }),
    )
  })

  test('is finished by its initiator if the oldest member lacks the key', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(0) })
    const members = (): KeyMember[] => [
      { id: 'a', tags: { timestamp: '5' } },
      { id: 'b', tags: { timestamp: '1' } },
    ]
    const { keys } = start(serfs, { members })
    serfs.unresponsive.add('b')
    await assert.rejects(keys.rotate(stop.signal), { code: 'keys' })
    serfs.unresponsive.delete('b')
    await eventually(() =>
      assert.deepEqual(serfs.keyrings, { a: [keyForEpoch(1)], b: [keyForEpoch(1)] }),
    )
  })

  test('is not retried often while a member is absent and nothing changes', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1, [0]), b: keyringAt(1, [0]) })
    // Skips time ahead, first within the retry interval and then beyond it.
    const now = performance.now.bind(performance)
    let ahead = 0
    performance.now = () => now() + ahead
    try {
      const { warnings } = start(serfs, { absent: () => [DB] })
      await eventually(() => assert.equal(serfs.done.includes('use 1'), true))
      await waitRounds(warnings, 3)
      const before = serfs.done.length
      ahead = 120_000
      await waitRounds(warnings, 3)
      assert.equal(serfs.done.length, before)
      ahead = 600_000
      await eventually(() => assert.equal(serfs.done.length > before, true))
    } finally {
      performance.now = now
    }
  })

  test('ignores key epochs that members only advertise in their tags', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1), b: keyringAt(1) })
    const members = (): KeyMember[] => [
      { id: 'a', tags: { timestamp: '1' } },
      { id: 'b', tags: { timestamp: '2', epoch: '3' } },
      { id: 'desk', tags: { epoch: '999999' } },
    ]
    const { keys, warnings } = start(serfs, { members, epochs: { epoch: 1, epochs: [1] } })
    await waitRounds(warnings, 10)
    assert.deepEqual(serfs.keyrings, { a: [keyForEpoch(1)], b: [keyForEpoch(1)] })
    const { epoch } = await keys.rotate(stop.signal)
    assert.equal(epoch, 2)
  })

  test('is refused with a hint after the last key epoch', async () => {
    const last = 999_999
    const serfs = fakeSerfs({ a: keyringAt(last) })
    const { keys } = createTestKeyManager(serfs, stop.signal, {
      epochs: { epoch: last, epochs: [last] },
    })
    const message = /epoch 999999 is the last one/
    const steps = [{ text: 'start again from 0 with', command: 'serfnode keys replace-secret' }]
    await assert.rejects(keys.rotate(stop.signal), { code: 'conflict', message, steps })
    assert.deepEqual(serfs.done, [])
  })
})

describe('a newer key epoch from the peer channel', () => {
  test('is not installed again by a node that finds it done after its random delay', async () => {
    const stop = new AbortController()
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(0), c: keyringAt(0) })
    const { keys, joins } = createTestKeyManager(serfs, stop.signal, {
      absent: () => [{ ...DB, address: { host: '10.0.0.9', port: 7947 } }],
      fetchEpochs: async () => ({ epoch: 40, epochs: [40] }),
      isReachable: () => true,
      members: () =>
        ['b', 'a', 'c'].map((id, index) => ({ id, tags: { timestamp: `${index + 1}` } })),
      random: () => 0.5,
    })
    const running = keys.run()
    try {
      await pause(100)
      assert.deepEqual(serfs.done, [])
      for (const keyring of Object.values(serfs.keyrings)) keyring.splice(0, 1, keyForEpoch(40))
      await eventually(() => assert.equal(joins() > 0, true))
      assert.equal(keys.status().epoch, 40)
      assert.deepEqual(serfs.done, [])
    } finally {
      stop.abort()
      await running
    }
  })
})
