import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { SecretRequest } from '../../../../src/cluster/secret/replace/messages.ts'
import { answerRequest } from '../../../../src/cluster/secret/replace/secret-state.ts'
import { clusterId, newSecret } from '../../../../src/cluster/secret/secret.ts'

const ballot = { round: 2, nonce: 5 }
const accepted = {
  ballot,
  secret: newSecret().secret.toString('base64'),
  members: [],
  excluded: [],
}
const state = { ...newSecret(), promised: ballot, accepted }

const answer = (request: Partial<SecretRequest>) =>
  answerRequest(
    state,
    { cluster: clusterId(state.secret), member: 'web-2.000002', host: 'h2', ...request },
    { isSwitching: false, isStarting: false, roster: { removed: ['h3', 'web-3.000003'] } as never },
  )

describe('a member that has accepted a new secret', () => {
  test('reveals it for a ballot that it grants, but not for a question about its status', () => {
    const [granted, status] = [answer({ prepare: ballot }).reply, answer({}).reply]
    assert.deepEqual([granted.ok, granted.accepted], [true, accepted])
    assert.deepEqual([status.ok, status.accepted], [true, undefined])
  })

  for (const [whom, caller, offered] of [
    ['a removed host', { host: 'h3' }, ballot],
    ['the member of a removed host', { member: 'web-3.000003' }, ballot],
    ['a caller with another secret', { cluster: '0123456789abcdef' }, ballot],
    ['an earlier round', {}, { round: 1, nonce: 9 }],
    ['a lower ballot of the same round', {}, { round: 2, nonce: 4 }],
  ] as const) {
    test(`neither reveals nor replaces it for ${whom}`, () => {
      for (const step of [{ prepare: offered }, { accept: { ...accepted, ballot: offered } }]) {
        const { next, reply } = answer({ ...caller, ...step })
        assert.deepEqual([reply.ok, reply.accepted], [false, undefined])
        assert.equal(next, state)
      }
    })
  }
})
