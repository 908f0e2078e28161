import assert from 'node:assert/strict'
import { uptime } from 'node:os'
import { test } from 'node:test'
import { createNodeClock } from '../../../src/agent/cluster/clock.ts'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createTestClient, startPeerServer } from '../../cluster/rpc/peer-fixtures.ts'
import { freePort } from '../../support/free-port.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const hour = 3_600_000

const assertCorrectedBySeed = async (answerMs: number): Promise<void> => {
  using seed = await startPeerServer((_request, response) => {
    response.setHeader('date', new Date(Date.now() + 5 * hour).toUTCString())
    setTimeout(() => response.end('{}'), answerMs)
  })
  using client = createTestClient()
  const timestamps: string[] = []
  const started = Date.now()
  const clock = createNodeClock({
    boot: { id: 'web-1.00000c', timestamp: `${started / 1000}`, hostUp: uptime() },
    catalog: createCatalog({ self: 'web-1.00000c' }),
    probe: () => undefined,
    getClient: () => client,
    onTimestamp: (timestamp) => timestamps.push(timestamp),
    onProblem: () => {},
    log: recordingLogger(),
    signal: new AbortController().signal,
  })
  const deadSeed = { address: '127.0.0.1:7946', peer_port: await freePort() }
  await clock.syncWithSeeds([deadSeed])
  assert.deepEqual(timestamps, [])
  await clock.syncWithSeeds([deadSeed, { address: '127.0.0.1:7946', peer_port: seed.address.port }])
  const errorMs = 1000 * Number(timestamps[0]) - started - 5 * hour
  assert.ok(Math.abs(errorMs) < 60_000, `${errorMs} ms off`)
}

test('a node whose clock is behind corrects its start time from a seed before it joins', () =>
  assertCorrectedBySeed(0))

test('it does so too if the first request takes four round trips of 150 ms', () =>
  assertCorrectedBySeed(600))
