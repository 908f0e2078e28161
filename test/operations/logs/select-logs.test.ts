import assert from 'node:assert/strict'
import { test } from 'node:test'
import { selectLogs } from '../../../src/operations/logs/select-logs.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'

test('logs reads a service from the engines, and a role or a remote node through a node', async (t) => {
  const host = createStockedHost(t)
  Object.assign(host.docker, { readText: async () => undefined })
  const node = await host.startNode()
  await host.replica('shop/web/1')
  host.answers['/v1/members'] = {
    members: ['web', 'db'].map((role) => ({ name: `${role}-1`, role, status: 'alive', tags: {} })),
  }
  const detour = async (names: Parameters<typeof selectLogs>[0]) => {
    const selection = await selectLogs(names, host.context())
    return 'via' in selection ? selection.via : undefined
  }
  assert.equal(await detour({ targets: ['web'] }), undefined)
  assert.equal(await detour({ node: 'serfnode-host' }), undefined)
  assert.deepEqual(await detour({ targets: ['db/mysql'] }), { node })
  assert.deepEqual(await detour({ targets: ['web', 'db/mysql'] }), { node })
  assert.deepEqual(await detour({ node: 'db-1' }), { node: 'db-1', allowsRemoteNode: true })
})
