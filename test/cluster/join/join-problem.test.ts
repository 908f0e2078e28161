import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeJoinFailure } from '../../../src/cluster/join/stay-joined.ts'
import { SerfError } from '../../../src/drivers/serf/client.ts'
import { join } from '../../../src/drivers/serf/commands/join.ts'

test('a failed join of a port that is not Serf says so', () => {
  const explain = (text: string) => {
    const error = new SerfError('refused', text, { facts: join.facts?.(0, text) ?? {} })
    return describeJoinFailure('10.0.0.5:80', error)
  }
  assert.match(explain('Remote state is not encrypted'), /^10\.0\.0\.5:80 .*not a Serf port .*7946/)
  for (const text of ['EOF', 'read tcp 10.0.0.1:5->10.0.0.5:80: i/o timeout']) {
    assert.match(explain(text), /^10\.0\.0\.5:80 accepts connections but does not answer like Serf/)
    // Otherwise every attempt would look like a new problem.
    assert.doesNotMatch(explain(text), /10\.0\.0\.1:5/)
  }
  assert.match(explain('connect: no route to host'), /^join 10\.0\.0\.5:80: /)
})
