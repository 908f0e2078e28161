// @test tier=slow needs=docker,newest-engine

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import {
  firstLookup,
  LOOKING_UP,
  lookUp,
  nameServer,
  SECOND_STUB,
  STUB,
  startNameServers,
  useNameServers,
} from '../../support/lab/name-servers.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, up } from '../../support/lab/shop.ts'

const APP = 'shop-app-1'
const PROJECT = {
  services: {
    app: LOOKING_UP,
    own: { ...LOOKING_UP, dns: [nameServer(3)] },
    closed: { ...LOOKING_UP, networks: ['back'] },
  },
  networks: { back: { internal: true } },
}
const CLOSED_PORT = nameServer(9)

/** An answer of `undefined` depends on the engine. */
type Answers = Record<string, string | undefined>

/** A replica must get what a container on a network of Docker's gets, which is what Compose makes. */
const assertAsInDocker = async (host: LabHost, expected: Answers): Promise<void> => {
  const questions = Object.keys(expected)
  const plain = await lookUp(host, 'plain', questions)
  const known = questions.map((question) => [question, expected[question] ?? plain[question]])
  assert.deepEqual(plain, Object.fromEntries(known), `Docker on ${host.name}`)
  assert.deepEqual([host.name, await lookUp(host, APP, questions)], [host.name, plain])
}

const routerStart = (host: LabHost) =>
  host.docker('inspect', '-f', '{{.State.StartedAt}}', 'serfnode-router')

const restartWith = async (host: LabHost, ...servers: string[]): Promise<string> => {
  await useNameServers(host, ...servers)
  await run(host, 'restart', '-f', SHOP_FILE, 'app')
  await host.docker('restart', '-t', '0', 'plain')
  return firstLookup(host, APP)
}

const filtered = (own: string): Answers => ({
  'alias.example': own,
  'A alias.other.example': own,
  'AAAA alias.third.example': undefined,
  'CNAME alias.example': 'refused.alias.example',
  'zeroalias.example': own,
  'largealias.example': '200',
  'blocked.example.': 'ENOTFOUND',
  'refused.example.': 'EAI_AGAIN',
  'zero.example': '0.0.0.0',
  'private.example': '192.168.1.5',
})

const unusual = (own: string): Answers => ({
  'large.example': '200',
  'PTR 5.1.168.192.in-addr.arpa': 'nas.lan.example',
  'AAAA nas.example': 'ENODATA',
  'nas.local': own,
  nas: own,
  printer: own,
})

describe('outside names, on the installed and on the newest engine', { skip: noLab() }, () => {
  let lab: Lab
  const onEach = async (check: (host: LabHost) => Promise<unknown>): Promise<void> => {
    const results = await Promise.allSettled(lab.hosts.map(check))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  before(async () => {
    lab = await openLab({ hosts: 2, newestEngine: ['h2'] })
    await onEach(async (host) => {
      await startNameServers(host)
      await useNameServers(host, nameServer(1), nameServer(2))
      await host.docker('network', 'create', 'plain')
      const flags = ['--name', 'plain', '--network', 'plain', '--entrypoint', 'sleep']
      await host.docker('run', '-d', ...flags, IMAGE, '1d')
      await up(host, PROJECT)
    })
  })
  after(() => lab?.close())

  test('the second server answers when the first fails, and only then', () =>
    onEach((host) =>
      assertAsInDocker(host, {
        'mail.example': '192.0.2.1',
        'slow-1.example': '192.0.2.1',
        'silent-1.example': '192.0.2.2',
        'A silent-1.other.example': '192.0.2.2',
        'refused-1.example': '192.0.2.2',
        'servfail-1.example': '192.0.2.2',
        'blocked-1.example.': undefined,
      }),
    ))

  test("a filter's answers pass, and it is not asked for the target of a CNAME", () =>
    onEach(async (host) => {
      await assertAsInDocker(host, filtered('192.0.2.1'))
      const alias = 'A alias.fourth.example'
      assert.deepEqual(await lookUp(host, APP, [alias]), { [alias]: '192.0.2.1' })
      await assertAsInDocker(host, { 'A blocked.alias.fourth.example': 'ENOTFOUND' })
    }))

  test('large answers, PTR records, local names and the search domain work', () =>
    onEach((host) => assertAsInDocker(host, unusual('192.0.2.1'))))

  test('`dns` chooses the server, and an internal network has none', () =>
    onEach(async (host) => {
      assert.equal(await firstLookup(host, 'shop-own-1'), '192.0.2.3')
      assert.equal(await firstLookup(host, 'shop-closed-1'), '')
    }))

  test("a container that starts has the host's new servers, and the router keeps running", () =>
    onEach(async (host) => {
      const start = await routerStart(host)
      await useNameServers(host, nameServer(3))
      assert.deepEqual(await lookUp(host, 'plain', ['a.example']), { 'a.example': '192.0.2.1' })
      assert.equal(await restartWith(host, nameServer(3)), '192.0.2.3')
      await assertAsInDocker(host, { ...filtered('192.0.2.3'), ...unusual('192.0.2.3') })
      const lost = `A lossy.${host.name}.example`
      assert.deepEqual(await lookUp(host, APP, [lost]), { [lost]: '192.0.2.3' })

      await useNameServers(host, CLOSED_PORT, nameServer(2))
      const oneOff = ['run', '--rm', '-T', '--entrypoint', 'getent', 'app', 'hosts', 'a.example']
      assert.match(await run(host, 'compose', '-f', SHOP_FILE, ...oneOff), /^192\.0\.2\.2 /)

      await useNameServers(host, nameServer(1))
      await run(host, 'up', '-f', SHOP_FILE, '--force-recreate', 'app')
      assert.equal(await firstLookup(host, APP), '192.0.2.1')

      // Nothing answers ARP for this address of the LAN.
      await useNameServers(host, host.address.replace(/\d+$/, '249'), nameServer(3))
      await host.docker('restart', APP)
      await untilEqual(() => lookUp(host, APP, ['a.example']), { 'a.example': '192.0.2.3' })
      assert.equal(await routerStart(host), start)
    }))

  test('a new stub resolver on the host restarts the router once', () =>
    onEach(async (host) => {
      assert.equal(await restartWith(host, STUB, SECOND_STUB), '192.0.2.53')
      const start = await routerStart(host)
      await assertAsInDocker(host, {
        ...filtered('192.0.2.53'),
        ...unusual('192.0.2.53'),
        'silent-53.example': '192.0.2.54',
      })
      assert.equal(await restartWith(host, nameServer(2)), '192.0.2.2')
      assert.equal(await restartWith(host, STUB), '192.0.2.53')
      assert.equal(await routerStart(host), start)
    }))

  test('names resolve while the node is stopped, also after a restart of the router', () =>
    onEach(async (host) => {
      await restartWith(host, nameServer(3), nameServer(2))
      await host.docker('stop', 'serfnode-host')
      await assertAsInDocker(host, { 'a.example': '192.0.2.3', 'silent-3.example': '192.0.2.2' })

      await useNameServers(host, nameServer(1), nameServer(2))
      await host.docker('restart', '-t', '0', 'serfnode-router', 'plain')
      await untilEqual(() => lookUp(host, APP, ['a.example']), { 'a.example': '192.0.2.1' })
      await assertAsInDocker(host, {
        'alias.example': '192.0.2.1',
        'silent-1.example': '192.0.2.2',
      })
    }))
})
