// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { encodeMorePorts } from '../../../src/cluster/catalog/more-ports.ts'
import { waitForCatalog } from '../../../src/cluster/outputs/wait-for-catalog.ts'
import { listedMember } from '../catalog/random.ts'

const ALL = { '80/tcp': ['80'], '81/tcp': ['81'] }
const crowded = listedMember(1, { tags: { more_ports: encodeMorePorts(1, ALL) } })

/** What may be shown already, after all that can happen at once has happened. */
const seen = async (sight: ReturnType<typeof waitForCatalog>): Promise<string[]> => {
  const names: string[] = []
  void sight.names.then(() => names.push('names'))
  void sight.ports.then(() => names.push('ports'))
  await new Promise((resolve) => setTimeout(resolve, 5))
  return names
}

describe('the first sight of the cluster', () => {
  test('is at once in a node that has just started', async () => {
    const { signal } = new AbortController()
    const catalog = createCatalog({ self: 'web-9.000009' })
    assert.deepEqual(await seen(waitForCatalog({ catalog, isAgentRestart: false, signal })), [
      'names',
      'ports',
    ])
  })

  test('waits in a restarted agent for the list, and for ports that are to be fetched', async () => {
    const ended = new AbortController()
    const catalog = createCatalog({ self: 'web-9.000009' })
    const sight = waitForCatalog({ catalog, isAgentRestart: true, signal: ended.signal })
    assert.deepEqual(await seen(sight), [])
    catalog.apply([crowded, listedMember(2)])
    assert.deepEqual(await seen(sight), ['names'])
    catalog.learn(catalog.snapshot().incomplete[0]!, ALL)
    assert.deepEqual(await seen(sight), ['names', 'ports'])
    ended.abort()
  })

  test('does not wait for a member that is silent for longer than a few seconds', async () => {
    const ended = new AbortController()
    const catalog = createCatalog({ self: 'web-9.000009' })
    const sight = waitForCatalog({ catalog, isAgentRestart: true, signal: ended.signal })
    catalog.apply([crowded])
    await sight.ports
    ended.abort()
  })
})
