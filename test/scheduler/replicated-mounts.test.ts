import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { withKeepers } from '../../src/operations/volumes/replicated/keeper-services.ts'
import {
  isSharedPath,
  listReplicatedSets,
} from '../../src/policies/custody/archives/replicated-sets.ts'
import type { Slot } from '../../src/scheduler/slots.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import { areUsersRestarting } from '../../src/scheduler/volumes/replicated-volumes.ts'
import { mountedPath } from '../../src/spec/service/replicated-volumes.ts'
import { guessScan, toSpecs } from '../policies/risks/compose-specs.ts'
import { openCluster } from '../policies/risks/deployed-file.ts'
import { loadProject } from '../spec/compose/load-project.ts'

const KEY = { 'x-serfnode': { replicated: true } }
const FILE = {
  services: {
    web: { image: 'app', volumes: ['files:/files'], deploy: { mode: 'global' } },
    cache: { image: 'app', volumes: ['keys:/data'] },
  },
  volumes: { files: KEY, keys: KEY },
}

describe('the mounts of two replicated volumes', () => {
  let settled: ClusterView
  before(async () => {
    const sim = await openCluster()
    const accesses = new Map([
      ['files', 'all-hosts'],
      ['keys', 'one-host'],
    ] as const)
    sim.up('h1', toSpecs(withKeepers(await loadProject(JSON.stringify(FILE)), accesses), guessScan))
    await sim.run(15_000)
    settled = sim.host('h2').view!
  })

  const isOf = (name: string) => (slot: Slot) =>
    slot.service === settled.state.services.get(`shop/${name}`)
  /** Changes the reports of a service, on one host or on all. */
  const report = (view: ClusterView, name: string, changes: object, host?: string): ClusterView => {
    const change = (slot: Slot) => {
      const { claim } = slot.owner!
      const report = { ...claim.report, isReady: false, ...changes }
      return { ...slot, owner: { ...slot.owner, claim: { ...claim, report } } } as Slot
    }
    const isChosen = (slot: Slot) => isOf(name)(slot) && (!host || slot.owner?.host === host)
    return { ...view, slots: view.slots.map((slot) => (isChosen(slot) ? change(slot) : slot)) }
  }
  const without = (view: ClusterView, host: string): ClusterView => ({
    ...view,
    liveness: new Map([...view.liveness, [host, 'down']]),
  })
  const waits = (view: ClusterView) =>
    areUsersRestarting(view.slots.filter(isOf('files-mount')), view)

  test('are updated on the next host only when the users of the new ones serve again', () => {
    const restarting = report(settled, 'web', {}, 'h1')
    assert.deepEqual([waits(settled), waits(restarting)], [false, true])
    assert.equal(waits(report(restarting, 'files-mount', {}, 'h1')), false)
    assert.equal(waits(without(restarting, 'h1')), false)
    assert.equal(waits(report(settled, 'cache', {})), false)
    assert.equal(areUsersRestarting(restarting.slots.filter(isOf('files-copy')), restarting), false)
  })

  test('do not wait for a user that fails or has ended', () => {
    for (const changes of [
      { trouble: {} },
      { status: { state: 'running', crash_loop: true } },
      { status: { state: 'running', health: { status: 'unhealthy' } } },
      { status: { state: 'failed' } },
    ])
      assert.equal(waits(report(settled, 'web', changes, 'h1')), false)
  })

  test('give a backup the files on its own host, or else on one that has them mounted', () => {
    const hostOf = (view: ClusterView) => listReplicatedSets(view).sets[0]?.host
    const broken = report(settled, 'files-mount', {}, 'h2')
    assert.deepEqual([settled, without(broken, 'h1')].map(hostOf), ['h2', 'h3'])
  })

  test('leave a gap in the backup if no host has one', () => {
    const { sets, gaps } = listReplicatedSets(report(settled, 'files-mount', {}))
    assert.deepEqual(
      [sets.map(({ services }) => services), gaps.map(({ service }) => service)],
      [[['shop/cache']], ['shop/web']],
    )
  })

  test('have their writers held still by a backup, unless several hosts write', () => {
    assert.deepEqual(
      [mountedPath('shop_files'), mountedPath('shop_keys'), '/srv'].map((path) =>
        isSharedPath(settled, path),
      ),
      [true, false, false],
    )
  })
})
