import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  allHostsHeedHealth,
  allHostsHeedLeaves,
  allHostsPreferImages,
  canShutOut,
} from '../../../src/scheduler/legacy/agreed-rules.ts'
import type { HostRecord } from '../../../src/scheduler/state.ts'
import { engineLabelsOf, type HostVersion } from '../../support/host-versions.ts'

/** `h1` is current, and `h2` has this version. */
const beside = (version: HostVersion) => ({
  hosts: new Map([
    ['h1', { engineLabels: engineLabelsOf('current') } as HostRecord],
    ['h2', { engineLabels: engineLabelsOf(version) } as HostRecord],
  ]),
})

test('health and leaves count beside a host of 1.1.0, but not beside one of 1.0.0', () => {
  for (const holds of [allHostsHeedHealth, allHostsHeedLeaves]) {
    assert.equal(holds(beside('1.1.0')), true)
    assert.equal(holds(beside('1.0.0')), false)
  }
})

test('a removed host is shut out unless a host of 1.0.0 remains', () => {
  assert.equal(canShutOut(beside('1.1.0'), 'h1'), true)
  assert.equal(canShutOut(beside('1.0.0'), 'h2'), true)
  assert.equal(canShutOut(beside('1.0.0'), 'h1'), false)
})

test('a failover prefers images whenever the other host does, also while one of 1.5.0 awaits its upgrade', () => {
  assert.equal(allHostsPreferImages(beside('1.9.4')), true)
  assert.equal(allHostsPreferImages(beside('1.5.0')), true)
  assert.equal(allHostsPreferImages(beside('1.1.0')), false)
})
