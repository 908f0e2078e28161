import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createRunLogSaver } from '../../src/host/run-log-saver.ts'
import { deferred } from '../../src/lib/async.ts'
import { runLogCodec } from '../../src/scheduler/records/kinds.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { createMemoryTable, signalOf } from './fixtures.ts'

test('a run log counts as saved only when its latest entry is on disk', async (t) => {
  const [table, saving, woken] = [createMemoryTable(), deferred(), deferred()]
  const isSaved = createRunLogSaver({
    table: { get: table.get, save: () => saving.promise },
    wake: woken.resolve,
    log: recordingLogger(),
    signal: signalOf(t),
  })
  table.put(runLogCodec.key('job'), 'first')
  assert.equal(isSaved('job'), false)
  saving.resolve()
  await woken.promise
  assert.equal(isSaved('job'), true)
  table.put(runLogCodec.key('job'), 'second')
  assert.equal(isSaved('job'), false)
})
