// @test tier=slow needs=docker,newest-engine

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { TEST_PREFIX } from '../../support/docker.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { megabytesReceived } from '../../support/lab/link-bytes.ts'
import { pruneHost } from '../../support/lab/prune.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, untilSettled } from '../../support/lab/shop.ts'
import { openRegistry, relayArgs, type TestRegistry } from '../../support/registry.ts'
import { FOREIGN_ARCH, NATIVE_ARCH } from '../../support/registry-image.ts'

const idle = { command: 'sleep 1d', stop_signal: 'SIGKILL' }
const on = (host: string) => ({
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})
const built = (text: string) => {
  const steps = [`FROM ${BASE}`, 'RUN head -c 20M /dev/urandom >/big', `RUN printf ${text} >/from`]
  return { web: { ...idle, build: { dockerfile_inline: steps.join('\n') }, ...on('h2') } }
}

describe('the images of releases on two hosts', { skip: noLab() }, () => {
  const folder = mkdtempSync(join(tmpdir(), `${TEST_PREFIX}release-images-`))
  let lab: Lab
  let registry: TestRegistry
  let h1: LabHost
  let h2: LabHost

  const tryUp = async (host: LabHost, services: object, ...flags: string[]) => {
    await host.write(SHOP_FILE, JSON.stringify({ services }))
    const argv = ['up', '-f', SHOP_FILE, '--remove-orphans', ...flags]
    return commandOn(host, argv, { DOCKER_CONFIG: '/srv/docker' })
  }
  /** Resolves to what it printed on standard error. */
  const up = async (host: LabHost, services: object, ...flags: string[]): Promise<string> => {
    const { code, stderr } = await tryUp(host, services, ...flags)
    assert.equal(code, 0, stderr)
    return stderr
  }
  const textOn = (host: LabHost): Promise<string> =>
    host.exec(['sh', '-c', 'docker cp shop-web-1:/from - | tar -xO'])
  const idOn = (host: LabHost, name: string) => host.docker('inspect', '-f', '{{.Id}}', name)
  const has = async (host: LabHost, image: string): Promise<boolean> =>
    (await host.tryExec(['docker', 'image', 'inspect', image])).code === 0

  before(async () => {
    const socketPath = join(folder, 'registry.sock')
    registry = await openRegistry({ socketPath })
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE], newestEngine: ['h1'] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await Promise.all(lab.hosts.map((host) => host.docker(...relayArgs(socketPath))))
    const auths = { [registry.at]: registry.login }
    await h1.write('/srv/docker/config.json', JSON.stringify({ auths }))
    await up(h1, { web: { ...idle, image: BASE } })
    await joinHosts(h1, [h2])
  })
  after(async () => {
    await lab?.close()
    registry?.close()
    rmSync(folder, { recursive: true, force: true })
  })

  /** The id of one image, which differs between the two image stores. */
  const broken = { h1: '', h2: '' }

  test('reach another host without the layers that it has', async () => {
    const first = await megabytesReceived(h2, () => up(h1, built('good')))
    assert.ok(first > 20 && first < 30, `${first} MB for a layer of 21 MB on a shared base`)
    const second = await megabytesReceived(h2, () => up(h1, built('broken'), '--build'))
    assert.ok(second < 3, `${second} MB for one changed line`)
    assert.equal(await textOn(h2), 'broken')
    assert.equal(await h2.docker('inspect', '-f', '{{.Config.Image}}', 'shop-web-1'), 'shop-web')
    broken.h1 = await idOn(h1, 'shop-web')
    broken.h2 = await idOn(h2, 'shop-web')
  })

  test('are the same from either host after down, which removes those that were only fetched', async () => {
    await up(h1, built('good'), '--build')
    await run(h1, 'down', '-p', 'shop')
    await untilEqual(() => has(h2, broken.h2), false)
    await untilEqual(() => h1.docker('images', '-q', 'serfnode-release'), '')
    assert.equal(await has(h1, broken.h1), true)
    const said = await up(h2, built('unbuilt'))
    assert.match(said, /^not building web again/m)
    assert.doesNotMatch(said, /(?<!not )building|warning/)
    assert.equal(await textOn(h2), 'good')
  })

  test('follow a tag that a user has set since, on whichever host', async () => {
    await h1.docker('tag', broken.h1, 'shop-web')
    await up(h1, built('unbuilt'))
    assert.equal(await textOn(h2), 'broken')
  })

  test('are the same from a host that was away, and up says that it passes over its tag', async () => {
    const image = `${registry.at}/public_web`
    const services = { web: { image, ...on('h1') } }
    await registry.publish('public_web', { text: 'old', runs: true })
    await h2.docker('pull', image)
    await h2.docker('stop', 'serfnode-host')
    await registry.publish('public_web', { text: 'new', runs: true })
    await up(h1, services)
    const container = await idOn(h1, 'shop-web-1')
    assert.match(await up(h2, services), /web: using \S+public_web as last deployed, from h1 /)
    assert.equal(await idOn(h1, 'shop-web-1'), container)

    await registry.publish('public_web', { text: 'pulled by hand', runs: true })
    await h2.docker('pull', image)
    assert.doesNotMatch(await up(h2, services), /warning/)
    assert.equal(await textOn(h1), 'pulled by hand')
  })

  test('are refused if no host has their processor', async () => {
    const image = `${registry.at}/public_foreign`
    await registry.publish('public_foreign', { text: '', runs: true, arches: [FOREIGN_ARCH] })
    await h1.docker('pull', '--platform', `linux/${FOREIGN_ARCH}`, image)
    const { code, stderr } = await tryUp(h1, { web: { image, pull_policy: 'never' } })
    assert.equal(code, 1)
    assert.match(stderr, new RegExp(`is for linux/${FOREIGN_ARCH}, not linux/${NATIVE_ARCH}`))
    assert.match(stderr, new RegExp(`platform: linux/${FOREIGN_ARCH}`))
    assert.equal(await textOn(h1), 'pulled by hand')
  })

  test("are pulled with the caller's login, which no host stores", async () => {
    const image = `${registry.at}/private`
    await registry.publish('private', { text: 'private', runs: true })
    await up(h1, { web: { image, ...on('h2') } })
    // An image that came from another host has no digest.
    assert.match(await h2.docker('inspect', '-f', '{{.RepoDigests}}', image), /private@sha256/)
    const { username, password } = registry.login
    const root = '/proc/$(docker inspect -f {{.State.Pid}} serfnode-host)/root'
    const dump = `docker logs serfnode-host; grep -rha ^ ${root}/var/lib/serfnode`
    for (const host of lab.hosts) {
      // A running node may rename a file between its listing and its reading.
      await host.docker('pause', 'serfnode-host')
      const stored = await host
        .exec(['sh', '-c', `(${dump}) 2>&1`])
        .finally(() => host.docker('unpause', 'serfnode-host'))
      assert.ok(stored.includes(image))
      for (const form of [password, btoa(`${username}:${password}`)])
        assert.ok(!stored.includes(form))
    }
  })

  test('come from another host when their registry cannot be used', async () => {
    const image = `${registry.at}/later`
    await registry.publish('later', { text: 'later', runs: true })
    await up(h1, { web: { ...idle, image: BASE, ...on('h1') } })
    // A drained host fetches nothing in advance.
    await run(h1, 'host', 'drain', 'h2')
    await up(h1, { web: { image } })
    await h2.docker('rm', '-f', 'registry-relay')
    assert.equal(await has(h2, image), false)
    await run(h1, 'host', 'undrain', 'h2')
    await run(h1, 'host', 'drain', 'h1')
    await untilSettled(h2, 1)
    assert.equal(await textOn(h2), 'later')
  })

  test('come back after a full prune of the host with the standby copy, which then takes over', async () => {
    const image = `${registry.at}/later`
    const services = { db: { image, volumes: ['data:/data'] } }
    const volumes = { data: { 'x-serfnode': { standby: '1h' } } }
    await h2.write(SHOP_FILE, JSON.stringify({ services, volumes }))
    await run(h2, 'up', '-f', SHOP_FILE, '--remove-orphans')
    const row = '/var/lib/docker/volumes/shop_data/_data/row'
    await h2.write(row, 'kept')
    await run(h1, 'host', 'undrain', 'h1')
    await untilMatch(() => run(h1, 'ps'), /^shop_data: standby copy on h1, \d+[sm] old/m)

    assert.match(await pruneHost(h1), /untagged: \S+\/later/)
    await untilEqual(() => has(h1, image), true)
    await lab.kill('h2')
    await untilMatch(() => run(h1, 'alerts'), /serfnode promote shop\/db/)
    await run(h1, 'promote', 'db', '--yes')
    assert.equal(await h1.exec(['sh', '-c', 'docker cp shop-db-1:/data/row - | tar -xO']), 'kept')
  })
})
