// @test tier=slow needs=docker,newest-engine

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ROUTER_NAME, ROUTER_SCRIPTS } from '../../../src/network/router/router-container.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, serving, untilSettled, up } from '../../support/lab/shop.ts'
import { wipeHost } from '../../support/lab/wipe.ts'

const shop = (release: string) => ({
  services: {
    db: { ...serving('db'), volumes: ['data:/data'] },
    migrate: { ...serving(''), entrypoint: ['true'], expose: [], depends_on: ['db'] },
    // Nothing waits for it, so it is no job.
    seed: { ...serving(''), entrypoint: ['true'], expose: [], restart: 'no', depends_on: ['db'] },
    web: {
      ...serving(release),
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    },
    cron: { ...serving('cron'), 'x-serfnode': { on_cut: 'majority' } },
  },
  volumes: { data: {} },
})

const VAULT_FILE = '/srv/vault/compose.yaml'
const VAULT = {
  services: { safe: { ...serving('safe'), volumes: ['data:/data', '/scratch'] } },
  volumes: { data: {} },
}

/** Fencing takes 30 s. The rest is for a takeover that must not come. */
const PAST_FENCING_MS = 38_000

describe('three hosts with a singleton, a migration and volumes', { skip: noLab() }, () => {
  let lab: Lab
  let h3: LabHost
  /** Of h1 and h2: the one that takes over `web`, and the other. */
  let [first, second] = [] as unknown as [LabHost, LabHost]
  let stoppedAt = 0
  let rejoin: (token: string) => Promise<void>

  const hostsOf = async (name: string, hosts = lab.hosts): Promise<LabHost[]> => {
    const list = (host: LabHost) => host.docker('ps', '-q', '--filter', `name=^/${name}-1`)
    const containers = await Promise.all(hosts.map(list))
    return hosts.filter((_, index) => containers[index] !== '')
  }
  const untilOnOne = (name: string, hosts: LabHost[]): Promise<LabHost> =>
    eventually(async () => {
      const found = await hostsOf(name, hosts)
      assert.equal(found.length, 1, `hosts that run ${name}`)
      return found[0]!
    })
  const releaseOn = (host: LabHost) => host.docker('exec', 'shop-web-1', 'printenv', 'TEXT')
  const vault = (...argv: string[]) => run(first, 'compose', '-f', VAULT_FILE, ...argv)
  const tryVaultUp = () => commandOn(first, ['up', '-f', VAULT_FILE])
  const vaultVolumes = () => first.docker('volume', 'ls', '-q', '--filter', 'name=vault_data')

  before(async () => {
    lab = await openLab({ hosts: 3, newestEngine: ['h2'] })
    h3 = lab.host('h3')
    await up(h3, shop('one'))
    await joinHosts(h3, [lab.host('h1'), lab.host('h2')])
    // Its router must know the others before its node stops.
    const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}'
    const addresses = (await h3.docker('inspect', '-f', format, 'shop-db-1')).trim().split(' ')
    const ping = ['exec', ROUTER_NAME, `${ROUTER_SCRIPTS}/ping`, ...addresses]
    for (const name of ['h1', 'h2']) await untilMatch(() => lab.host(name).docker(...ping), /\d/)
  })
  after(() => lab?.close())

  test('say that the replicas of a host go on while its node is stopped', async () => {
    await h3.docker('stop', 'serfnode-host')
    stoppedAt = performance.now()
    const others = [lab.host('h1'), lab.host('h2')]
    first = await untilOnOne('shop-web', others)
    second = others.find((host) => host !== first)!
    const table = await untilMatch(() => run(first, 'ps'), /its node is stopped, and its replicas/)
    assert.match(table, /shop\/cron\.1 .*goes on unsupervised on h3/s)
  })

  test('reach its database from replicas whose addresses it has never heard of', async () => {
    await run(first, 'scale', 'web=6')
    const ask = `fetch('http://db').then((r) => r.text()).then(console.log)`
    const answers = [1, 2, 3, 4, 5, 6].map(async (number) => {
      const name = `shop-web-${number}`
      const host = (await first.docker('ps', '-q', '--filter', `name=^/${name}`)) ? first : second
      return (await host.docker('exec', name, 'node', '-e', ask)).slice(0, 2)
    })
    assert.deepEqual(await Promise.all(answers), Array(6).fill('db'))
    await run(first, 'scale', 'web=1')
  })

  test('hold a replica back whose volume was removed, until it is restored and up is run', async () => {
    await first.write(VAULT_FILE, JSON.stringify(VAULT))
    await vault('up', '-d')
    await vault('rm', '-fsv')
    await assert.rejects(first.docker('volume', 'rm', 'vault_data'), /in use/)
    // The node's periodic check may put the anchor back between the two commands.
    await eventually(() =>
      first.exec([
        'sh',
        '-ec',
        'docker rm -f serfnode-anchor-vault_data; docker volume rm vault_data',
      ]),
    )
    const { code, stderr } = await tryVaultUp()
    assert.match(
      stderr,
      new RegExp(
        `safe does not run: volume vault_data is gone from ${first.name}; restore .* volume forget vault_data\n`,
      ),
    )
    assert.deepEqual([code, await vaultVolumes()], [1, ''])

    await first.docker('volume', 'create', 'vault_data')
    await untilMatch(() => run(second, 'explain', 'safe'), /vault_data was gone .* and is back/)
    assert.deepEqual(await hostsOf('vault-safe'), [])
    await vault('up', '-d')
  })

  test('give an empty volume to a service whose volume was removed after down', async () => {
    await vault('down')
    await first.docker('volume', 'rm', 'vault_data')
    await vault('up', '-d')
  })

  test('do not take over the singleton of that host while its router answers', async () => {
    await eventually(() => assert.equal(performance.now() - stoppedAt > PAST_FENCING_MS, true))
    assert.deepEqual(await hostsOf('shop-cron'), [h3])
  })

  test('take it over once that host is off, and hold a release that needs its database', async () => {
    await lab.kill('h3')
    await second.write(SHOP_FILE, JSON.stringify(shop('two')))
    const { code, stderr } = await commandOn(second, ['up', '-f', SHOP_FILE])
    assert.match(stderr, /migrate has not completed: cannot start: dependency db/)
    assert.match(stderr, /^seed .*: cannot start: dependency db/m)
    assert.match(
      stderr,
      /release \d+ of web is waiting\n.*web is not updated yet and runs as before/s,
    )
    assert.equal(code, 1)
    await untilOnOne('shop-cron', [first, second])
  })

  test('fail over in the old version while that release waits', async () => {
    rejoin = await wipeHost(first)
    await untilEqual(() => releaseOn(second), 'one')
  })

  test('do not replace the volumes of a wiped host with empty ones, unless told to', async () => {
    await Promise.all([
      lab.boot('h3').then(() => h3.docker('start', 'serfnode-host')),
      rejoin(await run(second, 'token')),
    ])
    const text = await untilMatch(() => run(second, 'explain', 'safe'), /vault_data is gone/)
    const [, anonymous = ''] = /volume (\w+) at \/scratch is gone/.exec(text) ?? []
    const refused = await commandOn(second, ['volume', 'forget', 'vault_data'])
    assert.match(refused.stderr, /vault\/safe will start with an empty volume.*--yes/s)
    assert.deepEqual([await hostsOf('vault-safe'), await vaultVolumes()], [[], ''])
    for (const name of ['vault_data', anonymous]) await run(second, 'volume', 'forget', name, '-y')
    await untilOnOne('vault-safe', lab.hosts)
  })

  test('complete the release when the database is back', async () => {
    await untilEqual(() => releaseOn(second), 'two')
    await untilSettled(second, 3)
  })

  test('stop the singleton in a minority before the majority starts it', async () => {
    const owner = await untilOnOne('shop-cron', lab.hosts)
    await lab.cut({ host: owner.name, how: 'input' })
    await untilEqual(() => hostsOf('shop-cron'), [])
    assert.notEqual(await untilOnOne('shop-cron', lab.hosts), owner)
  })
})
