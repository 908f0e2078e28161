import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createLiveZone } from '../../../src/network/dns/live-zone.ts'
import { listedMember } from '../../cluster/catalog/random.ts'

test('a restarted agent has no zone until it has read the members', () => {
  const catalog = createCatalog({ self: 'web-1.000001' })
  const localNode = { name: 'web-1', address: '10.0.0.1' }
  const restarted = createLiveZone({ catalog, localNode, isAgentRestart: true })
  // A new node has no earlier answers to contradict.
  assert.ok(createLiveZone({ catalog, localNode, isAgentRestart: false })())
  assert.equal(restarted(), undefined)
  catalog.apply([listedMember(1)])
  assert.ok(restarted()?.zone.has('web-1.node.serf'))
})
