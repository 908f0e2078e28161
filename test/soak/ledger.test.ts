// @test tier=fast needs=none
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type DataEvent,
  type HostLoss,
  readDataEvents,
} from '../support/soak/evidence/data-events.ts'
import { findLostRows } from '../support/soak/invariants/rows.ts'

const TIMES = [10, 20, 30, 40, 50]
const WRITES = TIMES.map((at) => ({ host: 'h1', row: `${at}`, at, end: at + 1 }))
const PROMOTION: DataEvent = { type: 'promotion' }

const loss = (at: number, changes: Partial<HostLoss> = {}): HostLoss => {
  return { type: 'loss', at, servedUntil: at, wasRunning: true, ...changes }
}

const command = (line: string, code: number | null, beganAt: number, stderr = ''): DataEvent[] =>
  readDataEvents(line.split(' '), { code, stdout: '', stderr }, beganAt)

/** The rows that the service need not serve after these events. */
const listExcused = (...events: (DataEvent | DataEvent[])[]): number[] => {
  const lost = findLostRows(WRITES, [], events.flat())
  return TIMES.filter((at) => !lost.some((line) => line.startsWith(`${at},`)))
}

describe("the soak test's ledger", () => {
  test('excuses nothing for a lost host alone, or a promotion alone', () => {
    assert.deepEqual(listExcused(loss(45)), [])
    assert.deepEqual(listExcused(PROMOTION), [])
    assert.deepEqual(listExcused(PROMOTION, loss(45)), [])
  })

  test('lets a promotion lose the rows between the last copy and the loss', () => {
    const promote = command('promote db', 0, 46)
    assert.deepEqual(listExcused({ type: 'copy', at: 25 }, loss(45), promote), [30, 40])
  })

  test('excuses nothing for a promotion that was refused or interrupted', () => {
    for (const code of [1, null])
      assert.deepEqual(listExcused(loss(45), command('promote db', code, 46)), [])
  })

  test('excuses nothing if the service was stopped, even without a last copy', () => {
    assert.deepEqual(listExcused(loss(45, { wasRunning: false }), PROMOTION), [])
    assert.deepEqual(listExcused(loss(45, { wasRunning: false, maxLossMs: 99 })), [])
  })

  test('lets a failover lose max_loss, and what the host served while it was cut off', () => {
    assert.deepEqual(listExcused(loss(35, { servedUntil: 45, maxLossMs: 10 })), [30, 40])
  })

  test('never excuses a row whose copy a command has confirmed', () => {
    const confirmations = [
      command('volume copy db', 0, 35, 'copied soak_data to h2\n'),
      command('host drain h1', 0, 35, 'web.1 moved\ncopied soak_data to h2\n'),
      command('move db h2', 0, 35),
    ]
    for (const copy of confirmations) {
      assert.deepEqual(listExcused(copy, loss(45), PROMOTION), [40])
      assert.deepEqual(listExcused(copy, loss(45, { maxLossMs: 99 })), [40])
    }
  })

  test('takes neither a warning nor a failed move for a copy', () => {
    assert.deepEqual(command('stop db', 0, 35, 'warning: no last copy of soak_data was taken'), [])
    assert.deepEqual(command('move db h2', 1, 35), [])
  })

  test('applies a promotion only to the loss before it, and keeps that excuse', () => {
    assert.deepEqual(listExcused(loss(25), loss(45, { wasRunning: false }), PROMOTION), [])
    const later: DataEvent[] = [{ type: 'copy', at: 35 }, loss(45), PROMOTION]
    assert.deepEqual(listExcused(loss(15), PROMOTION, later), [10, 40])
  })
})
