// @test tier=slow needs=docker,consul,prometheus,traefik

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { parse } from 'yaml'
import { programPath } from '../../../scripts/setup/conda.ts'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { buildClientTools, CLIENT_TOOLS as TOOLS } from '../../support/client-tools.ts'
import { snippet } from '../../support/docs.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, serving, untilSettled, up } from '../../support/lab/shop.ts'

/** The YAML blocks of a guide. */
const blocksOf = (guide: string) =>
  [...readFileSync(join(ROOT, 'docs/operate', guide), 'utf8').matchAll(/```yaml\n(.*?)```/gs)].map(
    ([, text = '']) => parse(text),
  )

/** The guides' files, with this machine's programs in place of the images, and shorter intervals. */
const shop = () => {
  const [monitoring, config] = blocksOf('prometheus.md')
  const { services: routing } = parse(snippet('deploy/own-proxy.md', 'Traefik', 'yaml'))
  const [discovery] = config.scrape_configs
  discovery.consul_sd_configs[0].refresh_interval = '1s'
  const prometheus = {
    global: { scrape_interval: '1s' },
    scrape_configs: [{ ...discovery, metrics_path: '/' }],
  }
  const onFirstHost = { deploy: { placement: { constraints: ['node.hostname == h1'] } } }
  return {
    services: {
      web: {
        ...serving('# web'),
        scale: 3,
        labels: routing.web.labels,
        'x-serfnode': { reachable_from: ['nodes'] },
      },
      vault: { ...serving('# vault'), networks: ['back'] },
      prometheus: {
        ...monitoring.services.prometheus,
        ...onFirstHost,
        image: TOOLS,
        command: ['/server', '--config.file=/etc/prometheus/prometheus.yml'],
        volumes: [`${programPath('prometheus')}:/server:ro`],
      },
      traefik: {
        ...routing.traefik,
        image: TOOLS,
        entrypoint: ['/traefik', '--global.checkNewVersion=false'],
        volumes: [`${programPath('traefik')}:/traefik:ro`],
      },
    },
    networks: { back: null },
    configs: { prometheus: { content: JSON.stringify(prometheus).replaceAll('$', '$$$$') } },
  }
}

const cache = serving('# cache')

const CACHE_NODE = {
  children: {
    cache: {
      ...cache,
      entrypoint: cache.entrypoint.map((word) => word.replaceAll('$$', '$')),
      tmpfs: [],
      labels: { 'traefik.enable': 'true', 'traefik.http.routers.cache.rule': 'Host(`cache`)' },
    },
    tools: { image: TOOLS, init: true, command: ['sleep', 'infinity'] },
  },
}

/** Prints a line for each change of the service and of the key. */
const WATCHER = `
const Consul = require(${JSON.stringify(createRequire(import.meta.url).resolve('consul'))})
const [host, token] = process.argv.slice(2)
const consul = new Consul({ host, port: 8501, defaults: { token } })
const print = (name, show) => (data) => console.log(name, show(data))
consul.watch({ method: consul.health.service, options: { service: 'shop-web', passing: true } })
  .on('change', print('web', (data) => data.length)).on('error', print('error', String))
consul.watch({ method: consul.kv.get, options: { key: 'shop/banner' } })
  .on('change', print('banner', (data) => data?.Value)).on('error', print('error', String))
`

describe("Consul's clients on three hosts", { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  let token: string
  const curl = (...args: string[]) =>
    h1.exec(['curl', '-fsS', '--noproxy', '*', '-m', '10', ...args])
  const consul = (...args: string[]) =>
    h3.exec([
      'env',
      'CHECKPOINT_DISABLE=1',
      `CONSUL_HTTP_ADDR=${h2.address}:8501`,
      `CONSUL_HTTP_TOKEN=${token}`,
      programPath('consul'),
      ...args,
    ])
  /** `SERVICE HOST HEALTH` of each target, without the two tools. */
  const targets = async (): Promise<string[]> => {
    const { activeTargets } = JSON.parse(await curl('http://127.0.0.1:9090/api/v1/targets')).data
    return activeTargets
      .map(
        ({ labels, health }: { labels: Record<string, string>; health: string }) =>
          `${labels['job']} ${labels['node']} ${health}`,
      )
      .filter((line: string) => !/^shop-(prometheus|traefik)/.test(line))
      .sort()
  }
  const routedReplicas = async (): Promise<number> => {
    const urls = Array.from({ length: 12 }, () => 'http://127.0.0.1/')
    return new Set(
      (await curl('-w', '\\n', '-H', 'Host: shop.example.com', ...urls)).trim().split('\n'),
    ).size
  }
  const watched = () => h1.exec(['cat', '/srv/watched'])

  before(async () => {
    await buildClientTools()
    lab = await openLab({ hosts: 3, images: [IMAGE, TOOLS] })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await up(h1, { services: { vault: shop().services.vault }, networks: { back: null } })
    await joinHosts(h1, [h2, h3])
    await run(h1, 'host', 'set', 'consul=on', 'consul_publish=8501')
    token = await run(h1, 'host', 'settings', '--token')
    await up(h1, shop())
    await untilSettled(h1, 3)
    await untilEqual(routedReplicas, 3)
    // The role comes last, so that no later change makes Traefik read the catalog again.
    await h2.write('/srv/cache.yml', JSON.stringify(CACHE_NODE))
    const env = { PEER: await run(h1, 'token'), NODE_NAME: 'cache-1', SERFNODE_CONSUL: 'on' }
    const args = ['-v', '/srv/cache.yml:/serfnode.yml:ro']
    await startNode(h2, { role: 'cache', env, args })
    await h1.write('/srv/watch.cjs', WATCHER)
    await h1.exec([
      'sh',
      '-c',
      `setsid node /srv/watch.cjs ${h1.address} ${token} >/srv/watched 2>&1 </dev/null &`,
    ])
  })
  after(() => lab?.close())

  test('Prometheus scrapes a role, and every replica on a network that it shares', async () => {
    await untilEqual(targets, [
      'cache cache-1 up',
      'shop-web h1 up',
      'shop-web h2 up',
      'shop-web h3 up',
    ])
  })

  test('Traefik routes by labels to the replicas on all hosts', async () => {
    await untilEqual(routedReplicas, 3)
  })

  test('Traefik routes to a role by the labels of its child, whose port is not published', async () => {
    // On h2, the role's node is on the same engine as Traefik.
    for (const host of [h1, h2, h3]) {
      const request = ['curl', '-fsS', '-m', '10', '-H', 'Host: cache', 'http://127.0.0.1/']
      await untilMatch(() => host.docker('exec', 'shop-traefik-1', ...request), /^# cache /)
    }
  })

  test('the consul command lists members, services and keys, and is refused a lock', async () => {
    const members = await consul('members')
    for (const name of ['cache-1', 'h1', 'h2', 'h3'])
      assert.match(members, new RegExp(`^${name} .* alive +client `, 'm'))
    assert.match(await consul('catalog', 'services'), /^cache\n.*^shop-web$/ms)
    assert.match(await consul('catalog', 'nodes', '-service', 'shop-web'), /h1.*h2.*h3/s)
    assert.match(await consul('info'), /server = false/)
    await consul('kv', 'put', 'shop/banner', 'Sale')
    assert.equal((await consul('kv', 'get', '-recurse', 'shop/')).trim(), 'shop/banner:Sale')
    await untilEqual(() => run(h1, 'kv', 'get', 'shop/banner'), 'Sale')
    await assert.rejects(consul('lock', 'shop/lock', 'true'), /a session needs consensus/)
  })

  test('NAME.service.consul resolves in a child and in a replica', async () => {
    const inChild = (script: string) => h2.docker('exec', 'tools_app_cache', 'sh', '-ec', script)
    const each =
      'for ip in $(dig +short shop-web.service.consul); do curl -fsS http://$ip; echo; done | sort -u | wc -l'
    await untilEqual(() => inChild(each), '3')
    assert.match(
      await inChild('dig +short shop-web.service.consul SRV'),
      / 80 [0-9a-f]{8}\.addr\.dc1\.consul\./,
    )
    assert.match(
      await inChild('dig +short -p 8600 @127.0.0.1 h3.node.consul'),
      new RegExp(`^${h3.address}$`),
    )
    const inReplica = (name: string) =>
      h1.docker('exec', 'shop-prometheus-1', 'curl', '-fsS', `http://${name}.service.consul`)
    assert.match(await inReplica('shop-web'), /^# web /)
    assert.match(await inReplica('cache'), /^# cache /)
    await assert.rejects(inReplica('shop-vault'), /Could not resolve/)
    const bySrv = `dig +short _shop-web._tcp.service.dc1.consul SRV | while read -r _ _ port name; do curl -fsS $name:$port; echo; done | sort -u | wc -l`
    await untilEqual(() => h1.docker('exec', 'shop-prometheus-1', 'sh', '-ec', bySrv), '3')
  })

  test('all follow a scale, and the npm client a key too', async () => {
    await untilMatch(watched, /^web 3$.*^banner Sale$/ms)
    await run(h1, 'scale', 'shop/web=4')
    await untilEqual(
      async () => (await targets()).filter((line) => /^shop-web .* up$/.test(line)).length,
      4,
    )
    await untilEqual(routedReplicas, 4)
    await untilMatch(watched, /^web 4$/m)
    await run(h2, 'kv', 'put', 'shop/banner', 'Closed')
    await untilMatch(watched, /^banner Closed$/m)
  })

  test('all follow the death of a host', async () => {
    await lab.kill('h3')
    await eventually(async () => {
      const web = (await targets()).filter((line) => line.startsWith('shop-web'))
      assert.deepEqual(
        web.map((line) => /^shop-web h[12] up$/.test(line)),
        [true, true, true, true],
        `${web}`,
      )
    })
    await untilEqual(routedReplicas, 4)
    const changes = await untilMatch(watched, /^web 4$.*^web [23]$.*^web 4$/ms)
    assert.doesNotMatch(changes, /error/)
  })
})
