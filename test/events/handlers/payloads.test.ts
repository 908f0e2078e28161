import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toHandlerEvent } from '../../../src/events/handlers/module-host/payloads.ts'

test('a handler gets the bytes as they were sent, and the text without a byte-order mark', () => {
  const payload = Buffer.from('\ufeff{"v":3}').toString('base64')
  const sent = { id: '1-00000000', time: '', type: 'user', name: 'deploy', ltime: 1, payload }
  const event = toHandlerEvent(sent, AbortSignal.abort())
  assert.ok(event.type === 'user')
  assert.equal(Buffer.from(event.payload).toString('base64'), payload)
  assert.equal(event.text, '{"v":3}')
  assert.deepEqual(event.json(), { v: 3 })
})
