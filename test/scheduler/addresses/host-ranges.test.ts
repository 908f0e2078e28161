import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rangesOfHost } from '../../../src/scheduler/addresses/subnets.ts'
import type { HostRecord } from '../../../src/scheduler/state.ts'

test("a host's Docker networks are in the way of a network, except the one that it replaces", () => {
  const dockerNetworks = [
    { name: 'shop_default', subnet: '172.28.0.0/24' },
    { name: 'other', subnet: '172.29.0.0/24' },
  ]
  const host = { name: 'h1', network: { dockerNetworks } } as unknown as HostRecord
  assert.deepEqual(
    rangesOfHost(host, 'shop_default').map(({ range }) => range),
    ['172.29.0.0/24'],
  )
})
