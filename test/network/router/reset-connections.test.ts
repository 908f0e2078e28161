import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findAddressesToReset } from '../../../src/network/router/reset-connections.ts'
import type { RouterConfig } from '../../../src/network/router/router-config.ts'

const config = (resetsRemovedBackends: boolean, ...backends: string[]): RouterConfig => ({
  networks: [],
  views: [],
  virtualAddresses: [{ address: 'db', backends, resetsRemovedBackends }],
})

describe('a virtual address is searched for connections to former backends', () => {
  test('when it loses one, or its past is unknown', () => {
    for (const previous of [config(true, 'a'), config(false, 'b'), undefined])
      assert.deepEqual(findAddressesToReset(previous, config(true, 'b')), ['db'])
    assert.deepEqual(findAddressesToReset(config(true, 'a'), config(true)), ['db'])
  })

  test('but not while it keeps them, and never for an ordinary service', () => {
    assert.deepEqual(findAddressesToReset(config(true, 'a'), config(true, 'a')), [])
    assert.deepEqual(findAddressesToReset(config(true), config(true, 'a')), [])
    assert.deepEqual(findAddressesToReset(config(false, 'a'), config(false, 'b')), [])
  })
})
