// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import {
  firstLookup,
  LOOKING_UP,
  lookUp,
  nameServer,
  startNameServers,
  useNameServers,
} from '../../support/lab/name-servers.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, untilSettled } from '../../support/lab/shop.ts'
import { buildRelease, RELEASE_COMMITS, type Release } from '../../support/released.ts'

const OLD_IMAGE = 'sntest-old-router-old'
const NEW_IMAGE = 'sntest-old-router-new'
const APP = 'shop-app-1'

describe('routers of version 1.3.1 after an upgrade', { skip: noLab() }, () => {
  let release: Release
  let lab: Lab

  const routerOf = (host: LabHost) =>
    host.docker('inspect', '-f', '{{.Id}} {{.State.StartedAt}}', 'serfnode-router')
  const untilAliasWorks = (host: LabHost, address: string) =>
    untilEqual(() => lookUp(host, APP, ['alias.example']), { 'alias.example': address })

  before(async () => {
    release = await buildRelease(RELEASE_COMMITS.get('1.3.1') ?? '', OLD_IMAGE)
    lab = await openLab({ hosts: 2, images: [IMAGE, OLD_IMAGE] })
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('keep running and resolving, also when a replica restarts', async () => {
    const upgrade = async (host: LabHost): Promise<void> => {
      await startNameServers(host)
      await useNameServers(host, nameServer(1))
      await host.write(
        SHOP_FILE,
        JSON.stringify({ services: { app: { ...LOOKING_UP, image: OLD_IMAGE } } }),
      )
      const script = `docker tag ${IMAGE} ${NEW_IMAGE}; docker tag ${OLD_IMAGE} serfnode
        env -u DOCKER_HOST HOME=/srv/home/root TMPDIR=/srv node ${release.cli} up -f ${SHOP_FILE}
        docker tag ${NEW_IMAGE} serfnode`
      await host.exec(['sh', '-ec', script])
      const router = await routerOf(host)
      await run(host, 'up', '-f', SHOP_FILE)
      await run(host, 'restart', '-f', SHOP_FILE, 'app')
      assert.equal(await firstLookup(host, APP), '192.0.2.1')
      assert.equal(await routerOf(host), router)
      // Its Unbound asks the filter for the target.
      assert.notEqual((await lookUp(host, APP, ['alias.example']))['alias.example'], '192.0.2.1')
    }
    await Promise.all(lab.hosts.map(upgrade))
  })

  test('belong to a cluster for which doctor recommends missing_variables, until it is set', async () => {
    const host = lab.host('h1')
    const advice = async () =>
      /serfnode (host set \S+)/.exec((await commandOn(host, ['doctor'])).stdout)?.[1]
    assert.equal(await advice(), 'host set missing_variables=refuse')
    await run(host, 'host', 'set', 'missing_variables=refuse')
    assert.equal(await advice(), undefined)
  })

  test("are replaced when the host's name server has changed", async () => {
    const host = lab.host('h1')
    await useNameServers(host, nameServer(2))
    await run(host, 'restart', '-f', SHOP_FILE, 'app')
    assert.equal(await firstLookup(host, APP), '192.0.2.2')
    await untilAliasWorks(host, '192.0.2.2')
    await untilSettled(host, 1)
  })

  test('are replaced when the user removes them', async () => {
    const host = lab.host('h2')
    await host.docker('rm', '-f', 'serfnode-router')
    await untilAliasWorks(host, '192.0.2.1')
  })
})
