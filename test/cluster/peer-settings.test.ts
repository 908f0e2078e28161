import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasExplicitPeer } from '../../src/cluster/peer-settings.ts'
import { loadSettings } from '../../src/spec/node-file/load-settings.ts'

test('tasks.NAME may be only this node, whereas any other peer is another node', async () => {
  const hasPeer = async (PEER: string): Promise<boolean> => {
    const { settings } = await loadSettings({ env: { PEER }, readFile: async () => '' })
    return hasExplicitPeer(settings)
  }
  assert.equal(await hasPeer('tasks.web'), false)
  assert.equal(await hasPeer('tasks.web,db'), true)
  assert.equal(await hasPeer('10.0.0.5'), true)
})
