import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAbsentPeerWatch } from '../../../src/network/tunnel/absent-peers.ts'
import { untilEqual } from '../../support/eventually.ts'

test('a host counts as unattended while its router answers and its node does not', async (t) => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const routers = new Set(['stopped', 'without-gossip'])
  let pings = 0
  const watch = createAbsentPeerWatch({
    ping: async ([address = '']) => {
      pings++
      if (address === 'unknown') throw new Error('the router is not running')
      return routers.has(address)
    },
    isNodeAnswering: async (id) => id === 'without-gossip',
    onChange: () => {},
    intervalMs: 1,
    signal: stop.signal,
  })
  watch.update([])
  assert.equal(pings, 0)
  watch.update([...routers, 'dead', 'unknown'].map((id) => ({ id, addresses: [id] })))
  await untilEqual(watch.unattended, ['stopped'])
  assert.deepEqual(watch.silent(), ['dead'])
  routers.add('dead').delete('stopped')
  await untilEqual(watch.unattended, ['dead'])
  watch.update([])
  await untilEqual(watch.unattended, [])
})
