import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  appliesSettings,
  confirmsDrains,
  replacesSecret,
  runsHandlers,
} from '../../../src/scheduler/legacy/host-duties.ts'
import type { HostRecord } from '../../../src/scheduler/state.ts'
import { engineLabelsOf } from '../../support/host-versions.ts'

const VERSIONS = ['1.0.0', '1.1.0', '1.9.4', 'current'] as const

const listAble = (isAble: (host: HostRecord) => boolean) =>
  VERSIONS.filter((version) => isAble({ engineLabels: engineLabelsOf(version) } as HostRecord))

test('no host expects handlers, settings or a new secret from a host of 1.0.0', () => {
  for (const isAble of [
    runsHandlers,
    replacesSecret,
    (host: HostRecord) => appliesSettings(host, {}),
  ])
    assert.deepEqual(listAble(isAble), ['1.1.0', '1.9.4', 'current'])
})

test('no host expects a confirmed drain or cluster_bind from a host of 1.1.0', () => {
  const bindsPorts = (host: HostRecord) => appliesSettings(host, { cluster_bind: 'address' })
  for (const isAble of [confirmsDrains, bindsPorts])
    assert.deepEqual(listAble(isAble), ['1.9.4', 'current'])
})
