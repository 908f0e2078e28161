// @test tier=slow needs=docker
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { after, before, describe, test } from 'node:test'
import { createAuthorityPem, createLeafPem } from '../../../src/lib/x509.ts'
import { INGRESS_PROJECT } from '../../../src/spec/ingress/system-project.ts'
import { untilEqual } from '../../support/eventually.ts'
import {
  APP_PORT,
  deployOnAll,
  echoing,
  fetchEcho,
  PROXY_CONTAINER,
  ROOT_FILE,
  trustLocalRoot,
  untilServed,
  visit,
} from '../../support/ingress.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, serving, untilSettled, up } from '../../support/lab/shop.ts'

const SITE = 'https://shop.test/'
const ON_H1 = { deploy: { placement: { constraints: ['node.hostname == h1'] } } }

/** Only h1 has the app's networks, and that of `web` is internal. */
const shop = (ingress: unknown) => ({
  services: {
    web: { ...echoing('v1', ingress), ...ON_H1, networks: ['back'] },
    db: { ...serving('db'), ...ON_H1, networks: ['default', 'back'] },
  },
  networks: { back: { internal: true } },
  secrets: { own: { file: '/srv/own.pem' } },
})

const createOwnCertificate = (name: string) => {
  const createKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
  const [authority, key] = [createKey(), createKey()]
  const validity = { notBeforeMs: Date.now() - 60_000, notAfterMs: Date.now() + 90 * 86_400_000 }
  return {
    root: createAuthorityPem(authority, [name], validity),
    chain: createLeafPem(key, name, authority, validity),
    key: String(key.export({ type: 'pkcs8', format: 'pem' })),
  }
}

const listSystemObjects = (host: LabHost): Promise<string> =>
  host.exec([
    'sh',
    '-ec',
    `docker ps -aq -f name=${INGRESS_PROJECT} -f name=serfnode-port-; docker network ls -q -f name=${INGRESS_PROJECT}`,
  ])

describe('a route', { skip: noLab() }, () => {
  const own = createOwnCertificate('own.test')
  const routes = ['shop.test', { url: 'own.test', certificate: 'own' }]
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const atH1 = () => ({ from: h2, at: h1.address })
  const atH2 = () => ({ from: h1, at: h2.address })
  const proxyStart = (host: LabHost) =>
    host.docker('inspect', '-f', '{{.State.StartedAt}}', PROXY_CONTAINER)
  /** Only the host's own proxy knows the visitor's address. */
  const visitorAtH2 = async (url = SITE) =>
    (await fetchEcho(url, atH2())).headers['x-forwarded-for']

  before(async () => {
    lab = await openLab({ hosts: 2 })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    await h1.write('/srv/own.pem', own.chain + own.key)
    await deployOnAll(lab, shop('shop.test'))
    const root = await trustLocalRoot(h1, [])
    for (const host of lab.hosts) await host.write(ROOT_FILE, root + own.root)
  })
  after(() => lab?.close())

  test("is served on every host, with a verified chain and the visitor's address", async () => {
    assert.equal((await fetchEcho(SITE, atH1())).headers['x-forwarded-for'], h2.address)
    await untilEqual(visitorAtH2, h1.address)
    assert.equal((await visit('http://shop.test/', atH2())).status, 308)
  })

  test('lets the proxy reach no database, and no app by its own address', async () => {
    const connect = (container: string, target: string) =>
      h1.docker(
        'exec',
        container,
        'perl',
        '-MIO::Socket',
        '-e',
        'print IO::Socket::INET->new(PeerAddr => shift, Timeout => 3) ? "open" : "closed"',
        target,
      )
    const addressOf = (name: string) =>
      h1.docker('inspect', '-f', '{{.NetworkSettings.Networks.shop_back.IPAddress}}', name)
    const targets = [
      'db.shop.serf:80',
      `${await addressOf('shop-db-1')}:80`,
      `${await addressOf('shop-web-1')}:${APP_PORT}`,
    ]
    const probeFrom = (container: string) =>
      Promise.all(targets.map((target) => connect(container, target)))
    assert.deepEqual(await probeFrom('shop-db-1'), ['open', 'open', 'open'])
    assert.deepEqual(await probeFrom(PROXY_CONTAINER), ['closed', 'closed', 'closed'])
  })

  test("has the user's certificate when up returns, and its key is in no container's settings or log", async () => {
    await up(h1, shop(routes))
    await h1.write('/srv/own-root.pem', own.root)
    await fetchEcho('https://own.test/', { ...atH2(), flags: ['--cacert', '/srv/own-root.pem'] })
    const script =
      'for id in $(docker ps -q); do docker inspect $id; docker logs $id 2>&1; done; true'
    const visible = await h1.exec(['sh', '-c', script])
    assert.ok(visible.includes(PROXY_CONTAINER) && !visible.includes(own.key.split('\n')[2] ?? ''))
  })

  test('is not harmed by another project that asks for its URL', async () => {
    await h2.write(
      '/srv/blog/compose.yaml',
      JSON.stringify({ services: { web: echoing('blog', 'shop.test') } }),
    )
    await assert.rejects(
      run(h2, 'up', '-f', '/srv/blog/compose.yaml'),
      /compose\.yaml:1.*shop\/web/s,
    )
    assert.equal((await fetchEcho(SITE, atH2())).version, 'v1')
  })

  test('answers 503 at once while its service is stopped', async () => {
    await run(h1, 'stop', '-f', SHOP_FILE, 'web')
    await untilEqual(async () => (await visit(SITE, { ...atH2(), flags: ['-m', '2'] })).status, 503)
    await run(h1, 'start', '-f', SHOP_FILE, 'web')
    await untilServed(SITE, atH2())
  })

  test('is served by a drained host, also while its node is stopped', async () => {
    const started = await proxyStart(h2)
    await run(h1, 'host', 'drain', 'h2')
    await h2.docker('stop', 'serfnode-host')
    assert.equal(await visitorAtH2(), h1.address)
    assert.equal(await proxyStart(h2), started)
    await h2.docker('start', 'serfnode-host')
  })

  test('that was added during a power cut is served after it', async () => {
    await lab.kill('h2')
    await up(h1, shop([...routes, 'new.test']))
    await lab.boot('h2')
    await untilEqual(() => visitorAtH2('https://new.test/'), h1.address)
    await run(h1, 'host', 'undrain', 'h2')
    await untilSettled(h1, 2)
  })

  test('leaves no container, port or network when it was the last', async () => {
    assert.notEqual(await listSystemObjects(h2), '')
    await up(h1, shop(undefined))
    for (const host of lab.hosts) await untilEqual(() => listSystemObjects(host), '')
  })
})
