import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import { toTaskStatus } from '../../../src/runtime/reconciler/task-status.ts'
import {
  type ObservedReplica,
  type ObservedReplicas,
  toObservedReplica,
} from '../../../src/runtime/replicas/observed-replicas.ts'
import { toReplicaReports } from '../../../src/runtime/replicas/replica-report.ts'
import type { Replica } from '../../../src/runtime/replicas/rollout.ts'
import type { TaskState } from '../../../src/spec/task/status.ts'
import { container, inspected } from '../fixtures.ts'
import { child, NOW } from '../reconcile-input.ts'
import { spec } from './fixtures.ts'

/** A task that is to run `web:2`, and has a container of `version` unless that is undefined. */
const observe = (state: TaskState, version?: string, isReady = false): ObservedReplica => {
  const existing = version !== undefined && { container: container('web', { specHash: version }) }
  const planned = {
    ...child('web', { task: { image: 'web:2' } }),
    decision: { state, ...existing },
  }
  const status = toTaskStatus({ ...planned, warnings: [] }, NOW)
  const Config = { ...inspected().Config, Image: 'web:1', Labels: { [LABEL.spec]: `${version}` } }
  const inspect = existing ? inspected({ Config }) : undefined
  return toObservedReplica(
    { ...planned, status },
    { container: inspect, isReady, image: undefined },
  )
}

const report = (...containers: [Replica['intent'], ObservedReplica][]) => {
  const slot = { project: 'shop', service: 'web', number: 1, spec: spec() }
  const observed = {
    rollout: { replicas: containers.map(([intent]) => ({ ...slot, id: intent, intent })) },
    replicas: new Map(containers),
  }
  return toReplicaReports(observed as unknown as ObservedReplicas).get('shop/web/1')
}

describe("a replica's report", () => {
  const old = observe('running', 'old', true)

  test('has the old container with its own image while the new one waits', () => {
    const { status, predecessor } = report(['run', observe('waiting')], ['keep', old]) ?? {}
    assert.deepEqual([status?.state, status?.image], ['waiting', 'web:2'])
    assert.deepEqual(
      [predecessor?.version, predecessor?.status.state, predecessor?.status.image],
      ['old', 'running', 'web:1'],
    )
  })

  test('has no predecessor that drains or has ended', () => {
    const next = observe('running', 'right')
    assert.equal(report(['run', next], ['drain', old])?.predecessor, undefined)
    assert.equal(report(['run', next], ['keep', observe('stopped', 'old')])?.predecessor, undefined)
  })
})
