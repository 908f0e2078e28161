import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listAbsentNodes, listFallbackPeers } from '../../../src/cluster/keys/absent-nodes.ts'
import type { KnownMember } from '../../../src/cluster/partition/known-members.ts'

const HOUR_MS = 3_600_000
const NOW = 100 * HOUR_MS

const known = (n: number, lostForMs?: number): KnownMember => ({
  id: `n${n}.${n}`,
  name: `n${n}`,
  role: 'web',
  addr: `10.0.0.${n}`,
  port: 7946,
  tags: {},
  status: lostForMs === undefined ? 'alive' : 'failed',
  firstSeen: 0,
  isWitnessed: true,
  ...(lostForMs !== undefined && { lostAt: NOW - lostForMs }),
})

test('keys are kept for recently lost members, while older ones and seeds are only asked', () => {
  const input = {
    known: [known(1), known(2, HOUR_MS), known(3, 30 * HOUR_MS)],
    findAddress: ({ id, addr }: KnownMember) => ({ id, host: addr, port: 7947 }),
    now: NOW,
  }
  const address = { id: 'n2.2', host: '10.0.0.2', port: 7947 }
  assert.deepEqual(listAbsentNodes(input), [{ name: 'n2', address }])
  const seeds = [{ address: '10.0.0.1:7946' }, { address: '10.0.0.9:7946', peer_port: 7950 }]
  assert.deepEqual(listFallbackPeers(input, { alive: [known(1)], seeds }), [
    { host: '10.0.0.9', port: 7950 },
    { id: 'n3.3', host: '10.0.0.3', port: 7947 },
  ])
})
