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

describe('keys', () => {
  test('differ by epoch and by cluster, and are those of Serf: 32 bytes in base64', () => {
    const keys = [0, 1].map((epoch) => gossipKey({ secret, epoch }))
    keys.push(gossipKey(newSecret()))
    assert.equal(new Set(keys).size, 3)
    for (const key of keys) assert.equal(Buffer.from(key, 'base64').length, 32)
  })

  test('are the same on every node: HKDF-SHA256 of RFC 5869 with our info', () => {
    assert.equal(gossipKey({ secret, epoch: 0 }), 'cWHUQgVyWTpK3wz2SrwIkV8XYcl2sQnVKumGbkfN41Q=')
    assert.equal(clusterId(secret), '1aa0df53aee43812')
  })

  test('of the peer channel have nothing to do with an epoch or with gossip', () => {
    const key = channelKey(secret)
    assert.equal(key.length, 32)
    assert.notEqual(key.toString('base64'), gossipKey({ secret, epoch: 0 }))
  })
})

describe('a ring of epochs', () => {
  test('has the one in use first, as Serf wants it', () => {
    const keys = gossipKeys({ secret, epoch: 1, epochs: [0, 1, 2] })
    assert.deepEqual(
      keys,
      [1, 0, 2].map((epoch) => gossipKey({ secret, epoch })),
    )
  })

  test('is in order, without doubles, and never loses the one in use', () => {
    assert.deepEqual(toKeyEpochs(2, [5, 2, 0, 5]), { epoch: 2, epochs: [0, 2, 5] })
    const long = toKeyEpochs(0, [1, 2, 3, 4, 5])
    assert.deepEqual(long, { epoch: 0, epochs: [0, 3, 4, 5] })
    assert.equal(long.epochs.length, MAX_KEYRING_SIZE)
  })
})
