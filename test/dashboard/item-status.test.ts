import assert from 'node:assert/strict'
import { test } from 'node:test'
import { containerItemStatus } from '../../src/dashboard/model/item-status.ts'

const adviceFor = (state: string, reason_code: string): string =>
  containerItemStatus({ state, reason_code, last_reason: 'a reason' } as never, undefined)
    .steps![0]!.text

test('the dashboard advises to read the log only of a container that has run', () => {
  for (const state of ['backoff', 'failed']) {
    assert.match(adviceFor(state, 'exit'), /^Read its log/)
    assert.match(adviceFor(state, 'port-in-use'), /^Fix what keeps it from starting/)
  }
})
