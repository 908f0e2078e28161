import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { diagnoseCluster } from '../../../src/views/diagnosis/cluster-diagnosis.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import type { Simulation } from '../simulation.ts'
import { crash, createCluster, deploy, hostOf, hostViewOn } from './fixtures.ts'
import { SILENT_AFTER_MS } from './simulated-engine.ts'

const OVERLOAD = 'CPU pressure 93 %'
const placementOn = (sim: Simulation, id: string) => toPlacementView(sim.host(id).view!, 0)

describe('an overloaded host', () => {
  test('is up, is no problem, and keeps and gets replicas', () => {
    const sim = deploy({ web: spec({ replicas: 3 }) })
    sim.host('h2').engine.overload = OVERLOAD
    sim.host('h2').wakeAt = 0
    sim.starts.length = 0
    sim.run(120_000)
    const { state, overload, warnings } = hostViewOn(sim, 'h1', 'h2')
    assert.deepEqual([state, overload, warnings, sim.starts], ['up', OVERLOAD, [], []])
    const placement = placementOn(sim, 'h1')
    assert.deepEqual(diagnoseCluster({ placement, services: [], members: [], clock: 0 }), [])
    sim.up('h1', { web: spec({ replicas: 6 }) })
    sim.run(8_000)
    assert.deepEqual(sim.where('web'), ['h1', 'h1', 'h2', 'h2', 'h3', 'h3'])
  })

  test('fails over if its engine hangs, and is told to restart Docker only without the load', () => {
    const sim = deploy({ web: spec() }, 2)
    const host = hostOf(sim, 'web/1')
    const warning = () => hostViewOn(sim, host.id, host.id).warnings.join()
    host.engine.overload = OVERLOAD
    host.engine.hang()
    crash(host, 'web/1')
    sim.run(SILENT_AFTER_MS + 4_000)
    assert.notEqual(hostOf(sim, 'web/1'), host)
    assert.match(
      warning(),
      /; the host is overloaded \(CPU pressure 93 %\), so reduce its load first$/,
    )
    host.engine.overload = undefined
    sim.run(1_000)
    assert.match(warning(), /; restart Docker on that host, which stops its containers$/)
  })
})

describe('a host that lacks the image', () => {
  /** Where the replica of a lost host goes, if these of the other two are fetching that image. */
  const failOver = (lacking: number[], { image = 'app' } = {}) => {
    const sim = deploy({ web: spec() })
    const lost = hostOf(sim, 'web/1')
    const others = sim.hosts.filter((host) => host !== lost)
    for (const index of lacking)
      Object.assign(others[index]!, { fetching: [`image ${image} from h1`], wakeAt: 0 })
    sim.run(2_000)
    lost.kill()
    sim.run(30_000)
    const [{ why = '' } = {}] = placementOn(sim, others[0]!.id).replicas
    return { index: others.indexOf(hostOf(sim, 'web/1')), why }
  }

  test('is passed over in a failover', () => {
    const usual = failOver([]).index
    const { index, why } = failOver([usual])
    assert.equal(index, 1 - usual)
    assert.match(why, /was unreachable; it has the image$/)
  })

  test('is not if all lack it, or if it is another image', () => {
    const usual = failOver([]).index
    assert.equal(failOver([0, 1]).index, usual)
    assert.equal(failOver([usual], { image: 'other' }).index, usual)
  })

  test('gets its share of new replicas', () => {
    const sim = createCluster()
    for (const id of ['h2', 'h3'])
      Object.assign(sim.host(id), { fetching: ['image app from h1'], wakeAt: 0 })
    sim.run(2_000)
    sim.up('h1', { web: spec({ replicas: 3 }) })
    sim.run(8_000)
    assert.deepEqual(sim.where('web'), ['h1', 'h2', 'h3'])
  })
})
