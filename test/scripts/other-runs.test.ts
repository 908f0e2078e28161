import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { otherTestRuns } from '../../scripts/test/other-runs.ts'
import { untilEqual } from '../support/eventually.ts'

const WAITING = ['-e', 'setTimeout(() => {}, 60_000)', 'some.test.js']

test('a test file that this run started is no other run', async (t) => {
  const own = spawn(process.execPath, WAITING)
  t.after(() => own.kill())
  await once(own, 'spawn')
  assert.ok(!(await otherTestRuns()).includes(own.pid ?? 0))
})

test('a test file that somebody else started is another run', async (t) => {
  // The shell that starts it ends at once, so it belongs to nobody here.
  const start = '"$0" "$@" >/dev/null 2>&1 & echo $!'
  const { stdout } = await promisify(execFile)('sh', ['-c', start, process.execPath, ...WAITING])
  const pid = Number(stdout)
  t.after(() => process.kill(pid))
  // While a shell becomes another program, it shows no arguments for a moment.
  await untilEqual(async () => (await otherTestRuns()).includes(pid), true)
})
