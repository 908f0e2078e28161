// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { encodeMorePorts } from '../../../src/cluster/catalog/more-ports.ts'
import { waitForCatalog } from '../../../src/cluster/outputs/wait-for-catalog.ts'
import { listedMember } from '../catalog/random.ts'

const ALL_PORTS = { '80/tcp': ['80'], '81/tcp': ['81'] }
const memberWithMorePorts = listedMember(1, { tags: { more_ports: encodeMorePorts(1, ALL_PORTS) } })

/** Which of the two promises have resolved after a short wait. */
const resolved = async (ready: ReturnType<typeof waitForCatalog>): Promise<string[]> => {
  const names: string[] = []
  void ready.names.then(() => names.push('names'))
  void ready.ports.then(() => names.push('ports'))
  await new Promise((resolve) => setTimeout(resolve, 5))
  return names
}

describe('waiting for the catalog', () => {
  test('ends at once in a node that has just started', async () => {
    const { signal } = new AbortController()
    const catalog = createCatalog({ self: 'web-9.000009' })
    assert.deepEqual(await resolved(waitForCatalog({ catalog, isAgentRestart: false, signal })), [
      'names',
      'ports',
    ])
  })

  test('lasts in a restarted agent until it has the members, and then the fetched ports', async () => {
    const stop = new AbortController()
    const catalog = createCatalog({ self: 'web-9.000009' })
    const ready = waitForCatalog({ catalog, isAgentRestart: true, signal: stop.signal })
    assert.deepEqual(await resolved(ready), [])
    catalog.apply([memberWithMorePorts, listedMember(2)])
    assert.deepEqual(await resolved(ready), ['names'])
    catalog.completePorts(catalog.snapshot().incomplete[0]!, ALL_PORTS)
    assert.deepEqual(await resolved(ready), ['names', 'ports'])
    stop.abort()
  })

  test('gives up on the ports of a silent member after a few seconds', async () => {
    const stop = new AbortController()
    const catalog = createCatalog({ self: 'web-9.000009' })
    const ready = waitForCatalog({ catalog, isAgentRestart: true, signal: stop.signal })
    catalog.apply([memberWithMorePorts])
    await ready.ports
    stop.abort()
  })
})
