// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { addressAt } from '../../../src/lib/ip.ts'
import { untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, replicasOn, run, SHOP_FILE, up } from '../../support/lab/shop.ts'

const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }
const SMALL = '10.66.0.0/28'

const shop = (subnet: string, scale = 1) => ({
  services: { app: { ...idle, scale } },
  networks: { default: { ipam: { config: [{ subnet }] } } },
})

describe('the subnets of Compose networks', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const addLan = (host: LabHost, subnet: string) =>
    host.exec([
      'sh',
      '-ec',
      'ip link add "$1" type bridge; ip addr add "$2" dev "$1"; ip link set "$1" up',
      '-',
      `lan${subnet.split('.')[1]}`,
      subnet,
    ])
  const subnetOf = (network: string): Promise<string> =>
    h1.docker('network', 'inspect', '-f', '{{(index .IPAM.Config 0).Subnet}}', network)
  const refusal = async (file: object): Promise<string> => {
    const before = await replicasOn([h1])
    await h1.write(SHOP_FILE, JSON.stringify(file))
    const { code, stderr } = await commandOn(h1, ['up', '-f', SHOP_FILE])
    assert.deepEqual([code, await replicasOn([h1])], [1, before], stderr)
    return stderr
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
  })
  after(() => lab?.close())

  test("come from another pool if the host's LAN covers the first", async () => {
    await addLan(h1, '10.208.0.1/12')
    await up(h1, { services: { app: idle } })
    assert.match(await subnetOf('shop_default'), /^172\.16\.\d+\.0\/21$/)
  })

  test('fail up if the file names one that a new route or a Docker network has', async () => {
    await addLan(h1, '192.168.77.1/24')
    assert.match(
      await refusal(shop('192.168.0.0/16')),
      /shop_default: .* overlaps the route 192.168.77.0\/24 of h1; set another ipam.config.subnet/,
    )
    await h1.docker('network', 'create', '--subnet', SMALL, 'mine')
    assert.match(await refusal(shop(SMALL)), /overlaps the Docker network mine/)
    await h1.docker('network', 'rm', 'mine')
  })

  test('fail up if one is too small', async () => {
    assert.match(await refusal(shop(SMALL, 12)), /10.66.0.0\/28 is full: .* ipam.config.subnet/)
  })

  test('change with the file, and are free for another project after down', async () => {
    const addresses = (project: string): Promise<string> =>
      h1.docker('exec', `${project}-app-1`, 'hostname', '-i')
    await up(h1, shop(SMALL, 6))
    assert.deepEqual([await subnetOf('shop_default'), (await replicasOn([h1])).length], [SMALL, 6])
    assert.match(await addresses('shop'), /^10\.66\.0\.\d+$/)
    const keep = { services: { app: idle }, 'x-serfnode': { subnet_pool: '10.99.0.0/16' } }
    await h1.write('/srv/keep/compose.yaml', JSON.stringify(keep))
    await run(h1, 'up', '-f', '/srv/keep/compose.yaml')
    assert.match(await subnetOf('keep_default'), /^10\.99\.\d+\.0\/21$/)
    await run(h1, 'down', '-f', SHOP_FILE)
    await h1.write('/srv/blog/compose.yaml', JSON.stringify(shop(SMALL, 2)))
    await run(h1, 'up', '-f', '/srv/blog/compose.yaml')
    assert.equal(await subnetOf('blog_default'), SMALL)
    assert.match(await addresses('blog'), /^10\.66\.0\.\d+$/)
  })

  describe('of a running service', () => {
    const inApp = (...command: string[]) => h1.docker('exec', 'keep-app-1', ...command)
    const deployWithVolumes = async (subnet_pool: string): Promise<void> => {
      const services = { app: { ...idle, volumes: ['data:/data', '/anonymous'] } }
      const file = { services, volumes: { data: {} }, 'x-serfnode': { subnet_pool } }
      await h1.write('/srv/keep/compose.yaml', JSON.stringify(file))
      await run(h1, 'up', '-f', '/srv/keep/compose.yaml')
    }

    test('stay when it gets its first volumes', async () => {
      await deployWithVolumes('10.99.0.0/16')
      assert.match(await inApp('hostname', '-i'), /^10\.99\./)
      await inApp('sh', '-ec', 'echo row | tee /data/a /anonymous/b')
    })

    test('move to another subnet_pool, which keeps its data', async () => {
      await deployWithVolumes('10.98.0.0/16')
      // The service's version is unchanged, so `up` may end before its container is recreated.
      await untilMatch(() => inApp('hostname', '-i'), /^10\.98\./)
      assert.equal(await inApp('cat', '/data/a', '/anonymous/b'), 'row\nrow')
    })
  })

  test('stay off a host that joins with a colliding LAN, and status says so', async () => {
    await addLan(h2, `${addressAt(SMALL, 1)}/24`)
    await joinHosts(h1, [h2])
    const problem = /blog_default: h2 runs none of its services, .* route 10.66.0.0\/24 of h2/
    await untilMatch(() => run(h2, 'status'), problem)
    await untilMatch(() => run(h1, 'ps', '--services', '--json'), problem)
    await run(h1, 'scale', '-f', '/srv/blog/compose.yaml', 'app=3')
    const onH2 = await h2.docker('ps', '-aq', '-f', 'name=blog')
    assert.deepEqual([onH2, await h2.docker('network', 'ls', '-qf', 'name=blog')], ['', ''])
  })
})
