import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { configureListeners } from '../../../src/api/server/listener/configure-listeners.ts'

const secure = Promise.resolve(undefined)
const peerPlace = { host: '0.0.0.0', port: 7947 }
const publish = { host: '0.0.0.0', port: 7381, token: 'x'.repeat(16) }

/** Who has what rights: `name right`. */
const rights = (...[api, place = peerPlace]: Parameters<typeof of>): string[] =>
  of(api, place).map(({ name, right }) => `${name} ${right}`)

const of = (api: Parameters<typeof configureListeners>[0]['api'], place = peerPlace) =>
  configureListeners({ api, secure, peerPlace: place, controlSocket: '/run/control.sock' })

describe('the places of the API', () => {
  test('are the children, other nodes, and who has the token', () => {
    assert.deepEqual(rights({ right: 'events', port: 7380, publish, hosts: [] }), [
      'control socket run',
      'loopback events',
      'published port events',
      'peer channel peer',
    ])
  })

  test('are the control socket where it is off, and other nodes have what gossip needs', () => {
    assert.deepEqual(rights({ hosts: [] }), ['control socket run', 'peer channel gossip'])
    assert.deepEqual(rights({ hosts: [] }, { host: '0.0.0.0', port: 0 }), ['control socket run'])
  })
})
