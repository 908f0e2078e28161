// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { CPU_SHARES } from '../../../src/runtime/health/protect-container.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  joinHosts,
  lostRequests,
  recordRequests,
  replicasOn,
  run,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'
import { leftoverNetwork } from '../../support/leftover-network.ts'

const shop = (text: string) => ({
  services: {
    // A busy node would take nearly all of the little CPU time that a simulated host has.
    web: { ...serving(text), cpu_shares: CPU_SHARES, ports: ['8080:80'], depends_on: ['db'] },
    db: { ...serving('data'), volumes: ['data:/data'] },
  },
  volumes: { data: {} },
})

describe('three hosts that share a Compose file', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  const webHosts = async (hosts = lab.hosts): Promise<string> =>
    (await replicasOn(hosts))
      .flatMap((line) => (line.includes('-web-') ? line.slice(0, 2) : []))
      .join()

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await up(h1, shop('one'))
    await joinHosts(h1, [h2, h3])
  })
  after(() => lab?.close())

  test('spread the replicas, and each host proxies to all of them and to the database', async () => {
    assert.equal(await run(h3, 'scale', 'web=3'), 'web  ready (3)')
    assert.equal(await webHosts(), 'h1,h2,h3', await run(h3, 'explain', 'web'))
    for (const host of lab.hosts) {
      const answers = new Set<string>()
      await untilEqual(async () => answers.add(await fetchShop(host)).size, 3)
      for (const _ of answers) assert.match(await fetchShop(host, '/db'), /^data /)
    }
    const ports = (await h2.docker('ps', '--format', '{{.Ports}}')).match(
      /(?<=(?:0\.0\.0\.0|10\.77\.0\.12):)[\d-]+(?=->)/g,
    )
    assert.deepEqual(
      new Set(ports?.flatMap((range) => range.split('-'))),
      new Set(['7840', '7946', '7947', '8080']),
    )
  })

  test('explain where a replica runs and why, and what a host failure would do', async () => {
    assert.match(await run(h2, 'ps'), /shop\/db\.1 .* running .* h1 /)
    assert.match(await run(h2, 'explain', 'db'), /its data stays where up was called/)
    assert.match(await run(h2, 'explain', 'web.3'), /running on h[23].*\n +placement: \w/)
    assert.match(
      await run(h2, 'what-if', '--kill', 'h1'),
      /^shop\/db\.1 +waits for h1, which has its data\nshop\/web\.1 +h1 -> h[23]$/,
    )
  })

  test('lose no request during an update, a rollback and a drain', async () => {
    const requests = await recordRequests(h3, async () => {
      await up(h2, shop('two'))
      await assert.rejects(
        up(h1, shop('')),
        /web was not updated and runs as before: exited with code \d+\n +no text/,
      )
      assert.match(await run(h1, 'drain', 'h2'), /^shop\/web\.\d +h2 -> h3$/)
      assert.equal(await webHosts([h2]), '')
      await run(h1, 'undrain', 'h2')
      assert.match(await run(h1, 'rebalance'), /h3 -> h2/)
    })
    assert.deepEqual(lostRequests(requests), [])
    assert.match(requests.at(-1)?.text ?? '', /^two /)
    await untilEqual(webHosts, 'h1,h2,h3')
  })

  for (const how of ['link', 'input', 'output'] as const) {
    test(`serve on both sides of a partition (${how}), and return to the same replicas when it heals`, async () => {
      const before = await replicasOn(lab.hosts)
      let partitionedAt = 0
      const requests = await recordRequests(h1, async () => {
        await lab.cut({ host: 'h3', how })
        partitionedAt = Date.now()
        await untilMatch(webHosts, /^h1,h[12],h2,h3,h3,h3$/)
        assert.match(await fetchShop(h3), /^two /)
        await lab.heal()
        await untilEqual(() => replicasOn(lab.hosts), before)
      })
      assert.deepEqual(lostRequests(requests, partitionedAt), [])
    })
  }

  test('recover from a power loss of all hosts with each replica once and the data intact', async () => {
    await run(h1, 'exec', 'db', 'sh', '-c', 'echo kept >/data/note')
    await Promise.all(lab.hosts.map(({ name }) => lab.kill(name)))
    await Promise.all(lab.hosts.map(({ name }) => lab.boot(name)))
    await untilSettled(h2, 3)
    await eventually(async () => {
      const names = (await replicasOn(lab.hosts)).map((line) => line.split(' ')[1])
      assert.deepEqual(names.sort(), ['shop-db-1', 'shop-web-1', 'shop-web-2', 'shop-web-3'])
    })
    for (const host of lab.hosts) await untilMatch(() => fetchShop(host, '/db'), /^data /)
    assert.equal(await run(h2, 'exec', 'db', 'cat', '/data/note'), 'kept')
  })

  test('take over the replicas of a dead host, except the database, which waits for it', async () => {
    await run(h2, 'rebalance')
    let diedAt = 0
    const requests = await recordRequests(h2, async () => {
      await lab.kill('h1')
      diedAt = Date.now()
      await untilSettled(h2, 2, 'web')
    })
    assert.deepEqual(lostRequests(requests, diedAt), [])
    assert.match(
      await run(h2, 'ps'),
      /shop\/db\.1 .* unknown .* h1 .*waits for h1, which has its data/,
    )
    await untilEqual(async () => (await replicasOn([h2, h3])).length, 3)
  })

  test('have one name and one word for their state in every command', async () => {
    for (const command of [['ps'], ['ps', '--cluster'], ['host', 'ls'], ['members']]) {
      const text = await untilMatch(() => run(h2, ...command), /\bh1 +(host +)?unreachable/)
      assert.match(text, /\bh3 +(host +)?up/)
    }
    const status = await run(h2, 'status', 'h3')
    assert.match(status, /^node +h3$/m)
    assert.match(status, /1 unreachable \(h1\)/)
  })

  test('name the host that a service waits for in logs and restart', async () => {
    for (const command of ['logs', 'restart']) {
      await assert.rejects(run(h2, command, 'db'), /shop\/db\.1 has no container .*: waits for h1/)
    }
  })

  test("are not selected by rm and stop through the machine's name", async () => {
    // The node of h2 was started without NODE_NAME, so it is not called h2 itself.
    assert.match((await commandOn(h2, ['rm', '-f', 'h2'])).stderr, /no node h2/)
    assert.match((await commandOn(h2, ['stop', 'h2'])).stderr, /no node h2/)
    assert.equal(await h2.docker('inspect', '-f', '{{.State.Running}}', 'serfnode-host'), 'true')
  })

  test('let a host leave without ssh and without leftovers, unless no other is up', async () => {
    assert.match(await run(h3, 'leave'), /shop\/web\.\d +h3 -> h2/)
    const listLeftovers = 'docker ps -a --format {{.Names}}; docker volume ls -q'
    await untilEqual(() => h3.exec(['sh', '-ec', listLeftovers]), '')
    assert.equal(await leftoverNetwork(h3.docker), '')
    await untilSettled(h2, 1, 'web')
    await untilMatch(() => run(h2, 'host', 'ls'), /^h3 +left /m)
    await eventually(() =>
      assert.rejects(run(h2, 'host', 'rm', 'h3'), /no service waits for its data/),
    )
    const { stderr } = await commandOn(h2, ['status', 'h3'])
    assert.match(stderr, /^error: .*h3/)
    assert.doesNotMatch(stderr, /host-/)
    await run(h2, 'forget', 'h3', '--yes')
    await assert.rejects(run(h2, 'leave'), /no other host is up.*host rm h1/s)
    assert.match(await fetchShop(h2), /^two /)
  })
})
