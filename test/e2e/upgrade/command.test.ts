// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { VERSION } from '../../../src/lib/version.ts'
import { PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { ROOT_FILE, visit } from '../../support/ingress.ts'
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
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'
import { command, FAIL_SLOWLY, recordStarts, stageImage } from './steps.ts'

const OLD = '1.18.0'
const OLD_IMAGE = 'sntest-upgrade-command-old'
const NEW_IMAGE = 'sntest-upgrade-command-new'
const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }
/** The cluster that the old command has remembered. */
const SHOP = ['-c', 'shop']
const ARCHIVE = '/srv/shop.tar'
const OTHER_FILE = '/srv/other/compose.yaml'

const placed = (constraint: string) => ({ deploy: { placement: { constraints: [constraint] } } })
const DB = {
  ...serving('db'),
  ...placed('node.hostname == h1'),
  image: BASE,
  volumes: ['rows:/rows'],
}
const withPage = (text: string, ingress: string) => ({
  ...serving(text),
  image: BASE,
  volumes: ['./static:/www:ro'],
  'x-serfnode': { ingress },
})

const shopFile = (webhook: string, text: string) => ({
  'x-serfnode': { alerts: { webhook }, cluster: 'shop' },
  services: {
    web: { ...serving('web'), image: BASE, ports: ['8080:80'], scale: 3 },
    site: { ...withPage(text, 'shop.test'), ...placed('node.hostname != h1') },
    db: DB,
  },
  volumes: { rows: {} },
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
  let hosts: LabHost[]
  /** It has the Compose files, and its own engine is not used. */
  let laptop: LabHost
  let replicas: string[]
  let routers: string[]
  let certificate: string
  let readStarts: () => Promise<string>

  const onEach = <T>(read: (host: LabHost) => Promise<T>) => Promise.all(hosts.map(read))
  const nodes = (format = '{{.Id}}') =>
    onEach((host) => host.docker('inspect', '-f', format, host === h3 ? 'mine' : 'serfnode-host'))
  const readRouters = (format = '{{.Id}}') =>
    onEach((host) => host.docker('inspect', '-f', format, 'serfnode-router'))
  const tags = () => onEach((host) => host.docker('image', 'inspect', '-f', '{{.Id}}', 'serfnode'))
  const listHosts = async (): Promise<{ version: string; labels: object }[]> =>
    JSON.parse(await run(laptop, ...SHOP, 'host', 'ls', '--json'))
  const through = (host: LabHost) => ['-H', `ssh://root@${host.address}`]
  const upgrade = (...argv: string[]) =>
    commandOn(laptop, [...through(h1), 'upgrade', ...argv], ENV)
  const stage = (host: LabHost, instruction: string) => stageImage(host, NEW_IMAGE, instruction)

  /** The certificate with which a host serves the route of `site`. */
  const readCertificate = async ({ address }: LabHost): Promise<string> => {
    const flags = ['-w', '%{certs}%{http_code}']
    const { body } = await visit('https://shop.test/', { from: laptop, at: address, flags })
    return /^site .*?(-----BEGIN.*?-----END)/s.exec(body)?.[1] ?? assert.fail(body)
  }
  const readPage = () => run(laptop, ...SHOP, 'exec', 'shop/site', 'cat', '/www/page')

  const assertUndisturbed = async (): Promise<void> => {
    assert.deepEqual(await replicasOn(hosts), replicas)
    assert.doesNotMatch(await readStarts(), /^shop-/m)
    assert.deepEqual(await receiver.requests('/hook'), [])
    await untilEqual(() => onEach(readCertificate), Array(3).fill(certificate))
  }

  before(async () => {
    release = await buildRelease(RELEASES.members, OLD_IMAGE)
    lab = await openLab({ hosts: 4, images: [IMAGE, OLD_IMAGE, BASE] })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    h3 = lab.host('h3')
    laptop = lab.host('h4')
    hosts = [h1, h2, h3]
    receiver = await startReceiver(laptop)
    for (const host of [h1, h2]) await host.docker('tag', IMAGE, NEW_IMAGE)
    await onEach((host) => host.docker('tag', OLD_IMAGE, 'serfnode'))
    const ssh = await openSsh(lab)
    for (const host of [h1, laptop]) await installSshKey(host, ssh)

    const oldOnH1 = command(release.cli, h1)
    await h1.write(SHOP_FILE, JSON.stringify({ services: { web: { image: BASE, scale: 0 } } }))
    await oldOnH1('up', '-f', SHOP_FILE)
    await oldOnH1('host', 'add', h2.address)
    const env = ['-e', 'SERFNODE_HOST=1', '-e', `PEER=${await oldOnH1('token')}`]
    await h3.docker('run', '-d', '--name', 'mine', '-l', 'team=ops', ...SOCKET, ...env, 'serfnode')
    await untilSettled(h1, 3)

    const old = command(release.cli, laptop)
    await old('context', 'add', `root@${h1.address}`, '--name', 'shop')
    await laptop.write('/srv/shop/static/page', 'copied')
    for (const text of ['draft', 'site']) {
      await laptop.write(SHOP_FILE, JSON.stringify(shopFile(`${receiver.url}/hook`, text)))
      await old(...SHOP, 'up', '-f', SHOP_FILE)
    }
    await h1.docker('exec', 'shop-db-1', 'sh', '-c', 'echo row >/rows/table')
    await old(...SHOP, 'volume', 'export', 'shop', '--output', ARCHIVE)
    await laptop.write(ROOT_FILE, `${await old(...SHOP, 'ingress', 'root')}\n`)
    await untilSettled(h1, 3)
    certificate = await eventually(() => readCertificate(h1))
    replicas = await replicasOn(hosts)
    routers = await readRouters()
    readStarts = await recordStarts(hosts)
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('host ls and a dry run show the old versions', async () => {
    assert.match(
      await run(laptop, ...SHOP, 'host', 'ls'),
      new RegExp(`^h3 +up +\\d +${OLD} +${h3.address}`, 'm'),
    )
    const ids = await nodes()
    const { code, stdout } = await upgrade('--dry-run')
    const plan = ['h2', 'h3', 'h1'].map((name) => `${name}: ${OLD} -> ${VERSION}\n`).join('')
    assert.deepEqual([code, stdout, await nodes()], [0, plan, ids])
  })

  test('restores a node whose successor fails slowly, while the old hosts wait for it', async () => {
    await stage(h1, FAIL_SLOWLY)
    const earlier = [await nodes(), await tags()]
    const { code, stderr } = await upgrade('h3', 'h1')
    assert.match(stderr, /no luck.*the old node is running again.*the upgrade of h3 has failed/s)
    assert.match(stderr, new RegExp(`now run: h1 ${OLD}, h2 ${OLD}, h3 ${OLD}`))
    assert.deepEqual([code, await nodes(), await tags()], [1, ...earlier])
    await assertUndisturbed()
  })

  describe('while only h3 is upgraded, up', () => {
    const upOther = async (host: LabHost, settings: object) => {
      const page = { ...withPage('other', 'other.test'), deploy: { mode: 'global' } }
      await laptop.write(OTHER_FILE, JSON.stringify({ 'x-serfnode': settings, services: { page } }))
      return commandOn(laptop, [...through(host), 'up', '-f', OTHER_FILE], ENV)
    }

    before(async () => {
      await laptop.write('/srv/other/static/page', 'sent')
      await stage(h1, 'LABEL attempt=2')
      await run(laptop, ...through(h1), 'upgrade', 'h3')
    })

    test('refuses a key that is newer than the other hosts, and names upgrade', async () => {
      for (const host of [h3, h2]) {
        const { code, stderr } = await upOther(host, { reachable_from: ['nodes'] })
        assert.match(stderr, /^error: .*reachable_from.*serfnode -H \S+ upgrade/ms)
        assert.equal(code, 1)
      }
      assert.doesNotMatch(await readStarts(), /^other-/m)
    })

    test('leaves an unchanged project alone, through a host of either version', async () => {
      for (const host of [h3, h2]) await run(laptop, ...through(host), 'up', '-f', SHOP_FILE)
      await assertUndisturbed()
    })

    test('deploys a route and project files to hosts of both versions', async () => {
      const { code, stderr } = await upOther(h3, {})
      assert.equal(code, 0, stderr)
      const readSent = 'docker exec $(docker ps -q -f name=other-page) cat /www/page'
      await onEach(async (host) => {
        assert.equal(await host.exec(['sh', '-ec', readSent]), 'sent')
        const { body } = await visit('https://other.test/', { from: laptop, at: host.address })
        assert.match(body, /^other /)
      })
      await run(laptop, ...through(h3), 'down', '-f', OTHER_FILE)
      assert.deepEqual(
        (await listHosts()).map(({ version }) => version),
        [OLD, OLD, VERSION],
      )
    })
  })

  test('finishes a host without the command, and continues with the others', async () => {
    const expected = (await listHosts()).map(({ labels }) => [VERSION, labels])
    const killed = await spawnCommand(laptop, [...through(h1), 'upgrade'], ENV)
    await untilMatch(() => h2.docker('ps', '-a', '--format', '{{.Names}}'), /_before_/)
    await Promise.all([once(killed, 'exit'), signalCommand(killed, 'SIGKILL')])
    const { code, stdout, stderr } = await upgrade()
    assert.equal(code, 0, stderr)
    assert.match(stdout, /^h2: \S+, up to date\n.*^h1 runs /ms)
    assert.match(stderr, /older image on h1, h2, h3; .*: serfnode -H \S+ upgrade --routers/)
    assert.deepEqual(
      (await listHosts()).map(({ version, labels }) => [version, labels]),
      expected,
    )
    assert.doesNotMatch(JSON.stringify(expected), /upgrading/)
    assert.deepEqual([await nodes('{{.Image}}'), await readRouters()], [await tags(), routers])
    assert.equal((await nodes('{{index .Config.Labels "team"}}'))[2], 'ops')
    for (const names of await onEach((host) => host.docker('ps', '-a', '--format', '{{.Names}}')))
      assert.doesNotMatch(names, /upgrade|_before_|lock/)
    await assertUndisturbed()
  })

  test('leaves nothing to do for itself, up or host add', async () => {
    const ids = await nodes()
    assert.match((await upgrade()).stdout, /^(h\d: \S+, up to date\n){3}$/)
    assert.doesNotMatch(await runForMessages(laptop, ...SHOP, 'up', '-f', SHOP_FILE), /upgrad/)
    await run(h1, 'host', 'add', h2.address)
    assert.deepEqual(await nodes(), ids)
    await assertUndisturbed()
  })

  test('keeps the copies of project files, and the saved logs', async () => {
    assert.equal(await readPage(), 'copied')
    assert.match(await run(laptop, ...SHOP, 'logs', '--previous', 'shop/site'), /serving draft/)
  })

  test("imports the old version's archive of a project", async () => {
    await run(laptop, ...SHOP, 'volume', 'import', 'shop', ARCHIVE, '--as', 'restored')
    const file = '/srv/restored/compose.yaml'
    await laptop.write(file, JSON.stringify({ services: { db: DB }, volumes: { rows: {} } }))
    await run(laptop, ...SHOP, 'up', '-f', file)
    assert.equal(await h1.docker('exec', 'restored-db-1', 'cat', '/rows/table'), 'row')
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
    for (const host of hosts) assert.match(await fetchShop(host, '/site'), /^site /)
    assert.match((await upgrade('--routers', 'h2')).stdout, /^h2: \S+, up to date\n$/)
    await assertUndisturbed()
  })

  test('names a lost host, which still raises an alert, and whose replica fails over with its files', async () => {
    const [name = ''] = replicas.find((line) => line.includes(' shop-site-'))?.split(' ') ?? []
    await lab.kill(name)
    await untilEqual(async () => (await receiver.requests('/hook')).length > 0, true)
    const { code, stderr } = await upgrade()
    assert.match(stderr, new RegExp(`${name} cannot be upgraded: it is unreachable`))
    assert.equal(code, 1)
    await untilEqual(readPage, 'copied')
  })
})
