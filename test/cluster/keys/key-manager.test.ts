import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test } from 'node:test'
import type { KeyMember } from '../../../src/cluster/keys/keyring.ts'
import { eventually } from '../../support/eventually.ts'
import { createTestKeyManager, fakeSerfs, keyForEpoch, keyringAt } from './fake-keyring.ts'

const PLACE = { host: '10.0.0.9', port: 7947, id: 'db.1' }
const DB = { name: 'db', address: PLACE }

describe('the gossip keys of a cluster', () => {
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

  test('are rotated in the order that loses nobody: install, save, use, and then remove', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(0) })
    const { keys, told } = createTestKeyManager(serfs, stop.signal)
    const { epoch, kept_for } = await keys.rotate(stop.signal)
    assert.deepEqual([epoch, kept_for], [1, []])
    assert.deepEqual(serfs.done, ['install 1', 'use 1'])
    assert.deepEqual(told, [
      { epoch: 0, epochs: [0, 1] },
      { epoch: 1, epochs: [0, 1] },
    ])
    running = keys.run()
    await eventually(() =>
      assert.deepEqual(serfs.rings, { a: [keyForEpoch(1)], b: [keyForEpoch(1)] }),
    )
    await eventually(() => assert.deepEqual(told.at(-1), { epoch: 1, epochs: [1] }))
  })

  test('of before are kept while somebody is away, and that is said with his name', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1, [0]), b: keyringAt(1, [0]) })
    let absent = [DB]
    const { keys, kept } = createTestKeyManager(serfs, stop.signal, { absent: () => absent })
    running = keys.run()
    await eventually(() => {
      assert.match(
        kept.at(-1) ?? '',
        /key of epoch 0 is kept until these members are back or have left: db/,
      )
    })
    assert.ok(!serfs.done.includes('remove 0'))
    assert.deepEqual(keys.status(), { epoch: 1, epochs: [0, 1], members: 2, kept_for: ['db'] })
    absent = []
    await eventually(() => assert.deepEqual(serfs.rings['b'], [keyForEpoch(1)]))
    await eventually(() => assert.equal(kept.at(-1), undefined))
  })

  test('that not every member took are not used, and the rotation goes on by itself', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(0), c: keyringAt(0) })
    serfs.deaf.add('c')
    const { keys } = createTestKeyManager(serfs, stop.signal)
    await assert.rejects(keys.rotate(stop.signal), {
      code: 'keys',
      retryable: true,
      message: 'give all members the gossip key of epoch 1: 2 of 3 members did it',
    })
    assert.ok(!serfs.done.includes('use 1'))
    running = keys.run()
    serfs.deaf.delete('c')
    await eventually(() => {
      for (const ring of Object.values(serfs.rings)) assert.deepEqual(ring, [keyForEpoch(1)])
    })
  })

  test('are settled by the oldest member alone', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1, [0]), b: keyringAt(1, [0]) })
    const younger = () => ['b', 'a'].map((id, at) => ({ id, tags: { timestamp: `${at + 1}` } }))
    const { keys, told } = createTestKeyManager(serfs, stop.signal, { members: younger })
    running = keys.run()
    await eventually(() => assert.deepEqual(told, [{ epoch: 1, epochs: [0, 1] }]))
    await eventually(() => assert.equal(keys.status().epoch, 1))
    assert.deepEqual(serfs.done, [])
  })

  test('of a younger epoch that a member tells of are given to all', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(2, [0]) })
    const members = (): KeyMember[] => [
      { id: 'a', tags: { timestamp: '1' } },
      { id: 'b', tags: { timestamp: '2', epoch: '2' } },
    ]
    const { keys } = createTestKeyManager(serfs, stop.signal, { members })
    running = keys.run()
    await eventually(() =>
      assert.deepEqual(serfs.rings, { a: [keyForEpoch(2)], b: [keyForEpoch(2)] }),
    )
  })

  test('of a later epoch are learned over the channel by a node that is alone', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0) })
    const asked: string[] = []
    const { keys, told, joins } = createTestKeyManager(serfs, stop.signal, {
      seeds: () => [{ host: '10.0.0.1', port: 7947 }, PLACE],
      fetchEpochs: async ({ host }) => {
        asked.push(host)
        return host === PLACE.host ? { epoch: 3, epochs: [2, 3] } : undefined
      },
    })
    running = keys.run()
    await eventually(() => assert.equal(keys.status().epoch, 3))
    assert.ok(serfs.done.indexOf('install 2') < serfs.done.indexOf('use 3'))
    // Saved before it was used.
    assert.deepEqual(told[0], { epoch: 0, epochs: [0, 2, 3] })
    await eventually(() => assert.equal(joins() > 0, true))
    assert.ok(asked.includes('10.0.0.1'))
  })

  test('are asked for of members that are away, and never of older epochs', async () => {
    const serfs = fakeSerfs({ a: keyringAt(2), b: keyringAt(2) })
    let asked = 0
    const { keys, joins } = createTestKeyManager(serfs, stop.signal, {
      epochs: { epoch: 2, epochs: [2] },
      absent: () => [DB],
      fetchEpochs: async () => {
        asked++
        return { epoch: 1, epochs: [1] }
      },
    })
    running = keys.run()
    await eventually(() => assert.equal(asked > 3, true))
    assert.equal(joins(), 0)
    assert.deepEqual(serfs.rings, { a: [keyForEpoch(2)], b: [keyForEpoch(2)] })
  })

  test('are no more than four: then it is said whom to have back first', async () => {
    const serfs = fakeSerfs({ a: keyringAt(3, [0, 1, 2]) })
    const { keys } = createTestKeyManager(serfs, stop.signal, {
      epochs: { epoch: 3, epochs: [0, 1, 2, 3] },
      absent: () => [DB],
    })
    await assert.rejects(keys.rotate(stop.signal), {
      code: 'conflict',
      message: /there are 4 keys already, kept for db; .*serf force-leave/,
    })
  })

  test('that were set by hand are told once, and not mended', async () => {
    const foreign = Buffer.alloc(32, 1).toString('base64')
    const serfs = fakeSerfs({ a: [foreign] })
    const { keys, log, kept } = createTestKeyManager(serfs, stop.signal)
    running = keys.run()
    await eventually(() => assert.equal(kept.length > 3, true))
    assert.equal(log.lines.filter(({ message }) => /set by hand/.test(message)).length, 1)
    assert.deepEqual(serfs.done, [])
  })
})
