import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exitReason } from '../../../src/runtime/observed-container.ts'

test('an exit is described by its code, its signal or an out-of-memory kill', () => {
  const reason = (exitCode: number, oom = false) => exitReason({ exitCode, oom })
  assert.equal(reason(0), 'exited with code 0')
  assert.equal(reason(137), 'killed by SIGKILL (code 137)')
  assert.equal(reason(137, true), 'ran out of memory (code 137)')
  assert.equal(reason(255), 'exited with code 255')
})
