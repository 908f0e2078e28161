import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createServiceDiffer } from '../../../src/events/bus/service-events.ts'
import { planUndo } from '../../../src/operations/releases/plan-undo.ts'
import { requireRelease } from '../../../src/operations/releases/release-names.ts'
import { setAlertSettings } from '../../../src/policies/alerts/alert-settings.ts'
import { applyProject } from '../../../src/scheduler/desired-state.ts'
import { readDeploys } from '../../../src/scheduler/releases/deploys.ts'
import { recordDeploy } from '../../../src/scheduler/releases/record-deploy.ts'
import { revertServices } from '../../../src/scheduler/releases/roll-back.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { toDeployView } from '../../../src/views/release-view.ts'
import { toReplicaListing } from '../../../src/views/replica-listing.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { releaseId } from '../../../src/views/text/release-id.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'
import { afterJob, job, replicaOn, serviceOn } from '../../scheduler/job-fixtures.ts'
import { broken, releasesOn, upWithoutHistory, version } from '../../scheduler/releases/fixtures.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

type UpOptions = { host?: string; removed?: string[]; webhook?: string; ms?: number }

const [a, b, c] = [version('a'), version('b'), version('c')]

const createShop = (hosts = 1) => {
  const sim = createSimulation(hosts)
  const history = () => ({
    project: 'shop',
    deploys: readDeploys(sim.host('h1').table).map(toDeployView),
    releases: releasesOn(sim, 'h1'),
    services: toServiceViews(sim.host('h1').view!, new Map()),
  })
  const up = (services: Record<string, ServiceSpec>, options: UpOptions = {}): void => {
    const { host = 'h1', removed, webhook, ms = 8_000 } = options
    sim.on(host, (table, view) =>
      recordDeploy(table, view, { project: 'shop', removed }, (deploy) => {
        setAlertSettings(table, 'shop', {
          destinations: webhook ? [{ format: 'webhook', url: webhook }] : [],
          heartbeats: [],
          heartbeat_interval: 60_000,
          resolve_after: 60_000,
        })
        return applyProject(table, view, 'shop', { services }, { deploy })
      }),
    )
    sim.run(ms)
  }
  const plan = (deploy?: string) => planUndo(history(), deploy, 'serfnode')
  const versions = (): string =>
    history()
      .services.map(({ name, version }) => `${name}:${version[0]}`)
      .sort()
      .join(' ')
  const undo = ({ returns } = plan()): string => {
    const services = returns.map(({ service, release }) => ({
      service: service.name,
      release: release.id,
      from: service.version,
    }))
    sim.on('h1', (table, view) => revertServices(table, view, 'shop', { services }))
    sim.run(8_000)
    return versions()
  }
  up({ api: a, db: a, web: a })
  return { sim, history, up, plan, undo, versions }
}

describe('undoing a deploy', () => {
  test('returns only what that up changed, once, and goes further back by number', () => {
    const { up, undo, plan } = createShop()
    up({ api: a, db: b, web: b })
    up({ api: c, db: b, web: c })
    up({ api: c, db: b, web: c })
    assert.throws(() => plan('2'), /web has changed since deploy 2, to release 3/)
    assert.equal(undo(), 'api:a db:b web:b')
    assert.deepEqual(plan().returns, [])
    assert.equal(undo(plan('2')), 'api:a db:a web:a')
    assert.throws(() => plan('1'), /updated no service that can be rolled back/)
    assert.throws(() => plan('4'), /shop has no deploy 4/)
  })

  test('leaves a service that has rolled back by itself', () => {
    const { up, undo, plan } = createShop()
    up({ web: b })
    up({ api: c, web: broken('c') })
    assert.deepEqual(
      plan().back.map(({ name }) => name),
      ['web'],
    )
    assert.equal(undo(), 'api:a db:a web:b')
  })

  test('skips a version that never got ready', () => {
    const { up, undo } = createShop()
    up({ web: b }, { ms: 0 })
    up({ web: c })
    assert.equal(undo(), 'api:a db:a web:a')
  })

  for (const image of ['job', 'bad'])
    test(`runs no migration, after one that has ${image === 'job' ? 'succeeded' : 'failed'}`, () => {
      const { sim, up, undo, plan } = createShop()
      up({ migrate: job('job', { version: b.version }), web: afterJob({ version: b.version }) })
      up({ migrate: job(image, { version: c.version }), web: afterJob({ version: c.version }) })
      const { run } = serviceOn(sim, 'h1', 'migrate')
      assert.match(plan().kept.join(), /^migrate: a job; it is not run/)
      assert.equal(undo(), 'api:a db:a migrate:c web:b')
      assert.deepEqual(
        [serviceOn(sim, 'h1', 'migrate').run, serviceOn(sim, 'h1', 'web').state],
        [run, 'ready'],
      )
    })

  test('names what it does not undo', () => {
    const { up, undo, plan } = createShop()
    up(
      { web: b, cache: b, api: { ...a, replicas: 2 } },
      { removed: ['mail'], webhook: 'http://127.0.0.1/hook' },
    )
    assert.deepEqual(plan().kept, [
      'cache: was added, and stays',
      'mail: was removed, and stays removed',
      'alert receivers added',
      'replicas of api',
    ])
    assert.equal(undo(), 'api:a cache:b db:a web:a')
  })

  test('does not take an earlier deploy for one that changed only the alerts', () => {
    const { up, plan, history } = createShop()
    up({ web: b }, { webhook: 'http://127.0.0.1/secret' })
    up({ web: b })
    assert.deepEqual(history().deploys[0]?.settings, ['alert receivers removed'])
    assert.doesNotMatch(JSON.stringify(history().deploys), /secret/)
    assert.throws(() => plan(), /deploy 3 of shop updated no service/)
  })

  test('is refused after an up on an older host, but returns to its release', () => {
    const { sim, up, plan, undo } = createShop()
    up({ api: b })
    upWithoutHistory(sim, 'h1', b)
    sim.run(8_000)
    assert.throws(() => plan(), /did not record deploys/)
    up({ web: c })
    assert.equal(undo(), 'api:b db:a web:b')
  })

  test('changes no service if one has changed since the plan', () => {
    const { up, plan, undo, versions, sim } = createShop()
    up({ api: b, web: b })
    const shown = plan()
    up({ web: c })
    assert.throws(() => undo(shown), /shop\/web has changed meanwhile/)
    sim.run(1_000)
    assert.equal(versions(), 'api:b db:a web:c')
  })

  test('is refused if the earlier settings are gone', () => {
    const { up, history } = createShop()
    up({ web: b })
    const releases = history().releases.map(({ restore: _, ...release }) => release)
    assert.throws(() => planUndo({ ...history(), releases }, undefined, ''), /no longer kept/)
  })

  test('reaches back ten deploys', () => {
    const { up, history } = createShop()
    for (const name of 'bcdef12345') up({ web: version(name) }, { ms: 100 })
    assert.deepEqual(
      history().deploys.map(({ number }) => number),
      [11, 10, 9, 8, 7, 6, 5, 4, 3, 2],
    )
  })

  test('takes the side that won a partition, whose release has one id in all views', () => {
    const { sim, up, plan, history } = createShop(2)
    const snapshot = () => ({
      ...toReplicaListing(sim.host('h1').view!, new Map()),
      version: 1,
      stale: false,
    })
    const before = snapshot()
    sim.partition({ side: ['h2'] })
    sim.run(20_000)
    up({ web: b })
    up({ web: c }, { host: 'h2' })
    sim.partition({ side: [] })
    sim.run(30_000)
    assert.equal(plan().deploy.name, '2@h2')
    assert.deepEqual([serviceOn(sim, 'h1', 'web'), replicaOn(sim, 'h1', 'web')].map(releaseId), [
      '2@h2',
      '2@h2',
    ])
    const events = createServiceDiffer(before, 0)(snapshot())
    assert.deepEqual(
      events.flatMap(({ subjects }) => subjects.flatMap((subject) => releaseId(subject) ?? [])),
      ['2@h2'],
    )
    const releases = history().releases.filter(({ service }) => service === 'web')
    for (const id of ['2@h2', 'cccccc']) assert.ok(requireRelease('web', releases, id).is_current)
  })

  test('is refused without a project, and with flags that do not fit', async (t) => {
    const host = createStockedHost(t)
    await host.startNode()
    await host.refuses('rollback', /name the project with -p/)
    await host.refuses('rollback -p shop --to 1', /--to needs exactly one service/)
    await host.refuses('rollback web --deploy 1', /--deploy takes no service/)
    await host.refuses('rollback -p shop -y', /shop is not deployed/)
    assert.deepEqual(host.posts, [])
  })
})
