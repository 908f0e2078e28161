import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findImpacts } from '../../../src/policies/risks/find-impacts.ts'
import { describeImpact } from '../../../src/views/text/describe-impact.ts'
import { type ComposeFile, openCluster, standby, WITH_FAILOVER } from './deployed-file.ts'

const impactsOf = async (file: ComposeFile): Promise<string[]> => {
  const sim = await openCluster()
  await sim.deploy(file)
  return findImpacts(sim.host('h1').view!, sim.risks()).map(describeImpact)
}

const DATA = { volumes: ['data:/data'] }
const members = (volume: string, scale: number) => ({
  scale,
  volumes: [`${volume}:/data`],
  'x-serfnode': { members: true },
})

describe('what the death of a host costs', () => {
  test('is given for each service, also through its dependencies', async () => {
    const services = {
      worker: {},
      db: DATA,
      files: { volumes: ['files:/files'] },
      web: { scale: 2, depends_on: ['db', 'files', 'worker'] },
      proxy: { depends_on: ['worker', 'report'] },
      report: { depends_on: ['db'] },
    }
    assert.deepEqual(await impactsOf({ services, volumes: { data: WITH_FAILOVER, files: {} } }), [
      'shop/db: disturbed for about 5m; loses its writes since the last standby copy, made every 5m',
      'shop/files: down until you act; loses its data on that host, back to the last backup',
      'shop/proxy: disturbed for about 5m (by shop/db); loses nothing',
      'shop/report: disturbed for about 5m (by shop/db); loses nothing',
      'shop/web: down until you act (by shop/files); loses nothing',
      'shop/worker: disturbed for about 10s; loses nothing',
    ])
  })

  test('is not given for a job', async () => {
    const services = {
      nightly: { 'x-serfnode': { schedule: '* * * * *' } },
      migrate: {},
      web: { depends_on: { migrate: { condition: 'service_completed_successfully' } } },
    }
    assert.deepEqual(await impactsOf({ services }), [
      'shop/web: disturbed for about 10s; loses nothing',
    ])
  })

  test('is more time for a single replica that must never run twice', async () => {
    const once = { 'x-serfnode': { on_cut: 'majority' } }
    assert.deepEqual(await impactsOf({ services: { one: once, two: { ...once, scale: 2 } } }), [
      'shop/one: disturbed for about 45s; loses nothing',
      'shop/two: disturbed for about 10s; loses nothing',
    ])
  })

  test('is no row only for the members of a recipe', async () => {
    const services = {
      alone: members('a', 1),
      own: members('b', 3),
      recipe: { ...members('c', 3), labels: { 'serfnode.recipe': 'postgres' } },
    }
    assert.deepEqual(await impactsOf({ services, volumes: { a: {}, b: {}, c: {} } }), [
      'shop/alone: down until you act; loses its data on that host, back to the last backup',
      'shop/own: disturbed for about 12s; loses what its program has not replicated',
      'shop/recipe: disturbed for about 12s; loses nothing',
    ])
  })

  test('is the time of a database, and no data, for a service in its network', async () => {
    const services = { db: DATA, probe: { network_mode: 'service:db' } }
    const [, probe] = await impactsOf({ services, volumes: { data: WITH_FAILOVER } })
    assert.equal(probe, 'shop/probe: disturbed for about 5m; loses nothing')
  })

  test('needs the user if a standby copy has no failover', async () => {
    assert.deepEqual(
      await impactsOf({ services: { db: DATA }, volumes: { data: standby('10m') } }),
      ['shop/db: down until you act; loses its writes since the last standby copy, made every 10m'],
    )
  })
})
