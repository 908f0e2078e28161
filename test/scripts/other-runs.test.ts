import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { otherTestRuns } from '../../scripts/test/other-runs.ts'
import { untilEqual } from '../support/eventually.ts'

const WAITING = ['-e', 'setTimeout(() => {}, 60_000)', 'some.test.js']

test('a test file started by this run does not count as another run', async (t) => {
  const child = spawn(process.execPath, WAITING)
  t.after(() => child.kill())
  await once(child, 'spawn')
  assert.ok(!(await otherTestRuns()).includes(child.pid ?? 0))
})

test('a test file started elsewhere counts as another run', async (t) => {
  // The shell exits at once, so the process is no longer our descendant.
  const start = '"$0" "$@" >/dev/null 2>&1 & echo $!'
  const { stdout } = await promisify(execFile)('sh', ['-c', start, process.execPath, ...WAITING])
  const pid = Number(stdout)
  t.after(() => process.kill(pid))
  // During exec the process briefly shows no arguments.
  await untilEqual(async () => (await otherTestRuns()).includes(pid), true)
})
