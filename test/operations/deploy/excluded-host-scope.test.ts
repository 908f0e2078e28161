import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { clearExcludedHost } from '../../../src/operations/deploy/deploy-host.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'

describe('host add', () => {
  const removedFrom = async (t: TestContext, placement: object, { isStopped = false } = {}) => {
    const host = createStockedHost(t)
    Object.assign(host.placement, placement)
    await host.startNode({}, isStopped)
    await host.replica('shop/db/1', { mounts: ['shop_data:/data'] })
    return host.removedBy(() => clearExcludedHost(host.docker, host.context()))
  }

  test('clears a machine that is shut out of its cluster, except for its data', async (t) => {
    assert.deepEqual(await removedFrom(t, { excluded: 'removed' }), ['serfnode-host', 'shop-db-1'])
  })

  test('removes nothing from a member, or from a machine whose node cannot be asked', async (t) => {
    assert.deepEqual(await removedFrom(t, {}), [])
    assert.deepEqual(await removedFrom(t, { excluded: 'removed' }, { isStopped: true }), [])
  })
})
