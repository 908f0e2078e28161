import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCosts } from './cost-report.ts'

test('a step misses the target with more than 30 s without service, or with one lost order', () => {
  const order = { item: 'order-1', at: 0, end: 1, outcome: 201 }
  const step = { placed: 100, failed: [], lost: [] }
  const table = formatCosts([
    { ...step, step: 'reboot', secondsWithoutService: 30 },
    { ...step, step: 'power cut', secondsWithoutService: 30.5 },
    { ...step, step: 'restore', secondsWithoutService: 0, lost: [order] },
  ])
  assert.deepEqual(table.split('\n').slice(2), [
    '| reboot | 100 | 30 | 0 | met |',
    '| power cut | 100 | 30.5 | 0 | missed |',
    '| restore | 100 | 0 | 1 | missed |',
  ])
})
