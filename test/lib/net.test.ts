import assert from 'node:assert/strict'
import { test } from 'node:test'
import { joinHostPort, splitHostPort } from '../../src/lib/net.ts'

test('a host and a port survive joining and splitting, including IPv6', () => {
  for (const host of ['10.0.0.1', 'db.example', 'fd00::9']) {
    assert.deepEqual(splitHostPort(joinHostPort(host, 7946)), { host, port: 7946 })
  }
  assert.equal(joinHostPort('fd00::9', 1), '[fd00::9]:1')
})

test('an address without a port is only a host', () => {
  for (const address of ['10.0.0.1', 'db', '', 'db:', 'db:x']) {
    assert.deepEqual(splitHostPort(address), { host: address, port: Number.NaN })
  }
})
