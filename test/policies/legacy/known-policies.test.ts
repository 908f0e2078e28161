import assert from 'node:assert/strict'
import { test } from 'node:test'
import { knowsPolicy, type Policy } from '../../../src/policies/legacy/known-policies.ts'
import { capabilitiesOf, engineLabelsOf } from '../../support/host-versions.ts'

/** The label by which released hosts rank their peers for each policy. */
const LABELS: [Policy, string][] = [
  ['alerts', 'alerts'],
  ['autoscale', 'autoscale'],
  ['schedules', 'schedules'],
  ['certificates', 'ingress'],
]

test('old and new hosts agree on who can act for a policy', () => {
  for (const version of ['1.0.0', '1.1.0', '1.5.0', '1.9.4', 'current'] as const) {
    for (const [policy, label] of LABELS) {
      assert.equal(
        knowsPolicy({ engineLabels: engineLabelsOf(version) }, policy),
        capabilitiesOf(version).includes(label),
        `${policy} on ${version}`,
      )
    }
  }
})
