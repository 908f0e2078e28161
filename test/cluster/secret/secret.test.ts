import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  channelKey,
  clusterId,
  gossipKey,
  gossipKeys,
  MAX_KEYRING_SIZE,
  newSecret,
  toKeyEpochs,
} from '../../../src/cluster/secret/secret.ts'

const secret = Buffer.alloc(32, 7)

describe('derived keys', () => {
  test('differ by key epoch and cluster, and are 32 bytes in base64 as Serf expects', () => {
    const keys = [0, 1].map((epoch) => gossipKey({ secret, epoch }))
    keys.push(gossipKey(newSecret()))
    assert.equal(new Set(keys).size, 3)
    for (const key of keys) assert.equal(Buffer.from(key, 'base64').length, 32)
  })

  test('match fixed HKDF-SHA256 vectors, so that they are the same on every node', () => {
    assert.equal(gossipKey({ secret, epoch: 0 }), 'cWHUQgVyWTpK3wz2SrwIkV8XYcl2sQnVKumGbkfN41Q=')
    assert.equal(clusterId(secret), '1aa0df53aee43812')
  })

  test('for the peer channel differ from the gossip key', () => {
    const key = channelKey(secret)
    assert.equal(key.length, 32)
    assert.notEqual(key.toString('base64'), gossipKey({ secret, epoch: 0 }))
  })
})

describe('a keyring', () => {
  test('has the primary key first, as Serf expects', () => {
    const keys = gossipKeys({ secret, epoch: 1, epochs: [0, 1, 2] })
    assert.deepEqual(
      keys,
      [1, 0, 2].map((epoch) => gossipKey({ secret, epoch })),
    )
  })

  test('has sorted, distinct key epochs and never drops the primary one', () => {
    assert.deepEqual(toKeyEpochs(2, [5, 2, 0, 5]), { epoch: 2, epochs: [0, 2, 5] })
    const long = toKeyEpochs(0, [1, 2, 3, 4, 5])
    assert.deepEqual(long, { epoch: 0, epochs: [0, 3, 4, 5] })
    assert.equal(long.epochs.length, MAX_KEYRING_SIZE)
  })
})
