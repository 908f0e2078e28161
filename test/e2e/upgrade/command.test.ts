// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { VERSION } from '../../../src/lib/version.ts'
import { PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  replicasOn,
  run,
  runForMessages,
  SHOP_FILE,
  serving,
  untilSettled,
} from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildRelease, RELEASE_COMMITS, type Release } from '../../support/released.ts'
import { command } from './steps.ts'

const OLD = '1.6.0'
const OLD_IMAGE = 'sntest-upgrade-command-old'
const NEW_IMAGE = 'sntest-upgrade-command-new'
const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }

const shopFile = (webhook: string) => ({
  'x-serfnode': { alerts: { webhook } },
  services: {
    web: { ...serving('web'), image: BASE, ports: ['8080:80'], scale: 3 },
    site: {
      ...serving('site'),
      image: BASE,
      volumes: ['./static:/www:ro'],
      deploy: { placement: { constraints: ['node.hostname == h2'] } },
    },
  },
})

describe(`serfnode upgrade, on hosts of ${OLD} that joined in three ways`, {
  skip: noLab(),
}, () => {
  let release: Release
  let lab: Lab
  let receiver: LabReceiver
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  let replicas: string[]
  let routers: string[]

  const onEach = (read: (host: LabHost) => Promise<string>) => Promise.all(lab.hosts.map(read))
  const nodes = (format = '{{.Id}}') =>
    onEach((host) => host.docker('inspect', '-f', format, host === h3 ? 'mine' : 'serfnode-host'))
  const readRouters = (format = '{{.Id}}') =>
    onEach((host) => host.docker('inspect', '-f', format, 'serfnode-router'))
  const tags = () => onEach((host) => host.docker('image', 'inspect', '-f', '{{.Id}}', 'serfnode'))
  /** Only h1 is reached by ssh, and the command's own engine is not used. */
  const overSsh = (...argv: string[]) => ['-H', `ssh://root@${h1.address}`, 'upgrade', ...argv]
  const upgrade = (...argv: string[]) => commandOn(h3, overSsh(...argv), ENV)

  /** The lab cannot reach Debian, so a host gets an image as if it had been built there. */
  const stage = async (host: LabHost, instruction: string): Promise<void> => {
    await host.write('/srv/image/Dockerfile', `FROM ${NEW_IMAGE}\n${instruction}\n`)
    await host.docker('build', '-t', STAGED_IMAGE, '/srv/image')
  }

  const assertUndisturbed = async (): Promise<void> => {
    assert.deepEqual(await replicasOn(lab.hosts), replicas)
    const starts = await onEach((host) => host.exec(['cat', '/srv/starts']))
    assert.doesNotMatch(starts.join('\n'), /^shop-/m)
    assert.deepEqual(await receiver.requests('/hook'), [])
  }

  before(async () => {
    release = await buildRelease(RELEASE_COMMITS.get(OLD) ?? '', OLD_IMAGE)
    lab = await openLab({ hosts: 3, images: [IMAGE, OLD_IMAGE, BASE] })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    receiver = await startReceiver(h3)
    for (const host of [h1, h2]) await host.docker('tag', IMAGE, NEW_IMAGE)
    await onEach((host) => host.docker('tag', OLD_IMAGE, 'serfnode'))
    const ssh = await openSsh(lab)
    for (const host of [h1, h3]) await installSshKey(host, ssh)

    const old = command(release.cli, h1)
    await h1.write(SHOP_FILE, JSON.stringify({ services: { web: { image: BASE, scale: 0 } } }))
    await old('up', '-f', SHOP_FILE)
    await old('host', 'add', h2.address)
    const env = ['-e', 'SERFNODE_HOST=1', '-e', `PEER=${await old('token')}`]
    await h3.docker('run', '-d', '--name', 'mine', '-l', 'team=ops', ...SOCKET, ...env, 'serfnode')
    await untilSettled(h1, 3)
    await h1.write('/srv/shop/static/page', 'copied')
    await h1.write(SHOP_FILE, JSON.stringify(shopFile(`${receiver.url}/hook`)))
    await old('up', '-f', SHOP_FILE)
    await untilSettled(h1, 3)
    ;[replicas, routers] = [await replicasOn(lab.hosts), await readRouters()]
    const record = `setsid docker events -f event=start --format '{{.Actor.Attributes.name}}' >/srv/starts 2>&1 </dev/null &`
    await onEach((host) => host.exec(['sh', '-c', record]))
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('host ls and a dry run show the old versions', async () => {
    assert.match(
      await run(h1, 'host', 'ls'),
      new RegExp(`^h3 +up +\\d +${OLD} +${h3.address}`, 'm'),
    )
    const ids = await nodes()
    const { code, stdout } = await upgrade('--dry-run')
    const plan = ['h2', 'h3', 'h1'].map((name) => `${name}: ${OLD} -> ${VERSION}\n`).join('')
    assert.deepEqual([code, stdout, await nodes()], [0, plan, ids])
  })

  test('restores a node whose successor fails slowly, while the old hosts wait for it', async () => {
    await stage(h1, `RUN sed -i '1a sleep 15; echo no luck; exit 3' /usr/lib/serfnode/entry`)
    const earlier = [await nodes(), await tags()]
    const { code, stderr } = await upgrade('h3', 'h1')
    assert.match(stderr, /no luck.*the old node is running again.*the upgrade of h3 has failed/s)
    assert.match(stderr, new RegExp(`now run: h1 ${OLD}, h2 ${OLD}, h3 ${OLD}`))
    assert.deepEqual([code, await nodes(), await tags()], [1, ...earlier])
    await assertUndisturbed()
  })

  test('finishes a host without the command, and continues with the others', async () => {
    await stage(h1, 'LABEL attempt=2')
    const killed = await spawnCommand(h3, overSsh(), ENV)
    await untilMatch(() => h2.docker('ps', '-a', '--format', '{{.Names}}'), /_before_/)
    await Promise.all([once(killed, 'exit'), signalCommand(killed, 'SIGKILL')])
    const { code, stdout, stderr } = await upgrade()
    assert.equal(code, 0, stderr)
    assert.match(stdout, /^h2: \S+, up to date\n.*^h3 runs .*^h1 runs /ms)
    assert.match(stderr, /older image on h1, h2, h3; .*: serfnode -H \S+ upgrade --routers/)
    const hosts: { version: string; labels: object }[] = JSON.parse(
      await run(h2, 'host', 'ls', '--json'),
    )
    assert.deepEqual(
      hosts.map(({ version, labels }) => [version, labels]),
      Array(3).fill([VERSION, {}]),
    )
    assert.deepEqual([await nodes('{{.Image}}'), await readRouters()], [await tags(), routers])
    assert.equal((await nodes('{{index .Config.Labels "team"}}'))[2], 'ops')
    for (const names of await onEach((host) => host.docker('ps', '-a', '--format', '{{.Names}}')))
      assert.doesNotMatch(names, /upgrade|_before_|lock/)
    await assertUndisturbed()
  })

  test('leaves nothing to do for itself, up or host add, and keeps the copies of project files', async () => {
    const ids = await nodes()
    assert.match((await upgrade()).stdout, /^(h\d: \S+, up to date\n){3}$/)
    assert.doesNotMatch(await runForMessages(h1, 'up', '-f', SHOP_FILE), /upgrad/)
    await run(h1, 'host', 'add', h2.address)
    assert.deepEqual(await nodes(), ids)
    assert.equal(await h2.docker('exec', 'shop-site-1', 'cat', '/www/page'), 'copied')
    await assertUndisturbed()
  })

  test('--routers replaces a router, and new hosts wait for a node that starts slowly', async () => {
    const slow = `RUN sed -i '1a sleep 15' /usr/lib/serfnode/entry`
    await stage(h2, `${slow}\nLABEL ${PACKAGES_LABEL}=${new Date().toISOString()}`)
    const staged = await h2.docker('inspect', '-f', '{{.Id}}', STAGED_IMAGE)
    const { code, stderr } = await upgrade('--routers', 'h2')
    assert.equal(code, 0, stderr)
    assert.match(stderr, /connections through a router end once/)
    assert.deepEqual(
      (await readRouters('{{.Image}}')).map((id) => id === staged),
      [false, true, false],
    )
    for (const host of lab.hosts) assert.match(await fetchShop(host, '/site'), /^site /)
    assert.match((await upgrade('--routers', 'h2')).stdout, /^h2: \S+, up to date\n$/)
    await assertUndisturbed()
  })

  test('names a host that is lost, which still raises an alert', async () => {
    await lab.kill('h2')
    await untilEqual(async () => (await receiver.requests('/hook')).length > 0, true)
    const { code, stderr } = await upgrade()
    assert.match(stderr, /h2 cannot be upgraded: it is unreachable/)
    assert.equal(code, 1)
  })
})
