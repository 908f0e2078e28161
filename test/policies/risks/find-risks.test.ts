import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parse } from 'yaml'
import { formatAllRisks } from '../../../src/views/text/describe-risks.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import { snippet } from '../../support/docs.ts'
import { app, constrained, loadSpecs, openCluster, WITH_FAILOVER } from './deployed-file.ts'

const PINNED = constrained('node.hostname == h1')
const DATABASE = app({ volumes: ['data:/data'] }, { volumes: { data: WITH_FAILOVER } })

describe("the risks of a host's death", () => {
  test('leave out finished jobs, stopped services, and those with a surviving replica', async () => {
    const sim = await openCluster()
    await sim.deploy({
      services: {
        migrate: PINNED,
        web: { depends_on: { migrate: { condition: 'service_completed_successfully' } } },
        cache: { volumes: ['/data'], scale: 2 },
        agent: { network_mode: 'host', deploy: { mode: 'global' } },
        off: { ...PINNED, scale: 0 },
        admin: PINNED,
      },
    })
    assert.deepEqual(
      sim.risks().flatMap(({ services }) => services),
      ['shop/admin'],
    )
    sim.host('h1').containers.get('shop/admin/1')!.isStopped = true
    sim.host('h1').wakeAt = 0
    await sim.run(2_000)
    assert.deepEqual(sim.risks(), [])
  })

  test('include a scheduled job whose next run would have no host', async () => {
    const [sim, nightly] = [await openCluster(), { 'x-serfnode': { schedule: '0 3 * * *' } }]
    await sim.deploy({ services: { backup: { ...nightly, ...PINNED }, report: nightly } })
    assert.deepEqual(
      sim.risks().flatMap(({ services }) => services),
      ['shop/backup'],
    )
  })

  test('ask for a first run of a scheduled job, since there is no volume to copy before it', async () => {
    const sim = await openCluster()
    const job = { volumes: ['dumps:/dumps'], 'x-serfnode': { schedule: '0 3 * * *' } }
    await sim.deploy(app(job, { volumes: { dumps: WITH_FAILOVER } }))
    assert.deepEqual(sim.causes(), ['no-run'])
  })

  test('end without a run of a job whose volume was handed to another host, which copies it', async () => {
    const sim = await openCluster()
    const job = { volumes: ['dumps:/dumps'], 'x-serfnode': { schedule: '0 3 * * *' } }
    await sim.deploy(app(job, { volumes: { dumps: WITH_FAILOVER } }))
    const imported = sim.importOn('h2', 5n, 'shop_dumps')
    await sim.until(() => sim.having('standby', 'shop_dumps').length > 0)
    assert.equal(await imported, undefined)
    await sim.until(() => sim.risks().length === 0)
  })

  test('name the service that holds those in its namespace', async () => {
    const sim = await openCluster()
    const [vpn, client] = [{ devices: ['/dev/net/tun'] }, { network_mode: 'service:vpn' }]
    await sim.deploy({ services: { vpn, client } })
    assert.deepEqual(sim.risks(), [
      { host: 'h1', services: ['shop/client', 'shop/vpn'], code: 'device', sources: ['shop/vpn'] },
    ])
    for (const id of ['h1', 'h2']) sim.setHost(id, { labels: { tun: 'yes' } })
    await sim.deploy({
      services: { vpn: { ...vpn, ...constrained('node.labels.tun == yes') }, client },
    })
    await sim.assertSurvives('vpn', 'client')
  })

  test('name the written folder for a service that only reads a part of it', async () => {
    const sim = await openCluster()
    await sim.deploy({
      services: { app: { volumes: ['./data:/data'] }, web: { volumes: ['./data/img:/img:ro'] } },
    })
    assert.deepEqual(sim.causes(), ['writable-folder ./data', 'writable-folder ./data'])
  })

  test('do not repeat an advice that has been followed', async () => {
    const sim = await openCluster(2)
    const volumes = ['/run/docker.sock:/docker.sock:ro', '/tmp:/tmp']
    sim.setHost('h2', { drained: true })
    await sim.deploy(app({ volumes, ...constrained('node.labels.edge != no') }))
    assert.deepEqual(sim.causes(), ['system-path /tmp', 'drained h2'])
  })

  test('lead from a written file to its folder, and from a global service to its volume', async () => {
    const sim = await openCluster()
    await sim.deploy(app({ volumes: ['./app.db:/db/app.db'] }))
    assert.deepEqual(sim.causes(), ['writable-file ./app.db'])
    await sim.deploy(app({ volumes: ['./db:/db'] }))
    assert.deepEqual(sim.causes(), ['writable-folder ./db'])
    const agent = { volumes: ['data:/data'], deploy: { mode: 'global', ...PINNED.deploy } }
    await sim.deploy({ services: { ...DATABASE.services, agent }, volumes: { data: {} } })
    assert.equal(sim.causes()[0], 'global-volume')
    await sim.deploy({
      ...DATABASE,
      services: { ...DATABASE.services, agent: { deploy: { mode: 'global' } } },
    })
    await sim.assertSurvives('app')
  })

  test('name a volume together with a folder beside it, which has to go first', async () => {
    const sim = await openCluster()
    await sim.deploy(app({ volumes: ['data:/data', './logs:/logs'] }, { volumes: { data: {} } }))
    assert.deepEqual(sim.causes(), ['writable-folder ./logs', 'no-standby shop_data'])
    assert.match(`${formatAllRisks(sim.risks()).at(-1)}`, /first remove .*, add to the volume/)
    await sim.deploy(DATABASE)
    await sim.assertSurvives('app')
  })

  test('name an anonymous volume together with a folder beside it', async () => {
    const sim = await openCluster()
    await sim.deploy(app({ image: IMAGE_WITH_VOLUME, volumes: ['./logs:/logs'] }))
    assert.deepEqual(sim.causes(), ['writable-folder ./logs', 'anonymous-volume /data'])
  })

  test("do not include the guide's nightly dump, once its volume exists", async () => {
    const sim = await openCluster()
    const file = parse(
      snippet('data/dumps-and-archives.md', 'Dump the database every night', 'yaml'),
    )
    const { image: _, environment: __, depends_on: ___, ...job } = file.services.backup
    await sim.deploy(app(job, { volumes: file.volumes }))
    assert.deepEqual(sim.causes(), ['no-run'])
    const imported = sim.importOn('h2', 5n, 'shop_backups')
    await sim.until(() => sim.having('standby', 'shop_backups').length > 0)
    assert.equal(await imported, undefined)
    await sim.until(() => sim.risks().length === 0)
  })

  test('count a standby copy only once it is complete, and while its host would take over', async () => {
    const sim = await openCluster(5)
    sim.up('h1', await loadSpecs(DATABASE))
    await sim.until(() => sim.where('app').length > 0)
    assert.deepEqual(sim.causes(), ['no-copy'])
    await sim.until(() => sim.risks().length === 0)
    sim.inject('power cut', sim.having('standby', 'shop_data')[0]!)
    await sim.run(15_000)
    assert.match(`${sim.causes()}`, /^other the standby copy would not take over: h\d is/)
  })

  test('include a standby copy with two hosts, and data beside another architecture', async () => {
    const sim = await openCluster(2)
    const spec = (await loadSpecs(DATABASE))['app']!
    // Its image exists for every architecture.
    sim.up('h1', { app: { ...spec, placement: { ...spec.placement, arch: undefined } } })
    await sim.run(15_000)
    assert.deepEqual(sim.causes(), ['two-hosts'])
    Object.assign(sim.host('h2'), { arch: 'arm64', wakeAt: 0 })
    await sim.run(2_000)
    assert.deepEqual(sim.causes(), ['two-hosts', 'architecture amd64'])
    sim.inject('power cut', 'h2')
    await sim.run(15_000)
    assert.deepEqual(sim.causes(), ['no-other-host'])
  })
})
