import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { findLostMachines } from '../../../src/agent/network/proxy-check.ts'
import type { MemberStatus } from '../../../src/cluster/catalog/member.ts'
import { probeTcp } from '../../../src/lib/net.ts'

test('a machine counts as lost if a member there has failed, and none is alive', () => {
  const member = (addr: string, status: MemberStatus, tags = {}) => ({
    addr,
    port: 7946,
    status,
    tags,
  })
  const lost = findLostMachines([
    member('10.0.0.1', 'failed', { fwd: '7840' }),
    member('10.0.0.2', 'alive'),
    member('10.0.0.2', 'failed'),
    member('10.0.0.3', 'left'),
    member('10.0.0.4', 'failed'),
  ])
  assert.deepEqual(Object.fromEntries(lost), { '10.0.0.1': [7946, 7840], '10.0.0.4': [7946] })
})

test('a machine that refuses a connection is not silent', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  assert.equal(await probeTcp(`127.0.0.1:${port}`, 30_000), 'refused')
})
