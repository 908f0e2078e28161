// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import {
  fillEngineDisk,
  hangContainerd,
  hangEngine,
  prepareCrash,
  quitEngine,
  type UndoFault,
} from '../../support/lab/engine-faults.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { readApi } from '../../support/lab/read-api.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  joinHosts,
  replicasOn,
  run,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'

/** With `constraints`, the services that may fail over begin on that host. */
const shop = (apiText: string, constraints: string[] = []) => {
  const deploy = { placement: { constraints } }
  return {
    services: {
      web: { ...serving('web'), deploy, ports: ['8080:80'] },
      api: { ...serving(apiText), deploy },
      once: { ...serving('once'), deploy, 'x-serfnode': { on_cut: 'majority' } },
    },
  }
}

describe('a host that is alive but broken', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let resume: UndoFault
  let api: string | undefined
  const placement = async (): Promise<PlacementView> =>
    JSON.parse(await run(h1, 'ps', '--services', '--json'))
  const stateOfH2 = async () => (await placement()).hosts.find(({ name }) => name === 'h2')?.state
  const containers = async (): Promise<string[]> =>
    (await replicasOn([h1, h2])).map((line) => line.split(' ', 2).join(' '))
  const apiContainer = async () => (await replicasOn([h2])).find((line) => line.includes('-api-'))

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, { services: { web: serving('web') } })
    await joinHosts(h1, [h2])
    await up(h1, shop('one', ['node.hostname == h2']))
    await up(h1, shop('one'))
    await untilSettled(h1, 2)
    api = await apiContainer()
  })
  after(() => lab?.close())

  test('is degraded while its engine hangs, and only what no longer answers starts elsewhere', async () => {
    const crashes = await Promise.all(
      ['web', 'once'].map((name) => prepareCrash(h2, `shop-${name}-1`)),
    )
    resume = await hangEngine(h2)
    for (const crash of crashes) await crash()

    const { code, stderr } = await commandOn(h2, ['ps'])
    assert.equal(code, 1)
    assert.match(stderr, /the Docker engine is busy or hangs/)
    await untilMatch(() => run(h1, 'ps'), /^h2 +degraded [\s\S]*its Docker engine does not answer/m)
    await untilMatch(() => fetchShop(h1), /^web /)
    assert.match(await run(h1, 'explain', 'shop/web'), /the Docker engine of h2 did not answer/)
    assert.match(await fetchShop(h1, '/api'), /^one /)
    assert.match(await run(h1, 'explain', 'shop/once'), /waits for h2.*must not run twice/)
    assert.equal((await replicasOn([h1])).length, 1)
  })

  test('heals when the engine is back', async () => {
    await resume()
    await untilSettled(h1, 2)
    await untilEqual(containers, ['h1 shop-web-1', 'h2 shop-api-1', 'h2 shop-once-1'])
    await untilEqual(() => h2.docker('ps', '-aq', '--filter', 'name=shop-web'), '')
    await untilMatch(() => fetchShop(h2), /^web /)
    assert.equal(await apiContainer(), api)
  })

  test('is degraded while only its containerd hangs, and nothing moves', async () => {
    const before = await replicasOn([h1, h2])
    const undo = await hangContainerd(h2)
    await untilEqual(stateOfH2, 'degraded')
    await undo()
    await untilSettled(h1, 2)
    assert.deepEqual(await replicasOn([h1, h2]), before)
  })

  test('is degraded while its dockerd is gone, and reconnects to the next one', async () => {
    const before = await replicasOn([h1, h2])
    const restart = await quitEngine(h2)
    await untilEqual(stateOfH2, 'degraded')
    await restart()
    await untilSettled(h1, 2)
    await untilEqual(() => replicasOn([h1, h2]), before)
  })

  test('hands an update that its full disk cannot hold to the other host', async () => {
    const undo = await fillEngineDisk(h2)
    await up(h1, shop('two'))
    await eventually(async () => assert.match(await fetchShop(h1, '/api'), /^two /))
    const explanation = await run(h1, 'explain', 'shop/api')
    assert.match(explanation, /running on h1/)
    assert.match(explanation, /h2 could not start it: .*no space left on device/)
    await undo()
  })

  test('is reported while the disk of its state is nearly full', async () => {
    const pid = await h1.docker('inspect', '-f', '{{.State.Pid}}', 'serfnode-host')
    const inNode = (script: string) => h1.exec(['nsenter', '-t', pid, '-m', 'sh', '-ec', script])
    await inNode(`cd /var/lib; cp -a serfnode /run/state; mount -t tmpfs -o size=20m tmpfs serfnode
      cp -a /run/state/. serfnode; head -c 19m /dev/zero >serfnode/fill`)
    const warning = /state volume is nearly full/
    await untilMatch(() => run(h2, 'ps'), warning)
    assert.match(await run(h1, 'status'), warning)
    const metrics = await readApi(h1, '/metrics')
    assert.match(metrics, /^serfnode_disk_low\{disk="state"\} 1$/m)
    assert.match(metrics, /^serfnode_engine_up 1$/m)
  })
})
