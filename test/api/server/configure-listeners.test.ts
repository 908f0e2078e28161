import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { configureListeners } from '../../../src/api/server/listener/configure-listeners.ts'

const secure = Promise.resolve(undefined)
const peerAddress = { host: '0.0.0.0', port: 7947 }
const publish = { host: '0.0.0.0', port: 7381, token: 'x'.repeat(16) }

/** Each listener as `name right`. */
const rights = (
  api: Parameters<typeof configureListeners>[0]['api'],
  address = peerAddress,
): string[] =>
  configureListeners({ api, secure, peerAddress: address, controlSocket: '/run/control.sock' }).map(
    ({ name, right }) => `${name} ${right}`,
  )

describe('the listeners of the API', () => {
  test('serve the control socket, children, token holders and other nodes', () => {
    assert.deepEqual(rights({ right: 'events', port: 7380, publish, hosts: [] }), [
      'control socket run',
      'loopback events',
      'published port events',
      'peer channel peer',
    ])
  })

  test('are limited to the control socket and gossip when the API is off', () => {
    assert.deepEqual(rights({ hosts: [] }), ['control socket run', 'peer channel gossip'])
    assert.deepEqual(rights({ hosts: [] }, { host: '0.0.0.0', port: 0 }), ['control socket run'])
  })
})
