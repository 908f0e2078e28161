// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'

const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

const BLOG = {
  services: { app: { ...idle, networks: ['edge'] } },
  networks: { edge: { external: true } },
}

describe('up with networks that exist already', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const up = async (project: string, file: object) => {
    const path = `/srv/${project}/compose.yaml`
    await host.write(path, JSON.stringify(file))
    return commandOn(host, ['up', '-f', path])
  }
  const resolves = (container: string, name: string): Promise<unknown> =>
    untilMatch(() => host.docker('exec', container, 'getent', 'hosts', name), /^\d+\.\d+/)
  const networkId = (name: string): Promise<string> =>
    host.docker('network', 'inspect', '-f', '{{.Id}}', name)

  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    host = lab.host('h1')
  })
  after(() => lab?.close())

  test('refuses an external network that nobody has made, and starts no node', async () => {
    const { code, stderr } = await up('blog', BLOG)
    assert.notEqual(code, 0)
    assert.match(stderr, /there is no network edge/)
    assert.equal(await host.docker('ps', '-aq'), '')
  })

  test("shares another project's network that this host does not have yet", async () => {
    const edge = await up('edge', {
      services: { proxy: { ...idle, scale: 0 } },
      networks: { default: { name: 'edge' } },
    })
    assert.equal(edge.code, 0, edge.stderr)
    const blog = await up('blog', BLOG)
    assert.equal(blog.code, 0, blog.stderr)
    await run(host, 'scale', '-p', 'edge', 'proxy=1')
    await resolves('edge-proxy-1', 'app')
  })

  test('uses a network of Compose that has containers as it is, and replaces an unused one', async () => {
    for (const key of ['busy', 'unused']) {
      const labels = [`project=shop`, `network=${key}`].map(
        (l) => `--label=com.docker.compose.${l}`,
      )
      await host.docker('network', 'create', ...labels, `shop_${key}`)
    }
    const [busy, unused] = [await networkId('shop_busy'), await networkId('shop_unused')]
    await host.docker('run', '-d', '--name=guest', '--network=shop_busy', BASE, 'sleep', '1d')
    const { code, stderr } = await up('shop', {
      services: { web: { ...idle, networks: ['busy', 'unused'] } },
      networks: { busy: {}, unused: {} },
    })
    assert.equal(code, 0, stderr)
    assert.deepEqual(stderr.match(/did not make the network \w+/g), [
      'did not make the network shop_busy',
    ])
    assert.equal(await networkId('shop_busy'), busy)
    assert.notEqual(await networkId('shop_unused'), unused)
    await resolves('guest', 'web')
    await resolves('shop-web-1', 'guest')
  })

  test("network_mode: bridge has the names of links, on Docker's default bridge", async () => {
    const bridged = { ...idle, network_mode: 'bridge' }
    const { code, stderr } = await up('old', {
      services: { db: bridged, app: { ...bridged, links: ['db:database'] } },
    })
    assert.equal(code, 0, stderr)
    await resolves('old-app-1', 'database')
  })
})
