import assert from 'node:assert/strict'
import { uptime } from 'node:os'
import { test } from 'node:test'
import { createNodeClock } from '../../../src/agent/cluster/clock.ts'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createTestClient, startPeerServer } from '../../cluster/rpc/peer-fixtures.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

test('a node whose clock is behind asks for the time before it joins, and tells its true start', async () => {
  const hour = 3_600_000
  using seed = await startPeerServer((_request, response) => {
    response.setHeader('date', new Date(Date.now() + 5 * hour).toUTCString())
    response.end('{}')
  })
  using getClient = createTestClient()
  const told: string[] = []
  const started = Date.now()
  const clock = createNodeClock({
    boot: { id: 'web-1.00000c', timestamp: `${started / 1000}`, hostUp: uptime() },
    catalog: createCatalog({ self: 'web-1.00000c' }),
    probe: () => undefined,
    getClient: () => getClient,
    onTimestamp: (timestamp) => told.push(timestamp),
    onProblem: () => {},
    log: recordingLogger(),
    signal: new AbortController().signal,
  })
  const nobody = { address: '127.0.0.1:7946', peer_port: 1 }
  await clock.syncWithSeeds([nobody])
  assert.deepEqual(told, [])
  await clock.syncWithSeeds([nobody, { address: '127.0.0.1:7946', peer_port: seed.place.port }])
  const late = 1000 * Number(told[0]) - started - 5 * hour
  assert.ok(Math.abs(late) < 60_000, `${late} ms off`)
})
