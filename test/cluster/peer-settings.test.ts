import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasExplicitPeer } from '../../src/cluster/peer-settings.ts'
import { loadSettings } from '../../src/spec/node-file/load-settings.ts'

test('the name of all tasks of a service may be this node alone, any other peer is somebody else', async () => {
  const named = async (PEER: string): Promise<boolean> => {
    const { settings } = await loadSettings({ env: { PEER }, readFile: async () => '' })
    return hasExplicitPeer(settings)
  }
  assert.equal(await named('tasks.web'), false)
  assert.equal(await named('tasks.web,db'), true)
  assert.equal(await named('10.0.0.5'), true)
})
