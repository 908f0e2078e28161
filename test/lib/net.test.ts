import assert from 'node:assert/strict'
import { test } from 'node:test'
import { joinHostPort, splitHostPort } from '../../src/lib/net.ts'

test('a host and a port come back as they were joined, IPv6 too', () => {
  for (const host of ['10.0.0.1', 'db.example', 'fd00::9']) {
    assert.deepEqual(splitHostPort(joinHostPort(host, 7946)), { host, port: 7946 })
  }
  assert.equal(joinHostPort('fd00::9', 1), '[fd00::9]:1')
})

test('what has no port is a host alone', () => {
  for (const address of ['10.0.0.1', 'db', '', 'db:', 'db:x']) {
    assert.deepEqual(splitHostPort(address), { host: address, port: Number.NaN })
  }
})
