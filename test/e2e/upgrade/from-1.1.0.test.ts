// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { CONTENT_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import { readPlacement } from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  replicasOn,
  run,
  SHOP_FILE,
  serving,
  untilSettled,
} from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'
import {
  command,
  FAIL_SLOWLY,
  nodeImage,
  stageImage,
  stopNodes,
  upgradeStopped,
  WAY_OUT,
} from './steps.ts'

const OLD_IMAGE = 'sntest-production-old'
const NEW_IMAGE = 'sntest-production-new'

/** Reports each run to the receiver. */
const TICK = `exec 3<>/dev/tcp/$$0; printf "GET /tick/$$SERFNODE_SCHEDULED_AT HTTP/1.0\\r\\n\\r\\n" >&3; read -r <&3`

const withVolume = (name: string, network: string) => ({
  ...serving(name),
  image: BASE,
  networks: [network],
  volumes: [`${name}:/data`],
})

const firstFile = (text: string) => ({
  services: {
    web: {
      ...serving(text),
      image: BASE,
      ports: ['8080:80'],
      networks: ['default', 'back'],
      volumes: ['./web.conf:/web.conf:ro'],
      deploy: { mode: 'global' },
    },
    worker: { ...serving('worker'), image: BASE, scale: 2 },
    db: withVolume('db', 'back'),
    files: withVolume('files', 'back'),
    archive: withVolume('archive', 'default'),
  },
  networks: { back: { internal: true } },
  volumes: { db: {}, files: {}, archive: {} },
})

const fullFile = (receiverUrl: string) => {
  const { services, networks } = firstFile('two')
  const job = (schedule: string, command: string[]) => ({
    image: BASE,
    command,
    'x-serfnode': { schedule },
  })
  const copied = (standby: string) => ({ 'x-serfnode': { standby } })
  return {
    'x-serfnode': { alerts: { webhook: `${receiverUrl}/hook`, resolve_after: '3s' } },
    services: {
      ...services,
      tick: job('*/10 * * * * *', [
        'bash',
        '-ec',
        TICK,
        new URL(receiverUrl).host.replace(':', '/'),
      ]),
      broken: {
        ...job('0 0 29 2 *', ['sh', '-c', 'echo no luck; exit 3']),
      },
    },
    networks,
    // Only the old version ever copies the archive.
    volumes: { db: copied('15s'), files: copied('15s'), archive: copied('24h') },
  }
}

describe('a project in production on two hosts of version 1.1.0', { skip: noLab() }, () => {
  let release: Release
  let lab: Lab
  let receiver: LabReceiver
  let h1: LabHost
  let h2: LabHost
  let newImageId: string
  let oldContainers: string[]
  let oldHistory: unknown

  /** Without those of jobs, which come and go. */
  const containers = async () =>
    (await eventually(() => replicasOn([h1, h2]))).filter(
      (line) => !/shop-(tick|broken)/.test(line),
    )

  /** Not through the container, which is paused for each copy. */
  const rowsFile = async (host: LabHost, volume: string) =>
    `${await host.docker('volume', 'inspect', '-f', '{{.Mountpoint}}', `shop_${volume}`)}/rows`
  const addRow = async (host: LabHost, volume: string, row: string) =>
    host.exec(['sh', '-c', `echo ${row} >>${await rowsFile(host, volume)}`])

  const untilCopied = (volumes: string[], since: number) =>
    eventually(
      async () => {
        const standbys = (await readPlacement(h2)).custody?.standbys ?? []
        const fresh = standbys
          .filter(({ copy }) => copy && Date.parse(copy.taken) > since)
          .flatMap((standby) => standby.volumes)
        for (const name of volumes)
          assert.ok(fresh.includes(`shop_${name}`), JSON.stringify(standbys))
      },
      { every: 1_000 },
    )

  const alertStatuses = async (kind: string, subject: RegExp): Promise<string[]> =>
    (await receiver.requests('/hook'))
      .map(({ body }) => JSON.parse(body))
      .filter((alert) => alert.kind === kind && subject.test(alert.summary))
      .map(({ status }) => status)

  const relabelImage = async (host: LabHost, label: string): Promise<void> => {
    await host.write('/srv/relabel/Dockerfile', `FROM ${NEW_IMAGE}\nLABEL ${label}\n`)
    await host.docker('build', '-t', 'serfnode', '/srv/relabel')
  }

  before(async () => {
    release = await buildRelease(RELEASES.networks, OLD_IMAGE)
    lab = await openLab({ hosts: 3, images: [IMAGE, OLD_IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    receiver = await startReceiver(lab.host('h3'))
    newImageId = await h1.docker('inspect', '-f', '{{.Id}}', IMAGE)
    for (const host of lab.hosts) {
      await host.docker('tag', IMAGE, NEW_IMAGE)
      await host.docker('tag', OLD_IMAGE, 'serfnode')
    }
    await installSshKey(h1, await openSsh(lab))

    for (const host of [h1, h2]) await host.write('/srv/shop/web.conf', 'settings')
    const old = command(release.cli, h1)
    await h1.write(SHOP_FILE, JSON.stringify({ services: { web: { image: BASE, scale: 0 } } }))
    await old('up', '-f', SHOP_FILE)
    await old('host', 'add', h2.address)
    await h1.write(SHOP_FILE, JSON.stringify(firstFile('one')))
    await old('up', '-f', SHOP_FILE)
    for (const volume of ['db', 'files', 'archive']) await addRow(h1, volume, 'old')
    // So that copies go in both directions.
    await old('move', 'shop/files', 'h2')
    await h1.write(SHOP_FILE, JSON.stringify(fullFile(receiver.url)))
    await old('up', '-f', SHOP_FILE)
    await assert.rejects(old('jobs', 'run', 'broken'))
    await untilEqual(() => alertStatuses('job-failed', /broken/), ['firing'])
    await untilCopied(['db', 'files', 'archive'], 0)
    oldContainers = await containers()
    oldHistory = JSON.parse(await old('history', 'shop/web', '--json'))
    for (const host of [h1, h2]) assert.notEqual(await nodeImage(host), newImageId)
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('keeps its old node stopped, and its replicas running, if the new one fails', async () => {
    const id = await h1.docker('inspect', '-f', '{{.Id}}', 'serfnode-host')
    await stopNodes([h1, h2])
    await stageImage(h1, NEW_IMAGE, FAIL_SLOWLY)
    await assert.rejects(run(h1, 'upgrade'), /no luck.*is back, and stays stopped/s)
    const state = await h1.docker('inspect', '-f', '{{.Id}} {{.State.Running}}', 'serfnode-host')
    assert.deepEqual([state, await containers()], [`${id} false`, oldContainers])
  })

  test('is not deployed to until its last host is upgraded, also if that old node runs again', async () => {
    assert.match(await upgradeStopped(h1, NEW_IMAGE), /still to upgrade like this: h2/)
    await assert.rejects(run(h1, 'up', '-f', SHOP_FILE), WAY_OUT)
    await h2.docker('start', 'serfnode-host')
    await untilMatch(() => run(h1, 'members', '--status', 'alive', '--json'), /"name": "h2"/)
    await assert.rejects(run(h1, 'upgrade'), WAY_OUT)
    await untilMatch(() => run(h1, 'ps', '--services'), WAY_OUT)
    assert.doesNotMatch(await h1.docker('ps', '--format', '{{.Names}}'), /shop-files/)
  })

  describe('after the upgrade of both hosts', () => {
    let upgradedAt: number
    before(async () => {
      await stopNodes([h2])
      await upgradeStopped(h2, NEW_IMAGE)
      await untilSettled(h1, 2, 'web')
      await run(h1, 'up', '-f', SHOP_FILE)
      await addRow(h1, 'db', 'new')
      upgradedAt = Date.now()
    })

    test('has the same containers under the new nodes', async () => {
      for (const host of [h1, h2]) assert.equal(await nodeImage(host), newImageId)
      await untilEqual(containers, oldContainers)
    })

    test('serves its port, connects across hosts, and keeps its networks apart', async () => {
      for (const host of [h1, h2]) {
        for (const service of ['db', 'files'])
          await untilMatch(() => fetchShop(host, `/${service}`), new RegExp(`^${service} `))
      }
      const address = await h2.docker(
        'inspect',
        '-f',
        '{{.NetworkSettings.Networks.shop_back.IPAddress}}',
        'shop-files-1',
      )
      const connect = `timeout 2 bash -c '</dev/tcp/${address}/80' && echo open || echo closed`
      const from = (container: string) => h1.docker('exec', container, 'sh', '-c', connect)
      await untilEqual(() => from('shop-db-1'), 'open')
      assert.equal(await from('shop-archive-1'), 'closed')
    })

    test('copies its volumes in both directions', () => untilCopied(['db', 'files'], upgradedAt))

    test('keeps its schedule, and repeats no run', async () => {
      await untilEqual(
        async () => (await receiver.requests('/tick')).some(({ at }) => at > upgradedAt),
        true,
      )
      const runs = (await receiver.requests('/tick')).map(({ path }) => path)
      assert.deepEqual(runs, [...new Set(runs)])
    })

    test('keeps its open alert, and does not send it again', async () => {
      assert.match(await run(h2, 'alerts'), /shop\/broken/)
      assert.deepEqual(await alertStatuses('job-failed', /broken/), ['firing'])
    })

    test('keeps the history of its releases and runs', async () => {
      assert.deepEqual(JSON.parse(await run(h2, 'history', 'shop/web', '--json')), oldHistory)
      assert.match(await run(h2, 'jobs', 'broken'), /exit code 3.*\n +no luck/)
    })
  })

  test('rebuilds the image of another build, and keeps the node if that fails', async () => {
    await relabelImage(h1, `${CONTENT_LABEL}=other`)
    const env = {
      HOME: '/srv/home/root',
      TMPDIR: '/srv',
      SERFNODE_BASE: BASE,
      npm_config_offline: 'true',
      npm_config_cache: '/srv/npm',
    }
    for (const argv of [
      ['up', '-f', SHOP_FILE],
      ['host', 'add', h2.address],
    ]) {
      const { code, stderr } = await commandOn(h1, argv, env)
      assert.match(stderr, /is from another build of .*error: build the image serfnode: download/s)
      assert.equal(code, 1)
    }
    for (const host of [h1, h2]) assert.equal(await nodeImage(host), newImageId)
  })

  test('does not add a machine that has a newer version', async () => {
    const h3 = lab.host('h3')
    await h1.docker('tag', NEW_IMAGE, 'serfnode')
    await relabelImage(h3, `${LABEL.image}=99.0.0`)
    await assert.rejects(
      run(h1, 'host', 'add', h3.address),
      /99\.0\.0, and this would downgrade it/,
    )
    assert.equal(await h3.docker('ps', '-aq'), '')
  })

  test('is rolled back to a release that the old version deployed', async () => {
    await run(h2, 'rollback', 'shop/web')
    for (const host of [h1, h2]) await untilMatch(() => fetchShop(host), /^one /)
  })

  test('reports a lost host, and starts on the copies of either version', async () => {
    await lab.kill('h1')
    await untilEqual(async () => (await alertStatuses('host-lost', /h1/)).at(-1), 'firing')
    for (const [service, rows] of Object.entries({ db: 'old\nnew', archive: 'old' })) {
      await run(h2, 'promote', `shop/${service}`, '--yes')
      await untilMatch(() => fetchShop(h2, `/${service}`), new RegExp(`^${service} `))
      assert.equal(await h2.exec(['cat', await rowsFile(h2, service)]), rows)
    }
  })
})
