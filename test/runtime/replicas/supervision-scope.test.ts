import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { untilAborted } from '../../../src/lib/time.ts'
import { superviseReplicas } from '../../../src/runtime/replicas/supervise-replicas.ts'
import { untilEqual } from '../../support/eventually.ts'
import { inspected } from '../fixtures.ts'
import { createStockedEngine } from '../stocked-engine.ts'

describe('the supervisor of replicas', () => {
  test('leaves the containers of a project whose records the host lacks', async (t) => {
    const engine = createStockedEngine()
    for (const id of ['shop2/db/1', 'shop/db/1'])
      await engine.replica(id, { Volumes: { '/data': {} } })
    const folder = mkdtempSync(join(tmpdir(), 'supervision-'))
    t.after(() => rmSync(folder, { recursive: true }))
    const files = ['finalStatesFile', 'outcomesFile', 'restartsFile', 'hookJournalFile']
    const stop = new AbortController()
    async function* events() {
      yield* await untilAborted(stop.signal).then(() => [])
    }
    const supervisor = superviseReplicas({
      ...Object.fromEntries(files.map((file) => [file, join(folder, file)])),
      docker: {
        ...engine.docker,
        events: () => Object.assign(events(), { opened: Promise.resolve() }),
      },
      node: inspected(),
      assignments: () => ({ shop: { services: {} } }),
      routing: { hostDnsOptions: () => [], problem: () => undefined },
      logConfig: () => undefined,
      onObserved: () => {},
      onPassFailed: assert.fail,
      log: SILENT_LOG,
      signal: stop.signal,
    } as never)
    const removed = await engine.removedBy(() =>
      Promise.all([
        supervisor.run(),
        untilEqual(() => engine.containers().includes('shop-db-1'), false).finally(() =>
          stop.abort(),
        ),
      ]),
    )
    assert.deepEqual([removed, engine.killed], [['shop-db-1'], []])
  })
})
