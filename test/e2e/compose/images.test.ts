// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { TEST_PREFIX } from '../../support/docker.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, SHOP_FILE } from '../../support/lab/shop.ts'
import { openRegistry, relayArgs, type TestRegistry } from '../../support/registry.ts'
import { FOREIGN_ARCH, NATIVE_ARCH } from '../../support/registry-image.ts'

const CLIENT_CONFIG = '/srv/docker/config.json'
const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }
const on = (host: string) => ({
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})

describe('the images of a Compose file on two hosts', { skip: noLab() }, () => {
  const folder = mkdtempSync(join(tmpdir(), `${TEST_PREFIX}images-`))
  let lab: Lab
  let registry: TestRegistry
  let h1: LabHost
  let h2: LabHost

  const write = (services: object) => h1.write(SHOP_FILE, JSON.stringify({ services }))
  const tryCompose = (argv: string[], env: Record<string, string> = {}) =>
    commandOn(h1, ['compose', '-f', SHOP_FILE, ...argv], { DOCKER_CONFIG: '/srv/docker', ...env })
  const compose = async (argv: string[], env?: Record<string, string>) => {
    const result = await tryCompose(argv, env)
    assert.equal(result.code, 0, result.stderr)
    return result
  }
  const UP = ['up', '-d', '--remove-orphans']
  const up = (...flags: string[]) => compose([...UP, ...flags])
  const failure = async (...argv: string[]): Promise<string> => {
    const { code, stderr } = await tryCompose(argv)
    assert.equal(code, 1, stderr)
    return stderr
  }
  const readIn = (host: LabHost, service: string, path = '/from'): Promise<string> =>
    host.exec(['sh', '-c', `docker cp shop-${service}-1:${path} - | tar -xO`])
  const publish = (name: string, text: string) => registry.publish(name, { text, runs: true })

  before(async () => {
    const socketPath = join(folder, 'registry.sock')
    registry = await openRegistry({ socketPath })
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await Promise.all(lab.hosts.map((host) => host.docker(...relayArgs(socketPath))))
    await h1.write(CLIENT_CONFIG, JSON.stringify({ auths: { [registry.at]: registry.login } }))
    await write({ idle })
    await up()
    await joinHosts(h1, [h2])
  })
  after(async () => {
    await lab?.close()
    registry?.close()
    rmSync(folder, { recursive: true, force: true })
  })

  test('a period pulls again only when it has passed, and a failed pull fails up', async () => {
    const web = { image: `${registry.at}/period`, ...on('h1') }
    await publish('period', 'first')
    await write({ web: { ...web, pull_policy: 'daily' } })
    await up()
    await publish('period', 'second')
    await up()
    assert.equal(await readIn(h1, 'web'), 'first')
    await write({ web: { ...web, pull_policy: 'every_1s' } })
    assert.doesNotMatch((await up('--quiet-pull')).stderr, /pulling/)
    assert.equal(await readIn(h1, 'web'), 'second')
    registry.remove('period')
    assert.match(await failure(...UP, '--pull', 'always'), /^error: web: pull /m)
    await up('--pull', 'never')
  })

  test('an image is pulled before it is built, and built once for all its services', async () => {
    const image = `${registry.at}/shared`
    const build = { dockerfile_inline: `FROM ${registry.at}/base\nLABEL built=yes` }
    await publish('base', 'built')
    await write({ worker: { image, ...on('h2') }, web: { image, build, ...on('h1') } })
    assert.match(await failure(...UP, '--no-build'), /image .*shared is not here, and --no-build/)
    await publish('shared', 'pulled')
    await up()
    assert.equal(await readIn(h1, 'web'), 'pulled')
    assert.doesNotMatch((await up('--build', '--quiet-build')).stderr, /Step|pulling/)
    assert.deepEqual([await readIn(h1, 'web'), await readIn(h2, 'worker')], ['built', 'built'])
  })

  test("pull uses the user's login on every host, and images lists what each container has", async () => {
    const image = `${registry.at}/moving`
    const idOn = (host: LabHost) => host.docker('inspect', '-f', '{{.Id}}', image)
    await publish('moving', 'first')
    await write({ near: { image, ...on('h1') }, far: { image, ...on('h2') } })
    await up()
    const first = await idOn(h1)
    const listed = JSON.parse((await compose(['images', '--format', 'json'])).stdout)
    assert.deepEqual(
      listed.map(({ ContainerName, ID, Repository, Tag, Host }: Record<string, string>) =>
        [ContainerName, ID, Repository, Tag, Host].join(' '),
      ),
      [`shop-far-1 ${first} ${image} latest h2`, `shop-near-1 ${first} ${image} latest h1`],
    )
    await publish('moving', 'second')
    assert.equal((await compose(['pull', '-q'])).stderr, '')
    assert.notEqual(await idOn(h2), first)
    assert.equal(await idOn(h2), await idOn(h1))
    assert.equal(`sha256:${(await compose(['images', '-q'])).stdout.trim()}`, first)
    registry.remove('moving')
    assert.match(await failure('pull'), /^error: \w+: pull /m)
    await compose(['pull', '--ignore-pull-failures'])
  })

  test('platform replaces an image of another platform, and keeps replicas off other hosts', async () => {
    const image = `${registry.at}/public_both`
    await registry.publish('public_both', {
      text: '',
      runs: true,
      arches: [NATIVE_ARCH, FOREIGN_ARCH],
    })
    const platforms = async (): Promise<string[]> =>
      JSON.parse((await compose(['images', '--format', 'json'])).stdout).map(
        ({ Platform, Host }: Record<string, string>) => `${Host} ${Platform}`,
      )
    await h1.docker('pull', image)
    await write({ web: { image, platform: `linux/${FOREIGN_ARCH}`, scale: 2 } })
    await up()
    assert.deepEqual(await platforms(), [`h1 linux/${FOREIGN_ARCH}`, `h1 linux/${FOREIGN_ARCH}`])
    await write({ web: { image, ...on('h2') } })
    await compose(UP, { DOCKER_DEFAULT_PLATFORM: `linux/${NATIVE_ARCH}` })
    assert.deepEqual(await platforms(), [`h2 linux/${NATIVE_ARCH}`])
    await write({ web: { ...idle, platform: `linux/${FOREIGN_ARCH}`, pull_policy: 'never' } })
    assert.match(
      await failure(...UP),
      new RegExp(`is for linux/${NATIVE_ARCH}.*, not linux/${FOREIGN_ARCH}`),
    )
  })

  test("containers get the Docker CLI's proxies, and with use_api_socket the engine and the logins", async () => {
    const proxies = { default: { httpProxy: 'http://proxy.test', noProxy: 'config' } }
    await h1.write(
      CLIENT_CONFIG,
      JSON.stringify({ proxies, auths: { [registry.at]: registry.login } }),
    )
    await write({
      agent: { ...idle, use_api_socket: true, environment: { NO_PROXY: 'file' }, ...on('h2') },
    })
    await up()
    const inAgent = (script: string) => h2.docker('exec', 'shop-agent-1', 'sh', '-c', script)
    assert.equal(
      await inAgent('echo $http_proxy $no_proxy $NO_PROXY'),
      'http://proxy.test config file',
    )
    const { auths } = JSON.parse(await inAgent('cat $DOCKER_CONFIG/config.json'))
    assert.equal(
      atob(auths[registry.at].auth),
      `${registry.login.username}:${registry.login.password}`,
    )
    const askEngine = `$s = IO::Socket::UNIX->new("/var/run/docker.sock"); print $s "GET /info HTTP/1.0\\r\\n\\r\\n"; print <$s>`
    assert.match(await inAgent(`perl -MIO::Socket -e '${askEngine}'`), /"Name":"h2"/)
    assert.doesNotMatch((await compose(['config'])).stdout, /proxy\.test|auths/)
  })
})
