import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { observeCluster } from '../../src/history/observe-cluster.ts'
import type { HostLiveness } from '../../src/scheduler/liveness.ts'
import { diagnoseReplica } from '../../src/views/diagnosis/replica-diagnosis.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { toReplicaListing } from '../../src/views/replica-listing.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { deployed } from '../scheduler/job-fixtures.ts'

describe('a replica that its host has last reported as serving', () => {
  const sim = deployed({ web: spec() }, 1)
  const shownWhile = (liveness: HostLiveness) => {
    const view = { ...sim.host('h1').view!, liveness: new Map([['h1', liveness]]) }
    return {
      ps: toPlacementView(view, 0).replicas[0]?.ready,
      count: toServiceViews(view, new Map())[0]?.ready,
      catalog: toReplicaListing(view, new Map()).replicas[0]?.health,
      timeline: observeCluster(view).get('replica/shop/web/1 state')?.level,
    }
  }

  test('is ready everywhere while the host is up', () => {
    assert.deepEqual(shownWhile('up'), { ps: true, count: 1, catalog: 'ready', timeline: 'ok' })
  })

  test('is ready only in the catalog while the host is suspect', () => {
    assert.deepEqual(shownWhile('suspect'), {
      ps: false,
      count: 0,
      catalog: 'ready',
      timeline: undefined,
    })
  })

  test('is ready nowhere once the host is down', () => {
    assert.deepEqual(shownWhile('down'), {
      ps: false,
      count: 0,
      catalog: 'unknown',
      timeline: undefined,
    })
  })
})

describe('ps, the catalog and the timeline agree on a running replica', () => {
  const { view: original } = deployed({ web: spec() }, 1).host('h1')
  const shownWith = (status: object) => {
    const view = structuredClone(original!)
    Object.assign(view.slots[0]!.owner!.claim.report!.status, status)
    const { replicas, hosts } = toPlacementView(view, 0)
    return [
      diagnoseReplica(replicas[0]!, hosts).state,
      toReplicaListing(view, new Map()).replicas[0]?.health,
      observeCluster(view).get('replica/shop/web/1 state')?.level,
    ]
  }

  test('that keeps crashing', () => {
    assert.deepEqual(shownWith({ crash_loop: {} }), ['crash-loop', 'crash-loop', 'down'])
  })

  test('whose engine does not answer', () => {
    assert.deepEqual(shownWith({ unconfirmed: true }), ['unknown', 'unknown', undefined])
  })
})
