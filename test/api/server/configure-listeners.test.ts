import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { configureListeners } from '../../../src/api/server/listener/configure-listeners.ts'
import { REPLICA_API_ADDRESS } from '../../../src/spec/settings/api-ports.ts'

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

  test('require a token or a key wherever others than children can connect, except for metrics', () => {
    const consul = { port: 8500, publish: { ...publish, port: 8501 } }
    const metrics = { host: '0.0.0.0', port: 9100 }
    const listeners = configureListeners({
      api: { right: 'read', port: 7380, publish, hosts: [], consul, metrics },
      replicas: { when: Promise.resolve(), findCaller: () => undefined },
      secure,
      peerAddress,
      controlSocket: '/run/control.sock',
    })
    const checks = ['hosts', 'token', 'findCaller', 'secure'] as const
    assert.deepEqual(
      listeners.map((listener) => [
        Object.values(listener.address).join(':'),
        listener.isConsul ? `consul ${listener.right}` : listener.right,
        ...checks.filter((check) => listener[check]),
      ]),
      [
        ['/run/control.sock', 'run'],
        ['127.0.0.1:7380', 'read', 'hosts'],
        [`${REPLICA_API_ADDRESS}:7380`, 'read', 'findCaller'],
        ['0.0.0.0:7381', 'read', 'hosts', 'token'],
        ['127.0.0.1:8500', 'consul read', 'hosts'],
        [`${REPLICA_API_ADDRESS}:8500`, 'consul read', 'findCaller'],
        ['0.0.0.0:8501', 'consul read', 'hosts', 'token'],
        ['0.0.0.0:9100', 'metrics'],
        ['0.0.0.0:7947', 'peer', 'secure'],
      ],
    )
    const published = listeners.filter(({ token }) => token)
    assert.deepEqual(
      published.map(({ limits }) => limits?.perSource),
      [64, 1_024],
    )
  })

  test('serve no client without both a right and a port', () => {
    assert.deepEqual(rights({ port: 7380, publish, hosts: [] }), [
      'control socket run',
      'peer channel gossip',
    ])
    assert.deepEqual(rights({ right: 'read', hosts: [] }), [
      'control socket run',
      'peer channel peer',
    ])
  })

  test('are limited to the control socket and gossip when the API is off', () => {
    assert.deepEqual(rights({ hosts: [] }), ['control socket run', 'peer channel gossip'])
    assert.deepEqual(rights({ hosts: [] }, { host: '0.0.0.0', port: 0 }), ['control socket run'])
  })
})
