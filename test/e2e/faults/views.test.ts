// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { ReplicaRow } from '../../../src/cli/output/replica-rows.ts'
import type { KnownMember } from '../../../src/cluster/partition/known-members.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, serving, up } from '../../support/lab/shop.ts'

const BATCH_FILE = '/srv/batch/compose.yaml'

const script = (text: string) => ({
  image: IMAGE,
  entrypoint: ['sh', '-c', text],
  init: true,
  tmpfs: ['/serfnode'],
})

const waitFor = (file: string): string => `until [ -e ${file} ]; do sleep 0.5; done`

const on = (host: string) => ({
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})

const shop = (changes: object = {}) => ({
  services: {
    web: { ...serving('one'), ports: ['8080:80'], ...on('h2') },
    db: { ...serving('db'), volumes: ['data:/data'], ...on('h3') },
    ...changes,
  },
  volumes: { data: {} },
})

describe('the views of a cluster', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const row = async (name: string): Promise<ReplicaRow | undefined> => {
    const [{ replicas }] = JSON.parse(await run(h2, 'ps', '--json'))
    return (replicas as ReplicaRow[]).find((replica) => replica.name === name)
  }
  const inNode = (...argv: string[]) => h2.docker('exec', 'serfnode-host', ...argv)

  /** Nothing that h2 shows, writes or saves has h1 or h3 as a problem. */
  const assertAtPeace = async (): Promise<void> => {
    const status = JSON.parse(await inNode('serfnode', 'status', '--json'))
    assert.deepEqual([status.phase, status.warnings, status.members.failed], ['up', [], 0])
    const { split, known } = JSON.parse(await inNode('cat', '/serfnode/partition.json'))
    assert.deepEqual([split, known], [false, 1])
    // A host whose node has restarted is saved once for each of its members.
    const peers: KnownMember[] = JSON.parse(await inNode('cat', '/var/lib/serfnode/peers.json'))
    assert.deepEqual(
      new Set(peers.map(({ addr, hasDeparted }) => `${addr} ${hasDeparted}`)),
      new Set([h1, lab.host('h3')].map(({ address }) => `${address} true`)),
    )
    assert.match(
      await run(h2, 'host', 'ls'),
      /^HOST +STATE +REPLICAS +VERSION +ADDRESS\nh1 +left +0 .*\nh2 +up +\d +\S+ +\S+$/,
    )
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    const worker = script(`${waitFor('/crash')}; sleep 11; echo queue is gone; exit 3`)
    // Otherwise a slow restart of its host's node moves it, and its new container does not crash.
    await h1.write(
      BATCH_FILE,
      JSON.stringify({ services: { worker: { ...worker, ...on('h1'), restart: 'always' } } }),
    )
    await run(h1, 'up', '-f', BATCH_FILE)
    assert.match(
      await run(h1, 'ps'),
      /^HOST .*\nh1 +up +1\n\nREPLICA +IMAGE +RELEASE +STATE +RESTARTS +AGE +HOST +PORTS/,
    )
    await joinHosts(h1, [h2, lab.host('h3')])
    await h1.docker('exec', 'batch-worker-1', 'touch', '/crash')
    await up(h2, shop())
  })
  after(() => lab?.close())

  test('show the release that serves while the next one waits for its job', async () => {
    const migrate = { ...script(waitFor('/go')), ...on('h2') }
    const depends_on = { migrate: { condition: 'service_completed_successfully' } }
    const web = { ...shop().services.web, ...serving('two'), depends_on }
    const updating = up(h2, shop({ web, migrate }))
    await untilMatch(
      () => run(h1, 'ps'),
      /^shop\/web\.1 +\S+ +1 +running +0 +\w+ +h2 +8080->80 +pending update to release 2: waits for migrate/m,
    )
    await eventually(() => h2.docker('exec', 'shop-migrate-1', 'touch', '/go'))
    await updating
    const { release, state, restarts, pending } = (await row('shop/web.1')) ?? {}
    assert.deepEqual([release, state, restarts, pending], [2, 'running', 0, undefined])
  })

  test('report a constraint that data keeps from holding', async () => {
    const db = { ...shop().services.db, ...on('h2') }
    await h2.write(SHOP_FILE, JSON.stringify(shop({ db })))
    const { code, stderr } = await commandOn(h2, ['up', '-f', SHOP_FILE, 'db'])
    const reason = /stays with its data, though h3 does not meet node.hostname == h2/
    assert.equal(code, 0, stderr)
    assert.match(stderr, reason)
    assert.match((await row('shop/db.1'))?.note ?? '', reason)
  })

  test('name a crash loop with its last exit, also after the agent has restarted', async () => {
    const note = /^crashed \d+ times, last \w+ ago: exited with code 3: "queue is gone"/
    await untilMatch(async () => (await row('batch/worker.1'))?.note ?? '', note)
    await h1.docker('restart', 'serfnode-host')
    const { state, restarts } = await eventually(async () => {
      const [{ replicas }] = JSON.parse(await run(h1, 'ps', '--json'))
      assert.match(replicas[0].note, /^crashed /)
      return replicas[0]
    })
    assert.deepEqual([state, restarts >= 2], ['crash-loop', true])
    await run(h1, 'down', '-f', BATCH_FILE)
  })

  test('do not claim to know a replica whose host is unreachable', async () => {
    await lab.kill('h3')
    await untilMatch(() => run(h2, 'ps'), /^shop\/db\.1 .* unknown +- +- +h3 /m)
    await untilMatch(() => inNode('cat', '/serfnode/partition.json'), /"split": true/)
  })

  test('show no problem after one host was removed and another has left', async (t) => {
    await run(h2, 'host', 'rm', 'h3', '--yes')
    const follower = await spawnCommand(h2, ['compose', '-f', SHOP_FILE, 'logs', '-f', 'web'], {})
    t.after(() => follower.kill())
    let output = ''
    for (const stream of [follower.stdout, follower.stderr]) {
      stream.on('data', (text) => {
        output += text
      })
    }
    await untilMatch(() => output, /serving/)
    await run(h1, 'leave')
    await eventually(assertAtPeace)
    assert.doesNotMatch(await run(h2, 'members'), /unreachable/)
    assert.doesNotMatch(await run(h2, 'ps'), /unreachable|unknown/)
    assert.doesNotMatch(output, /warning/)
    const rotation = await commandOn(h2, ['keys', 'rotate'])
    assert.doesNotMatch(rotation.stdout + rotation.stderr, /kept|error/)
  })

  test('and none after a restart of the last host, whose token names the one that left', async () => {
    await h2.docker('restart', 'serfnode-host')
    await eventually(assertAtPeace)
    await untilEqual(async () => (await row('shop/web.1'))?.state, 'running')
    assert.equal((await commandOn(h2, ['logs', 'shop/web'])).stderr, '')
    await assertAtPeace()
    const { code, stderr } = await commandOn(h2, ['down', '-f', SHOP_FILE, '--remove-orphans'])
    assert.equal(code, 0, stderr)
    assert.doesNotMatch(stderr, /h1|h3/)
  })
})
