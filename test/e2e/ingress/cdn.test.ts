// @test tier=slow needs=docker,pebble
// The guide to Cloudflare, with nginx as the edge and as the tunnel. h4 is the outside, and h3 the visitor.
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { parse } from 'yaml'
import { issue, ROOT } from '../../network/ingress/inputs.ts'
import { snippet } from '../../support/docs.ts'
import { untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { echoing, fetchEcho, ROOT_FILE, visit } from '../../support/ingress.ts'
import { formAcmeCluster, untilCertificate } from '../../support/lab/acme-lab.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, runForMessages, SHOP_FILE, untilSettled, up } from '../../support/lab/shop.ts'
import { buildNginx, NGINX } from '../../support/lab/static-site.ts'
import { type Pebble, startPebble } from '../../support/pebble.ts'

const PAGE = 'deploy/cloudflare.md'
const [PROXIED, TUNNELED] = ['proxied.example.test', 'tunneled.example.test']
const CLAIM = ['-H', 'X-Forwarded-For: 192.0.2.66', '-H', 'X-Forwarded-Proto: https']

/** As in the mode Full (strict), it keeps the visitor's scheme and verifies the host. The tunnel's end is a published port. */
const edgeConfig = (origin: string) => `events {} http {
  ssl_certificate /edge/edge.pem; ssl_certificate_key /edge/edge.pem;
  proxy_set_header Host $host; proxy_set_header X-Forwarded-Proto $scheme;
  proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
  proxy_ssl_server_name on; proxy_ssl_name $host; proxy_ssl_verify on; proxy_ssl_trusted_certificate /edge/origin.pem;
  server { listen 80; listen 443 ssl; server_name ${PROXIED}; location / { proxy_pass $scheme://${origin}; } }
  server { listen 80; listen 443 ssl; server_name ${TUNNELED}; location / { proxy_pass http://${origin}:8099; } }
}`

const TUNNEL = `echo 'events {} http { server { listen 80; location / { proxy_pass http://host.docker.internal:80;
  proxy_set_header Host ${TUNNELED}; } } }' >/n.conf; exec nginx -c /n.conf -g 'daemon off;'`

describe('a site behind a CDN', { skip: noLab() }, () => {
  let lab: Lab
  let pebble: Pebble
  let [h1, h2, h3, outside] = [] as unknown as [LabHost, LabHost, LabHost, LabHost]

  const shop = (...routes: unknown[]) => {
    const { services, ...rest } = parse(snippet(PAGE, 'The tunnel', 'yaml'))
    const { environment: _, ...tunnel } = services.tunnel
    return {
      ...rest,
      services: {
        web: echoing('v1', routes),
        tunnel: { ...tunnel, image: NGINX, command: ['sh', '-c', TUNNEL], ports: ['8099:80'] },
        caller: {
          image: NGINX,
          command: 'sleep infinity',
          init: true,
          extra_hosts: tunnel.extra_hosts,
          deploy: { mode: 'global' },
        },
      },
    }
  }
  const throughEdge = () => ({ from: h3, at: outside.address, flags: CLAIM })
  const seenByApp = async (name: string) => {
    const { headers } = await fetchEcho(`https://${name}/`, throughEdge())
    return [headers['x-forwarded-for'], headers['x-forwarded-proto']]
  }
  /** The status, or the address that the app has seen. */
  const callFromContainer = async (host: LabHost, name: string, at: string, port = 80) => {
    const flags = [
      '-s',
      '-m',
      '5',
      '-w',
      '%{http_code}',
      '--noproxy',
      '*',
      '-H',
      `Host: ${name}`,
      ...CLAIM,
    ]
    const { stdout } = await host.tryExec([
      'docker',
      'exec',
      'shop-caller-1',
      'curl',
      ...flags,
      `http://${at}:${port}/`,
    ])
    return stdout.startsWith('{')
      ? JSON.parse(stdout.slice(0, -3)).headers['x-forwarded-for']
      : stdout.slice(-3)
  }

  before(async () => {
    await buildNginx()
    lab = await openLab({ hosts: 4, images: [IMAGE, NGINX] })
    ;[h1, h2, h3, outside] = [lab.host('h1'), lab.host('h2'), lab.host('h3'), lab.host('h4')]
    pebble = await startPebble({ host: outside })
    await formAcmeCluster(lab, pebble)
    for (const name of [PROXIED, TUNNELED]) await pebble.point(name, outside.address)
    const { chain, key } = issue('*.example.test')
    await h3.write(ROOT_FILE, ROOT)
    await outside.write('/srv/edge/edge.pem', chain + key)
    await outside.write('/srv/edge/origin.pem', pebble.root)
    await outside.write('/srv/edge/nginx.conf', edgeConfig(h1.address))
    const command = ['nginx', '-c', '/edge/nginx.conf', '-g', 'daemon off;']
    await outside.docker('run', '-d', '--network=host', '-v', '/srv/edge:/edge', NGINX, ...command)
  })
  after(async () => {
    await pebble?.close()
    await lab?.close()
  })

  test("gets its first certificate through the edge, and then the visitor's address", async () => {
    await up(h1, shop(PROXIED))
    await untilCertificate(lab, PROXIED, [h1, h2, h3])
    assert.deepEqual(await seenByApp(PROXIED), [outside.address, 'https'])
    const ranges = `curl() { printf '192.0.2.128/25\\n${outside.address}/32'; }`
    await followGuide(h1, `${ranges}\n${snippet(PAGE, 'The proxy', 'sh')}`, [])
    assert.deepEqual(await seenByApp(PROXIED), [h3.address, 'https'])
    assert.equal((await visit(`http://${PROXIED}/`, throughEdge())).status, 308)
  })

  test('loops behind a tunnel until that is trusted by its name', async () => {
    await up(h1, shop(PROXIED, TUNNELED))
    await untilCertificate(lab, TUNNELED, [h1, h2, h3])
    assert.equal((await visit(`https://${TUNNELED}/`, throughEdge())).status, 308)
    await followGuide(h1, snippet(PAGE, 'The tunnel', 'sh'), [])
    assert.deepEqual(await seenByApp(TUNNELED), [h3.address, 'https'])
    await run(h1, 'up', '-f', SHOP_FILE, '--force-recreate', 'tunnel')
    assert.deepEqual(await seenByApp(TUNNELED), [h3.address, 'https'])
  })

  test('trusts the tunnel throughout a restart of the node, and of its Serf', async () => {
    const seen = new Set<string>()
    let isRestarting = true
    const restart = async () => {
      await h1.docker('restart', 'serfnode-host')
      await untilSettled(h1, 3)
      await h1.docker('exec', 'serfnode-host', 's6-svc', '-k', '/run/service/serf')
      await untilSettled(h1, 3)
    }
    const watch = async () => {
      while (isRestarting) seen.add(await seenByApp(TUNNELED).then(String, String))
    }
    await Promise.all([
      watch(),
      restart().finally(() => {
        isRestarting = false
      }),
    ])
    assert.deepEqual([...seen], [`${h3.address},https`])
  })

  test("believes no other container, and lets nobody call the tunnel's way directly", async () => {
    assert.equal(await callFromContainer(h1, TUNNELED, 'host.docker.internal'), '308')
    const router = await h1.docker(
      'inspect',
      '-f',
      '{{.NetworkSettings.Networks.shop_default.IPAddress}}',
      'serfnode-router',
    )
    assert.equal(await callFromContainer(h1, TUNNELED, router, 8100), '000')
    const direct = await h1.tryExec([
      'curl',
      '-s',
      '-m',
      '3',
      '--noproxy',
      '*',
      `http://${router}:8100/`,
    ])
    assert.notEqual(direct.code, 0, direct.stdout)
  })

  test('admits a container by the address of its host, through that host as through another', async () => {
    await run(h1, 'host', 'set', 'trusted_proxies=')
    const second = '198.51.100.77'
    await h1.exec(['ip', 'address', 'add', `${second}/32`, 'dev', 'lo'])
    await run(h1, 'host', 'label', 'h1', `public_address=${second}`)
    await up(h1, shop(PROXIED, { url: 'http://inner.test', allow: [h1.address, second] }))
    const callBoth = (from: LabHost) =>
      Promise.all([h1, h2].map(({ address }) => callFromContainer(from, 'inner.test', address)))
    assert.deepEqual(
      [await callBoth(h1), await callBoth(h2)],
      [
        [h1.address, h1.address],
        ['403', '403'],
      ],
    )
    assert.equal(await callFromContainer(h1, 'inner.test', second), second)

    // Newer engines leave this off.
    await h1.exec(['sh', '-c', 'echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables'])
    assert.deepEqual(await callBoth(h1), [h1.address, h1.address])
    await h1.docker('stop', 'serfnode-host')
    assert.deepEqual(await callBoth(h1), [h1.address, h1.address])
    await h1.docker('start', 'serfnode-host')
  })

  test('is served to a load balancer without SNI once it has a default certificate', async () => {
    const flags = ['-k', '-H', `Host: ${PROXIED}`]
    const ask = () => visit(`https://${h2.address}/`, { from: outside, at: h2.address, flags })
    await assert.rejects(ask(), /unrecognized name/)
    assert.match(
      await runForMessages(h2, 'host', 'set', 'default_certificate=typo.example.test'),
      /no route with HTTPS has the name/,
    )
    await run(h2, 'host', 'set', `default_certificate=${PROXIED}`)
    await untilEqual(async () => (await ask()).status, 200)
  })
})
