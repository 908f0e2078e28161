import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  findPageShare,
  measureRate,
  sendPages,
} from '../../../src/runtime/volumes/copies/send-pages.ts'
import { planTransfers } from '../../../src/runtime/volumes/copies/send-stage.ts'
import { findBase } from '../../../src/runtime/volumes/copies/sent-copies.ts'
import type { Workspace } from '../../../src/runtime/volumes/copies/workspace.ts'

const DAY_MS = 24 * 3_600_000

test('a standby copy builds on the last for a day, while the seal and the clock are in order', () => {
  const last = { takenAt: 900, seal: 'abc', verifiedAt: 500 }
  assert.equal(findBase(last, 'abc', 500), last)
  assert.equal(findBase(last, 'abc', 499 + DAY_MS), last)
  assert.equal(findBase(last, 'abc', 500 + DAY_MS), undefined)
  assert.equal(findBase(last, 'abc', 499), undefined)
  assert.equal(findBase(last, 'abd', 1_000), undefined)
})

test('only a clear answer of the stage spares a file the comparison by content', () => {
  const plan = (changes: string) => planTransfers('/5', changes, '/n').map((run) => run.join(' '))
  const theRest = '--ignore-existing --link-dest=/5'
  assert.deepEqual(plan('none'), [theRest])
  assert.deepEqual(plan('some'), [
    '--checksum --link-dest=/5 --from0 --files-from=/n/unsent',
    theRest,
  ])
  for (const changes of ['all', '']) assert.deepEqual(plan(changes), ['--checksum --link-dest=/5'])
  assert.deepEqual(planTransfers(undefined, 'none', '/n'), [['--ignore-times', '--inplace']])
})

test('a link counts as fast only after a long transfer, and a faster one may carry more pages', () => {
  assert.equal(findPageShare(measureRate(31e6, 10)), undefined)
  assert.equal(findPageShare(measureRate(38e6, 2_000)), undefined)
  assert.equal(findPageShare(measureRate(32e6, 1_600)), 0.2)
  assert.equal(findPageShare(measureRate(1e9, 10_000)), 1)
})

test('pages that stall for two minutes interrupt the move', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  async function* stream() {
    yield await new Promise<Buffer>(() => {})
  }
  const stalled = { stream } as unknown as Workspace
  const sending = sendPages(stalled, stalled, { from: '/a', to: '/b', share: 1 }, () => {})
  t.mock.timers.tick(120_000)
  await assert.rejects(sending, { retryable: true })
})
