// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { Replicas } from '../../../src/api/client/api-types.ts'
import { CLIENT_TOOLS as TOOLS } from '../../support/client-tools.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import type { Lab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, untilSettled, up } from '../../support/lab/shop.ts'
import {
  controlAgents,
  fetchEach,
  handlerLines,
  observeShop,
  openShopLab,
  shop,
} from './shop-lab.ts'

describe('two hosts with a Compose project, and a machine with only a node', {
  skip: noLab(),
}, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  const { inChild, inReplica, readApi, heard } = observeShop(() => lab)
  const curl = (...args: string[]) =>
    h3.exec(['curl', '-sS', '--noproxy', '*', '-m', '10', ...args])

  before(async () => {
    lab = await openShopLab()
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
  })
  after(() => lab?.close())

  test('a child starts without what it wants after the wait, and status says what is missing', async () => {
    await untilMatch(() => run(h3, 'status'), /late .*running/)
    const started = (name: string) =>
      h3.docker('inspect', '-f', '{{.State.StartedAt}}', name).then(Date.parse)
    assert.ok((await started('late_app_app')) - (await started('app')) >= 8_000)
    assert.match(await run(h3, 'status'), /child late wants role cache, which is missing/)
  })

  test('a child that needs a service starts once a replica is ready, and reaches it by that name', async () => {
    assert.match(await run(h3, 'status'), /main .*waiting/)
    await up(h1, shop('one'))
    await untilMatch(() => run(h3, 'status'), /main .*running/)
    assert.match(await inChild('curl -fsS http://web'), /^one /)
    const ofWeb = async (type: string) =>
      (await heard(type)).filter((id) => id.includes('/web/')).sort()
    await untilEqual(() => ofWeb('replica-ready'), ['shop/web/1', 'shop/web/2'])
    assert.deepEqual(await ofWeb('replica-started'), ['shop/web/1', 'shop/web/2'])
  })

  test('the name of a service spreads over its replicas on all hosts, and an isolated one has none', async () => {
    await eventually(async () =>
      assert.equal((await fetchEach('web.shop.serf '.repeat(6), inChild)).size, 2),
    )
    assert.equal(await inChild('dig +short vault.shop.serf 1.vault.shop.serf'), '')
  })

  test('SRV records and a template lead to each replica, and follow a scale', async () => {
    for (const count of [2, 3]) {
      await run(h1, 'scale', `shop/web=${count}`)
      await eventually(async () => {
        const srv = `$(dig +short _80._tcp.web.shop.serf SRV | awk '{ print $4 ":" $3 }')`
        assert.equal((await fetchEach(srv, inChild)).size, count)
        assert.equal((await fetchEach('$(cat /upstreams)', inChild)).size, count)
      })
    }
    assert.match(await inChild('dig +short 1.web.shop.serf TXT'), /"tier=front"/)
  })

  test('the API and the JSON file list the replicas with address, ports, host, health and labels', async () => {
    const { services, replicas }: Replicas = await readApi('/v1/replicas?service=web')
    assert.deepEqual(services, [
      { project: 'shop', name: 'web', wanted: 3, ready: 3, dns_name: 'web.shop.serf' },
    ])
    for (const { host, number, address, ports, health, labels } of replicas) {
      const format = '{{.NetworkSettings.Networks.shop_default.IPAddress}}'
      assert.equal(
        address,
        await lab.host(host ?? '').docker('inspect', '-f', format, `shop-web-${number}`),
      )
      assert.deepEqual([ports['80/tcp'], health, labels], [['80'], 'ready', { tier: 'front' }])
    }
    const inFile = async () =>
      JSON.parse(await inChild('cat /serfnode/serfnode_replicas.json')).replicas
    await untilEqual(inFile, (await readApi('/v1/replicas')).replicas)
  })

  test("a service's template lists the replicas that it can reach, and runs its command on a change", async () => {
    await eventually(async () => {
      const words = (await inReplica('balancer', 'cat /upstreams')).split(' ')
      assert.equal(words.pop(), '0')
      assert.equal(
        (await fetchEach(words.join(' '), (script) => inReplica('balancer', script))).size,
        3,
      )
      await inReplica('balancer', 'test -e /reloaded')
    })
  })

  test('only replicas that opt in reach the API, also from an internal network, and only its port', async () => {
    const status = (token: string, rest: string) =>
      `curl -s -m 5 -o /dev/null -w '%{http_code}' -H "Authorization: Bearer ${token}" ${rest} || true`
    for (const name of ['balancer', 'audit'])
      assert.equal(
        await inReplica(name, status('$SERFNODE_API_TOKEN', '$SERFNODE_API_URL/v1/replicas')),
        '200',
      )
    assert.equal(
      await inReplica(
        'balancer',
        status('$SERFNODE_API_TOKEN', '-X POST $SERFNODE_API_URL/v1/drain'),
      ),
      '403',
    )
    const other = status('$SERFNODE_API_TOKEN', 'http://serfnode.serf:7380/v1/replicas')
    assert.equal(await h2.docker('exec', 'shop-worker-1', 'sh', '-c', other), '000')
    assert.equal(
      await inReplica('balancer', status('guess', '$SERFNODE_API_URL/v1/replicas')),
      '401',
    )
    assert.equal(
      await inReplica(
        'audit',
        'dig +short +tcp +tries=1 @serfnode.serf web.shop.serf | grep -c "^[0-9]" || true',
      ),
      '0',
    )
  })

  test('exec and logs reach a service from a node, and a role from a host', async () => {
    assert.equal(await run(h3, 'exec', 'vault', 'printenv', 'TEXT'), 'vault')
    assert.match(await run(h3, 'logs', 'web'), /serving one/)
    assert.equal(await run(h1, 'exec', 'app/main', 'printenv', 'SERFNODE_NAME'), 'app-1')
    assert.equal(await run(h3, 'exec', 'app/late', 'printenv', 'SERFNODE_ROLE'), 'app')
    assert.match(await run(h1, 'logs', 'app'), /app-1 /)
    assert.match(await run(h2, 'logs', 'h1', '--tail', '5'), /^h1 /m)
    const exec = (...argv: string[]) => commandOn(h1, ['exec', ...argv])
    assert.equal((await exec('app-1/main', 'sh', '-c', 'exit 7')).code, 7)
    assert.match((await exec('app', 'true')).stderr, /several children.*app-1\/main/s)
    assert.match(
      (await exec('--privileged', 'app/main', 'true')).stderr,
      /only on the node's own machine/,
    )
  })

  test('handlers hear of a crash loop on another host: on all hosts, or on one', async () => {
    await h2.docker('exec', 'shop-worker-1', 'touch', '/broken')
    for (const host of [h1, h2])
      await untilEqual(
        () =>
          handlerLines(host, /heard replica-crash-loop shop\/worker\/1 h2 as 61\d+/g).then(
            (lines) => lines.length,
          ),
        1,
      )
    const once = async () =>
      (
        await Promise.all(
          [h1, h2].map((host) =>
            handlerLines(host, /once replica-crash-loop shop\/worker\/1 true/g),
          ),
        )
      ).flat().length
    await untilEqual(once, 1)
    await untilEqual(() => heard('replica-crash-loop'), ['shop/worker/1'])
    assert.match(await run(h2, 'handlers'), /shop\/record\.sh/)
  })

  test('a node hears how each release ends', async () => {
    const releasesOfWeb = async (type: string) =>
      (await heard(type)).filter((id) => id === 'shop/web').length
    await untilEqual(() => releasesOfWeb('release-finished'), 1)
    await h1.write(SHOP_FILE, JSON.stringify(shop('')))
    assert.notEqual((await commandOn(h1, ['up', '-f', SHOP_FILE, 'web'])).code, 0)
    await untilEqual(() => releasesOfWeb('release-rolled-back'), 1)
    await untilSettled(h1, 2, 'web')
  })

  test('a change of settings restarts no container, rewrites no template and raises no event', async () => {
    await eventually(async () =>
      assert.match(await inReplica('balancer', 'cat /upstreams'), /^(\S+ ){3}0$/),
    )
    const observe = () =>
      Promise.all([
        h2.docker('ps', '-q', '--filter', 'name=shop-web'),
        inReplica('balancer', 'stat -c %y /upstreams /roles'),
        heard('replica-ready'),
      ])
    const before = await observe()
    const { stderr } = await commandOn(h1, ['host', 'set', 'log_level=debug'])
    assert.match(stderr, /^applied on h1, h2$/m)
    await untilSettled(h1, 2, 'web')
    assert.deepEqual(await observe(), before)
  })

  test('while the agents of all hosts are down, no host is lost and services keep their names', async () => {
    await controlAgents([h1, h2], '-d')
    await untilEqual(async () => (await readApi('/v1/replicas')).stale, true)
    const answer = await inChild('curl -sS http://web || true')
    await controlAgents([h1, h2], '-u')
    await untilEqual(async () => (await readApi('/v1/replicas')).stale, false)
    assert.deepEqual(await heard('host-lost'), [])
    assert.match(answer, /^one /)
  })

  test('a port that is taken on a host is reported under its setting, and the others are published', async () => {
    const holder = await h2.docker('run', '-d', '-p', '9381:80', TOOLS, 'sleep', 'infinity')
    const ports = ['api_publish=7381', 'metrics_publish=9381']
    const { code, stderr } = await commandOn(h1, ['host', 'set', ...ports])
    assert.equal(code, 1)
    assert.match(stderr, /h2: port 9381 is taken.*serfnode host set metrics_publish=/)
    assert.match(await curl(`${h2.address}:7381/v1/node`), /unauthorized/)
    await h2.docker('rm', '-f', holder)
    await untilMatch(() => curl(`${h2.address}:9381/metrics`), /serfnode_info/)
  })

  test('one command publishes API and metrics on all hosts, and a replaced node keeps that', async () => {
    await run(h1, 'host', 'set', 'api_publish=7381', 'metrics_publish=9380')
    const get = (port: number, path: string, token = '') =>
      curl('-H', `Authorization: Bearer ${token}`, `http://${h2.address}:${port}${path}`)
    const token = await run(h1, 'host', 'settings', '--token')
    assert.doesNotMatch(await run(h1, 'host', 'settings', '--json'), new RegExp(token))
    assert.match(await get(7381, '/v1/node', token), /"role":"host"/)
    assert.match(await get(7381, '/v1/node'), /unauthorized/)
    assert.match(await get(9380, '/v1/node'), /forbidden/)
    const metrics = await untilMatch(
      () => get(9380, '/metrics'),
      /serfnode_service_replicas_ready\{project="shop",service="web"\} 3/,
    )
    assert.match(metrics, /serfnode_service_replicas_wanted\{project="shop",service="web"\} 3/)
    assert.match(
      metrics,
      /serfnode_container_memory_bytes\{container="shop-web-\d",project="shop",service="web",number="\d"\} [1-9]/,
    )
    assert.match(metrics, /serfnode_container_cpu_seconds_total\{container="shop-web-\d"/)
    await untilMatch(
      () => h2.exec(['sh', '-c', 'docker logs serfnode-host 2>&1']),
      /"level":"debug"/,
    )

    // An upgrade replaces the node's container when its image has changed.
    const nodeId = () => h1.docker('inspect', '-f', '{{.Id}}', 'serfnode-host')
    const oldId = await nodeId()
    const build = `printf 'FROM ${IMAGE}\\nLABEL newer=1\\n' | docker build -q -t ${IMAGE} -`
    await h1.exec(['sh', '-c', build])
    await h1.write(SHOP_FILE, JSON.stringify(shop('one')))
    await run(h1, 'up', '-f', SHOP_FILE, 'balancer')
    assert.notEqual(await nodeId(), oldId)
    await untilMatch(() => curl(`${h1.address}:9380/metrics`), /serfnode_info/)
    assert.match(
      await inReplica(
        'balancer',
        'curl -fsS -H "Authorization: Bearer $SERFNODE_API_TOKEN" $SERFNODE_API_URL/v1/node',
      ),
      /"name":"h1"/,
    )
  })

  test('a lost host, the replicas that move, and its return are one event each', async () => {
    await untilSettled(h1, 2, 'web')
    const { replicas }: Replicas = await readApi('/v1/replicas?service=web')
    const moving = replicas.filter(({ host }) => host === 'h2').map(({ id }) => id)
    const count = async (type: string) => (await heard(type)).filter((id) => id === 'h2').length
    // On a busy machine, replicas move while the previous test replaces a host's node.
    const earlier = (await heard('replica-moved')).length
    await lab.kill('h2')
    await untilEqual(() => count('host-lost'), 1)
    await untilEqual(
      async () =>
        (await heard('replica-moved'))
          .slice(earlier)
          .filter((id) => id.includes('/web/'))
          .sort(),
      moving,
    )
    await untilEqual(() => handlerLines(h1, /once host-lost h2/g), ['once host-lost h2'])
    await eventually(async () =>
      assert.equal((await fetchEach('$(cat /upstreams)', inChild)).size, 3),
    )
    await lab.boot('h2')
    await untilEqual(() => count('host-back'), 1)
    await untilEqual(() => handlerLines(h1, /once host-back h2/g), ['once host-back h2'])
  })

  test('down removes the handlers and the names', async () => {
    await run(h1, 'down', '-f', SHOP_FILE)
    await untilEqual(() => inChild('dig +short web.shop.serf'), '')
    await eventually(async () => assert.doesNotMatch(await run(h1, 'handlers'), /record\.sh/))
  })
})
