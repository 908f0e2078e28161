import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findExcessLogs } from '../../../src/runtime/logs/log-retention.ts'

const logs = (service: string, length: number, { failed = false, bytes = 100 } = {}) =>
  Array.from({ length }, (_, index) => ({ project: 'shop', service, failed, bytes, index }))
const excessOf = (...groups: ReturnType<typeof logs>[]): string[] =>
  findExcessLogs(groups.flat())
    .map(({ service, index }) => `${service} ${index}`)
    .sort()

test('a frequent job pushes out its own oldest runs, but not its failure or another service', () => {
  assert.deepEqual(excessOf(logs('web', 1), logs('job', 1, { failed: true }), logs('job', 22)), [
    'job 0',
    'job 1',
  ])
  assert.deepEqual(excessOf(logs('job', 11, { failed: true })), ['job 0'])
})

test('on a full host, the service that takes the most room loses its oldest logs', () => {
  assert.deepEqual(excessOf(logs('quiet', 5), logs('noisy', 17, { bytes: 4 << 20 })), [
    'noisy 0',
    'noisy 1',
  ])
})
