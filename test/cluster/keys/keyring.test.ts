import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  advertisedKeyEpoch,
  identifyKeyEpochs,
  nearbyKeyEpochs,
  parseKeyEpochs,
} from '../../../src/cluster/keys/keyring.ts'
import { gossipKey } from '../../../src/cluster/secret/secret.ts'

const secret = Buffer.alloc(32, 7)
const key = (epoch: number): string => gossipKey({ secret, epoch })

describe('the key epochs of a keyring', () => {
  test('are found by deriving the keys near the known ones', () => {
    assert.deepEqual(identifyKeyEpochs(secret, [key(3), key(2)], [2]), { epoch: 3, epochs: [2, 3] })
    assert.deepEqual(identifyKeyEpochs(secret, [key(16)], [0]), { epoch: 16, epochs: [16] })
    assert.equal(identifyKeyEpochs(secret, [key(500)], [0]), undefined)
    assert.deepEqual(identifyKeyEpochs(secret, [key(500)], [0, 499])?.epochs, [500])
  })

  test('ignore a manually installed key, and are unknown if it is the primary', () => {
    const foreign = Buffer.alloc(32, 1).toString('base64')
    assert.deepEqual(identifyKeyEpochs(secret, [key(0), foreign], [0]), { epoch: 0, epochs: [0] })
    assert.equal(identifyKeyEpochs(secret, [foreign, key(0)], [0]), undefined)
    assert.equal(identifyKeyEpochs(secret, [], [0]), undefined)
  })

  test('are searched only within the valid range', () => {
    assert.equal(nearbyKeyEpochs([0])[0], 0)
    assert.equal(nearbyKeyEpochs([999_999]).at(-1), 999_999)
  })
})

describe('key epochs from other members', () => {
  test('are read from the tag only if it is a valid number', () => {
    assert.equal(advertisedKeyEpoch({ epoch: '7' }), 7)
    for (const epoch of ['', '-1', '1e3', '7.5', '1234567', ' 7']) {
      assert.equal(advertisedKeyEpoch({ epoch }), undefined, epoch)
    }
    assert.equal(advertisedKeyEpoch({}), undefined)
  })

  test('are accepted from the peer channel only if they are well formed', () => {
    const parsed = parseKeyEpochs({ epoch: 2, epochs: [1, 2], members: 3, kept_for: [] })
    assert.deepEqual(parsed, { epoch: 2, epochs: [1, 2] })
    for (const invalid of [
      null,
      'x',
      {},
      { epoch: 2 },
      { epoch: '2', epochs: [2] },
      { epoch: 2, epochs: [-1] },
      { epoch: 2, epochs: Array.from({ length: 17 }, (_, index) => index) },
    ]) {
      assert.equal(parseKeyEpochs(invalid), undefined)
    }
  })
})
