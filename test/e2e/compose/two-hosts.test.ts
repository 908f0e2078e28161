// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../../scripts/setup/paths.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  lostRequests,
  recordRequests,
  replicasOn,
  run,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'
import { installSshKey, openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'
import { leftoverNetwork } from '../../support/leftover-network.ts'

const shop = (text: string) => {
  const build = { dockerfile_inline: `FROM ${BASE}\nRUN date >/built` }
  return { services: { web: { ...serving(text), image: 'my-web', build, ports: ['8080:80'] } } }
}

describe('two hosts that share a Compose file', { skip: noLab() }, () => {
  let lab: Lab
  let access: SshAccess
  let h1: LabHost
  let h2: LabHost
  const deploy = (...flags: string[]) => run(h1, 'deploy', '--ip', h2.address, ...flags)

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    access = await openSsh(lab)
    await installSshKey(h1, access)
    await up(h1, shop('one'))
  })
  after(() => lab?.close())

  test('are joined by host add without losing a request, and the built image is copied', async () => {
    const add = () => run(h1, 'host', 'add', `root@${h2.address}`)
    assert.deepEqual(lostRequests(await recordRequests(h1, add)), [])
    await untilEqual(
      () => h2.docker('images', '-q', 'my-web'),
      await h1.docker('images', '-q', 'my-web'),
    )
    await untilEqual(() => fetchShop(h2), await fetchShop(h1))
  })

  test('stay as they are when deploy, the older spelling, is run again', async () => {
    const nodeId = () => h2.docker('inspect', '--format', '{{.Id}}', 'serfnode-host')
    const before = await nodeId()
    await deploy()
    assert.equal(await nodeId(), before)
  })

  test('run commands on a replica of the other host', async () => {
    assert.match(await run(h2, 'logs', 'web'), /serving one/)
    const copy = `head -c 3000000 /dev/urandom >/srv/in; node ${join(DIST, 'cli.cjs')} exec web cat </srv/in | cmp - /srv/in`
    await h2.exec(['sh', '-ec', copy])
    await run(h2, 'stop', 'web')
    await untilMatch(() => run(h2, 'ps'), /shop\/web\.1 .* stopped .* h1 /)
    await up(h2, shop('one'))
    assert.match(await fetchShop(h2), /^one /)
    assert.match(
      await run(h1, '--host', `ssh://root@${h2.address}`, 'exec', 'web', 'printenv', 'TEXT'),
      /^one$/,
    )
  })

  test('share key-value entries, also with the template of another node', async () => {
    const templates = [{ target: '/banner', content: '<{{ kv["shop/banner"] }}>' }]
    const app = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL', templates }
    await h2.write('/srv/node.yml', JSON.stringify({ children: { app } }))
    await startNode(h2, { role: 'reader', args: ['-v', '/srv/node.yml:/serfnode.yml:ro'] })
    const banner = () => h2.docker('exec', 'app_app_reader', 'cat', '/banner')
    await run(h1, 'kv', 'put', 'shop/banner', 'Sale')
    await untilEqual(banner, '<Sale>')
    await run(h2, 'kv', 'rm', 'shop/banner', '--node', 'reader')
    await untilEqual(banner, '<>')
    await untilEqual(() => run(h1, 'kv', 'ls'), '')
    await run(h2, 'rm', '-v', 'reader')
  })

  test('keep the later of two changes made during a partition, and both report it', async () => {
    await lab.cut({ host: 'h2', how: 'input' })
    await Promise.all(lab.hosts.map((host) => untilSettled(host, 1)))
    await up(h1, shop('earlier'))
    await up(h2, shop('later'))
    await lab.heal()
    for (const host of lab.hosts) {
      await untilMatch(
        () => run(host, 'status'),
        /the later change, on h2, is kept.*shop\/web ran twice/s,
      )
    }
    await untilMatch(async () => `${await replicasOn(lab.hosts)}`, /^h1 shop-web-1 [^,]+$/)
    await untilMatch(() => fetchShop(h2), /^later /)
  })

  test('keep serving when the first host dies, and move nothing back when it returns', async () => {
    await lab.kill('h1')
    await untilSettled(h2, 1)
    assert.match(await fetchShop(h2), /^later /)
    const before = await replicasOn([h2])
    await lab.boot('h1')
    await startSshd(h1, access)
    await untilSettled(h1, 2)
    await untilEqual(() => replicasOn(lab.hosts), before)
  })

  test('have no leftovers after deploy --stop and down', async () => {
    assert.match(await deploy('--stop'), /shop\/web\.1 +h2 -> h1/)
    await run(h1, 'down', '-v', '-p', 'shop')
    const listLeftovers = 'docker ps -a --format {{.Names}}; docker volume ls -q'
    for (const host of lab.hosts) {
      await untilEqual(() => host.exec(['sh', '-ec', listLeftovers]), '')
      assert.equal(await leftoverNetwork(host.docker), '')
    }
  })
})
