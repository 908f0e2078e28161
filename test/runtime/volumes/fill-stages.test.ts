import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shouldCatchUp, stageLive } from '../../../src/runtime/volumes/copies/fill-stages.ts'

test('live rounds go on while they are long and get clearly shorter, three more at most', () => {
  assert.equal(shouldCatchUp([60_000]), true)
  assert.equal(shouldCatchUp([60_000, 20_000, 5_000]), true)
  assert.equal(shouldCatchUp([500]), false)
  assert.equal(shouldCatchUp([60_000, 1_000]), false)
  assert.equal(shouldCatchUp([60_000, 50_000]), false)
  assert.equal(shouldCatchUp([60_000, 30_000, 15_000, 7_000]), false)
})

test('a long round is followed by another unless all volumes are calm', async (t) => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const listRounds = async (...calm: string[]): Promise<string[]> => {
    const rounds: string[] = []
    const run = async (step: string, source: string): Promise<string> => {
      if (step === 'is-calm') return calm.includes(source) ? 'yes' : ''
      if (source === 'a') rounds.push(step)
      now += step === 'stage' ? 60_000 : 100
      return ''
    }
    await stageLive({ run } as never, [['a'], ['b']])
    return rounds
  }
  assert.deepEqual(await listRounds('a', 'b'), ['stage'])
  assert.deepEqual(await listRounds('a'), ['stage', 'catch-up'])
})
