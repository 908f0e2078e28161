import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  isPullDue,
  parsePullPolicy,
  reasonToSkipPull,
} from '../../../src/operations/images/pull-policy.ts'

const HOUR_MS = 3_600_000
const NOW = Date.parse('2030-01-10T00:00:00Z')

const taggedHoursAgo = (hours: number) => ({
  Metadata: { LastTagTime: new Date(NOW - hours * HOUR_MS).toISOString() },
})
const use = (policy: string | undefined, ref = 'web:1') => ({
  ref,
  policy: parsePullPolicy(policy),
})

describe('up pulls', () => {
  test('a missing image, unless the policy is never or build', () => {
    const policies = [undefined, 'missing', 'if_not_present', 'always', 'daily', 'never', 'build']
    assert.deepEqual(
      policies.filter((policy) => !isPullDue(use(policy), undefined, NOW)),
      ['never', 'build'],
    )
  })

  test('an image that is present only with always', () => {
    const policies = [undefined, 'missing', 'if_not_present', 'always', 'refresh', 'never', 'build']
    assert.deepEqual(
      policies.filter((policy) => isPullDue(use(policy, 'web'), taggedHoursAgo(9_000), NOW)),
      ['always'],
    )
  })

  test('again when the period has passed', () => {
    const periods = [
      [parsePullPolicy('daily'), 24],
      [parsePullPolicy('weekly'), 168],
      [parsePullPolicy('every_1d12h'), 36],
      [parsePullPolicy('refresh', '90m'), 1.5],
    ] as const
    for (const [policy, hours] of periods) {
      const isDueAfter = (age: number) =>
        isPullDue({ ref: 'web', policy }, taggedHoursAgo(age), NOW)
      assert.deepEqual([isDueAfter(hours - 0.1), isDueAfter(hours + 0.1)], [false, true])
    }
  })

  test('with a period an image of unknown age, but never one that its digest names', () => {
    assert.ok(isPullDue(use('daily'), {}, NOW))
    assert.ok(!isPullDue(use('daily', 'web@sha256:00'), {}, NOW))
  })
})

test('compose pull skips never and build, and with missing a present image that is not latest', () => {
  const policies = [undefined, 'missing', 'always', 'weekly', 'never', 'build']
  const skipped = (ref: string, local: object | undefined) =>
    policies.filter((policy) => reasonToSkipPull(use(policy, ref), local))
  assert.deepEqual(skipped('web:1', taggedHoursAgo(0)), ['missing', 'never', 'build'])
  assert.deepEqual(skipped('web', taggedHoursAgo(0)), ['never', 'build'])
  assert.deepEqual(skipped('web:1', undefined), ['never', 'build'])
})
