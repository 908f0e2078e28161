import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { encode } from '@msgpack/msgpack'
import {
  checkEvent,
  MAX_USER_EVENT_BYTES,
  maxPayloadBytes,
} from '../../../src/events/bus/limits.ts'

describe('the limits of an event', () => {
  test("match Serf's encoding, so that the largest payload just fits", () => {
    for (const name of ['a', 'deploy', 'n'.repeat(32), 'n'.repeat(64)]) {
      const payload = 'x'.repeat(maxPayloadBytes(name))
      // Serf's old msgpack spec needs 3 header bytes for 32 to 255 bytes, where the new one needs
      // 2.
      const oldSpec =
        (name.length > 31 ? 1 : 0) + (payload.length > 31 && payload.length < 256 ? 1 : 0)
      const message = encode({ LTime: 0xffff_ffff, Name: name, Payload: payload, CC: false })
      assert.equal(1 + message.length + oldSpec, MAX_USER_EVENT_BYTES)
    }
  })

  test('are checked to the byte, and the message has both numbers', () => {
    const limit = maxPayloadBytes('deploy')
    checkEvent('deploy', Buffer.alloc(limit))
    assert.throws(() => checkEvent('deploy', Buffer.alloc(limit + 1)), {
      code: 'payload-size',
      message: `event deploy: the payload has ${limit + 1} bytes, at most ${limit} fit with this name`,
    })
  })

  test('reject names that are empty, too long or not printable', () => {
    for (const name of ['', 'a b', 'a\n', 'é', 'x'.repeat(65)]) {
      assert.throws(() => checkEvent(name, Buffer.alloc(0)), { code: 'name' })
    }
  })
})
