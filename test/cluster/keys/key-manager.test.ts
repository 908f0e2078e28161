import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test } from 'node:test'
import type { KeyMember } from '../../../src/cluster/keys/keyring.ts'
import { eventually } from '../../support/eventually.ts'
import { createTestKeyManager, fakeSerfs, keyForEpoch, keyringAt } from './fake-keyring.ts'

const DB_ADDRESS = { host: '10.0.0.9', port: 7947, id: 'db.1' }
const DB = { name: 'db', address: DB_ADDRESS }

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

  test('are rotated in a safe order: install, save, use, remove', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(0) })
    const { keys, savedEpochs } = createTestKeyManager(serfs, stop.signal)
    const { epoch, kept_for } = await keys.rotate(stop.signal)
    assert.deepEqual([epoch, kept_for], [1, []])
    assert.deepEqual(serfs.done, ['install 1', 'use 1'])
    assert.deepEqual(savedEpochs, [
      { epoch: 0, epochs: [0, 1] },
      { epoch: 1, epochs: [0, 1] },
    ])
    running = keys.run()
    await eventually(() =>
      assert.deepEqual(serfs.keyrings, { a: [keyForEpoch(1)], b: [keyForEpoch(1)] }),
    )
    await eventually(() => assert.deepEqual(savedEpochs.at(-1), { epoch: 1, epochs: [1] }))
  })

  test('are reported and saved as rotated although Serf is just rewriting its keyring file', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(0) })
    const { keys, savedEpochs } = createTestKeyManager(serfs, stop.signal, {
      readKeys: async () => (serfs.done.includes('use 1') ? undefined : keyringAt(0)),
    })
    const { epoch, epochs } = await keys.rotate(stop.signal)
    assert.deepEqual({ epoch, epochs }, { epoch: 1, epochs: [0, 1] })
    assert.deepEqual(savedEpochs.at(-1), { epoch: 1, epochs: [0, 1] })
  })

  test('include old keys while a member is absent, with a warning that names it', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1, [0]), b: keyringAt(1, [0]) })
    let absent = [DB]
    const { keys, warnings } = createTestKeyManager(serfs, stop.signal, { absent: () => absent })
    running = keys.run()
    await eventually(() => {
      assert.match(
        warnings.at(-1) ?? '',
        /key of epoch 0 is kept until these members are back or have left: db/,
      )
    })
    assert.ok(!serfs.done.includes('remove 0'))
    assert.deepEqual(keys.status(), { epoch: 1, epochs: [0, 1], members: 2, kept_for: ['db'] })
    absent = []
    await eventually(() => assert.deepEqual(serfs.keyrings['b'], [keyForEpoch(1)]))
    await eventually(() => assert.equal(warnings.at(-1), undefined))
  })

  test('are not used until every member has them, and the rotation resumes by itself', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(0), c: keyringAt(0) })
    serfs.unresponsive.add('c')
    const { keys } = createTestKeyManager(serfs, stop.signal)
    await assert.rejects(keys.rotate(stop.signal), {
      code: 'keys',
      retryable: true,
      message: 'install the gossip key of epoch 1: 2 of 3 members succeeded',
    })
    assert.ok(!serfs.done.includes('use 1'))
    running = keys.run()
    serfs.unresponsive.delete('c')
    await eventually(() => {
      for (const keyring of Object.values(serfs.keyrings))
        assert.deepEqual(keyring, [keyForEpoch(1)])
    })
  })

  test('are converged only by the oldest member', async () => {
    const serfs = fakeSerfs({ a: keyringAt(1, [0]), b: keyringAt(1, [0]) })
    const younger = () =>
      ['b', 'a'].map((id, index) => ({ id, tags: { timestamp: `${index + 1}` } }))
    const { keys, savedEpochs } = createTestKeyManager(serfs, stop.signal, { members: younger })
    running = keys.run()
    await eventually(() => assert.deepEqual(savedEpochs, [{ epoch: 1, epochs: [0, 1] }]))
    await eventually(() => assert.equal(keys.status().epoch, 1))
    assert.deepEqual(serfs.done, [])
  })

  test('of a newer key epoch that a member advertises are installed on all members', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0), b: keyringAt(2, [0]) })
    const members = (): KeyMember[] => [
      { id: 'a', tags: { timestamp: '1' } },
      { id: 'b', tags: { timestamp: '2', epoch: '2' } },
    ]
    const { keys } = createTestKeyManager(serfs, stop.signal, { members })
    running = keys.run()
    await eventually(() =>
      assert.deepEqual(serfs.keyrings, { a: [keyForEpoch(2)], b: [keyForEpoch(2)] }),
    )
  })

  test('of a newer key epoch are fetched over the peer channel by a node that is alone', async () => {
    const serfs = fakeSerfs({ a: keyringAt(0) })
    const asked: string[] = []
    const { keys, savedEpochs, joins } = createTestKeyManager(serfs, stop.signal, {
      seeds: () => [{ host: '10.0.0.1', port: 7947 }, DB_ADDRESS],
      fetchEpochs: async ({ host }) => {
        asked.push(host)
        return host === DB_ADDRESS.host ? { epoch: 3, epochs: [2, 3] } : undefined
      },
    })
    running = keys.run()
    await eventually(() => assert.equal(keys.status().epoch, 3))
    assert.ok(serfs.done.indexOf('install 2') < serfs.done.indexOf('use 3'))
    // Saved before it was used.
    assert.deepEqual(savedEpochs[0], { epoch: 0, epochs: [0, 2, 3] })
    await eventually(() => assert.equal(joins() > 0, true))
    assert.ok(asked.includes('10.0.0.1'))
  })

  test('are fetched from absent members, and older key epochs are ignored', async () => {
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
    assert.deepEqual(serfs.keyrings, { a: [keyForEpoch(2)], b: [keyForEpoch(2)] })
  })

  test('are limited to four, and the error names the members that hold up the removal', async () => {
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

  test('that were set manually are reported once and left alone', async () => {
    const foreign = Buffer.alloc(32, 1).toString('base64')
    const serfs = fakeSerfs({ a: [foreign] })
    const { keys, log, warnings } = createTestKeyManager(serfs, stop.signal)
    running = keys.run()
    await eventually(() => assert.equal(warnings.length > 3, true))
    assert.equal(log.lines.filter(({ message }) => /set manually/.test(message)).length, 1)
    assert.deepEqual(serfs.done, [])
  })
})
