import assert from 'node:assert/strict'
import { test } from 'node:test'
import { THE_ROUTER } from '../../../src/runtime/networks/start-gate.ts'
import {
  AWAITS_PRE_START,
  RUNS_POST_START,
  RUNS_PRE_START,
} from '../../../src/spec/service/hooks.ts'
import { hasCode } from '../../../src/spec/task/reason-code.ts'

test('a reason without a code is read in the words of the releases up to 1.2.0', () => {
  for (const [reason, code] of [
    ['exited with code 1', 'exit'],
    ['ran out of memory (code 137)', 'exit'],
    ['killed by SIGSEGV (code 139)', 'exit'],
    ['ended by SIGSEGV (code 139)', 'exit'],
    ['pre_start[0] exited with code 1', 'hook'],
    ['post_start: exec in container 1: no answer within 30000 ms', 'hook'],
    [
      'cannot start: dependency db cannot start either; see why with: serfnode explain db',
      'dependency',
    ],
    ['dependency migrate failed', 'dependency'],
    ['waits for db, which has failed', 'dependency'],
    ['waits for db, which has stopped', 'dependency'],
    ['waits for h2, which has its data', 'other'],
    ['could not get image web', 'image'],
    ['the router of its host is not ready: see serfnode status', 'network'],
    ['start container 1: no answer within 30000 ms', 'engine'],
    ['create container web: mkdir /var/lib/docker/1: no space left on device', 'disk'],
    ['start container 1: exec: "nope": executable file not found in $PATH', 'other'],
  ] as const) {
    assert.ok(hasCode({ reason }, code), reason)
  }
})

test('a code overrules the sentence, even one that only a newer release knows', () => {
  assert.ok(hasCode({ code: 'exit', reason: 'in other words' }, 'exit'))
  assert.ok(!hasCode({ code: 'from-the-future', reason: 'exited with code 1' }, 'exit'))
  assert.ok(!hasCode(undefined, 'exit'))
})

test('the entries of waiting_for on which other releases decide keep their names', () => {
  assert.deepEqual(
    [RUNS_PRE_START, RUNS_POST_START, AWAITS_PRE_START, THE_ROUTER],
    ['pre_start', 'post_start', 'pre_start of another replica', 'the router'],
  )
})
