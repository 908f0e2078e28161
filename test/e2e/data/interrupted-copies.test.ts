// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { megabytesReceived } from '../../support/lab/link-bytes.ts'
import { labNames } from '../../support/lab/names.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { resetPeerConnections } from '../../support/lab/reset-connections.ts'
import { joinHosts, run, serving, up } from '../../support/lab/shop.ts'
import { untilStep } from './steps.ts'

const DATA = '/var/lib/docker/volumes/shop_data/_data'
const MEGABYTES = 300

const shop = (standby?: object, options?: object) => ({
  services: { db: { ...serving('db'), restart: 'always', volumes: ['data:/data'], ...options } },
  volumes: { data: standby ? { 'x-serfnode': { standby } } : {} },
})

const inData = (host: LabHost, script: string) => host.exec(['sh', '-ec', `cd ${DATA}; ${script}`])

describe('interrupted work on the volume of a service', { skip: noLab() }, () => {
  let lab: Lab
  let [h1, h2] = [] as unknown as [LabHost, LabHost]

  const untilNoHelpers = async () => {
    for (const host of [h1, h2])
      await untilEqual(() => host.docker('ps', '-aqf', 'name=serfnode-copy-'), '')
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, shop())
    await joinHosts(h1, [h2], ['-v', 'serfnode-host:/var/lib/serfnode'])
  })
  after(() => lab?.close())

  test('a move whose connections are reset sends only the rest', async () => {
    const sum = await inData(h1, `head -c ${MEGABYTES}000000 /dev/urandom >big; md5sum big`)
    const half = `until [ "$(du -smc ${DATA.replace('shop_data', 'shop_data.incoming*')} 2>/dev/null | tail -1 | cut -f1)" -gt ${MEGABYTES / 2} ]; do sleep 0.05; done`
    const megabytes = await megabytesReceived(h2, async () => {
      const moving = run(h1, 'move', 'db', 'h2')
      await Promise.race([moving, h2.exec(['sh', '-c', half], { timeoutMs: 180_000 })])
      assert.ok((await resetPeerConnections(h2)) > 0)
      await moving
    })
    assert.ok(megabytes < 1.4 * MEGABYTES, `${megabytes} MB`)
    assert.equal(await inData(h2, 'md5sum big'), sum)
    await untilNoHelpers()
  })

  test('a move whose last pass is reset arrives whole', async () => {
    const sum = await inData(h2, 'echo row >table; md5sum *')
    const lastPass = untilStep({ source: h2, target: h1 }, ['source', '^die shop-db-1'])
    const moving = run(h2, 'move', 'db', 'h1')
    await Promise.race([moving, lastPass])
    assert.ok((await resetPeerConnections(h2)) > 0)
    await moving
    assert.equal(await inData(h1, 'md5sum *'), sum)
    await untilNoHelpers()
  })

  test('a later standby copy compares only what has changed, and all after a power cut', async () => {
    const COPY = `${DATA.replace('shop_data', 'shop_data.standby*')}/[0-9]*`
    /** Changes neither size nor time. Resolves to the options with which rsync has compared by content. */
    const copyRow = async (row: string): Promise<string> => {
      await inData(h1, `echo ${row} >table; touch -d @5 table`)
      const since = `${Date.now() / 1000}`
      await run(h1, 'volume', 'copy', 'db')
      assert.equal(await h2.exec(['sh', '-ec', `cat ${COPY}/table`]), row)
      const window = ['--since', since, '--until', `${Date.now() / 1000}`]
      const events = await h1.docker('events', ...window, '--format', '{{.Action}}')
      return /--checksum.*/.exec(events)?.[0] ?? ''
    }
    await inData(h1, 'rm big')
    await up(h1, shop({ every: '1h' }))
    await copyRow('one')
    assert.match(await copyRow('two'), /--files-from/)
    for (const [host, row] of [
      [h1, 'six'],
      [h2, 'ten'],
    ] as const) {
      await lab.kill(host.name)
      // The lab's power cut keeps the page cache, so the test spoils the file.
      const spoilt = host === h1 ? 'shop_data.stage*/_data' : 'shop_data.standby*/_data/[0-9]*'
      const volumes = join(labNames(lab.id).data, host.name, 'volumes')
      execFileSync('sh', ['-ec', `cd ${spoilt}; echo bad >table; touch -d @5 table`], {
        cwd: volumes,
      })
      await lab.boot(host.name)
      assert.match(await eventually(() => copyRow(row)), /--link-dest=\S+$/)
    }
  })

  test('the hook after runs if the node is killed, and after a power cut', async () => {
    // `before` lasts for as long as the file `hold` exists.
    const hook = {
      service: 'db',
      before: ['sh', '-c', 'touch /data/lock; while [ -e /data/hold ]; do sleep 0.1; done'],
      after: ['sh', '-c', 'rm -f /data/lock; touch /data/released'],
    }
    const untilFiles = (names: string) => untilEqual(() => inData(h1, 'echo *'), names)
    await inData(h1, 'touch hold')
    await up(h1, shop({ every: '5s', hook }))
    await untilFiles('hold lock table')
    await h1.docker('kill', 'serfnode-host')
    await inData(h1, 'rm hold')
    await untilFiles('released table')

    await inData(h1, 'touch hold')
    await h1.docker('start', 'serfnode-host')
    await untilFiles('hold lock released table')
    await inData(h1, 'rm released')
    await lab.kill('h1')
    await lab.boot('h1')
    // No copy gets as far as `after` now.
    await untilMatch(() => inData(h1, 'echo *'), /released/)
    await inData(h1, 'rm hold')
  })

  test('a service that is paused more often than it is checked still becomes unhealthy', async () => {
    const healthcheck = { test: 'test ! -e /data/broken', interval: '20s', retries: 1 }
    await up(h1, shop({ every: '5s' }, { healthcheck }))
    await untilStep({ source: h1, target: h2 }, ['source', '^unpause shop-db-1'])
    await inData(h1, 'touch broken')
    await untilMatch(() => run(h2, 'ps', '--services'), /db.* unhealthy/)
  })
})
