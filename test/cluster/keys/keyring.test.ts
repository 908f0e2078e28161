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

describe("the epochs of Serf's keys", () => {
  test('are found by deriving those near the known ones', () => {
    assert.deepEqual(identifyKeyEpochs(secret, [key(3), key(2)], [2]), { epoch: 3, epochs: [2, 3] })
    assert.deepEqual(identifyKeyEpochs(secret, [key(16)], [0]), { epoch: 16, epochs: [16] })
    assert.equal(identifyKeyEpochs(secret, [key(500)], [0]), undefined)
    assert.deepEqual(identifyKeyEpochs(secret, [key(500)], [0, 499])?.epochs, [500])
  })

  test('leave out a key that was set by hand, unless it is the one in use', () => {
    const foreign = Buffer.alloc(32, 1).toString('base64')
    assert.deepEqual(identifyKeyEpochs(secret, [key(0), foreign], [0]), { epoch: 0, epochs: [0] })
    assert.equal(identifyKeyEpochs(secret, [foreign, key(0)], [0]), undefined)
    assert.equal(identifyKeyEpochs(secret, [], [0]), undefined)
  })

  test('are looked for within what is an epoch', () => {
    assert.equal(nearbyKeyEpochs([0])[0], 0)
    assert.equal(nearbyKeyEpochs([999_999]).at(-1), 999_999)
  })
})

describe('what others tell', () => {
  test('of their epoch is a number in a tag, or nothing', () => {
    assert.equal(advertisedKeyEpoch({ epoch: '7' }), 7)
    for (const epoch of ['', '-1', '1e3', '7.5', '1234567', ' 7']) {
      assert.equal(advertisedKeyEpoch({ epoch }), undefined, epoch)
    }
    assert.equal(advertisedKeyEpoch({}), undefined)
  })

  test('over the channel is believed only in its form', () => {
    const found = parseKeyEpochs({ epoch: 2, epochs: [1, 2], members: 3, kept_for: [] })
    assert.deepEqual(found, { epoch: 2, epochs: [1, 2] })
    for (const wrong of [
      null,
      'x',
      {},
      { epoch: 2 },
      { epoch: '2', epochs: [2] },
      { epoch: 2, epochs: [-1] },
      { epoch: 2, epochs: Array.from({ length: 17 }, (_, at) => at) },
    ]) {
      assert.equal(parseKeyEpochs(wrong), undefined)
    }
  })
})
