// @test tier=slow needs=docker
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { build } from 'esbuild'
import { DIST } from '../../../scripts/setup/paths.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { deployOnAll, echoing, PROXY_CONTAINER, visit } from '../../support/ingress.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { replicasOn, run, SHOP_FILE, untilSettled, up } from '../../support/lab/shop.ts'

const SITE = 'http://chat.test/'
const APP = '/srv/shop/app.cjs'
const CLIENTS = 12
const PAGE = '<h1>Back soon</h1>\n'

const shop = (version: string, sticky = true) => ({
  services: {
    web: {
      ...echoing(version, { url: SITE, sticky, access_log: true }),
      entrypoint: ['node', '/app.cjs'],
      configs: [{ source: 'app', target: '/app.cjs' }],
      scale: 3,
    },
    single: {
      ...echoing('1', { url: 'http://single.test', outage_page: 'down.html', access_log: true }),
      deploy: { placement: { constraints: ['node.hostname == h3'] } },
    },
  },
  configs: { app: { file: APP } },
})

type ClientEvent = { client: number; event: string; text: string }

describe('socket.io with three replicas on three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let [h1, h2, h3] = [] as unknown as [LabHost, LabHost, LabHost]

  const startClients = async (name: string) => {
    const host = `--add-host=chat.test:${h2.address}`
    const urls = Array.from({ length: CLIENTS }, () => SITE)
    await h1.docker(
      'run',
      '-d',
      `--name=${name}`,
      host,
      `-v=${APP}:/app.cjs`,
      '--entrypoint=node',
      IMAGE,
      '/app.cjs',
      ...urls,
    )
    return async (kind: string): Promise<ClientEvent[]> =>
      (await h1.docker('logs', name))
        .split('\n')
        .flatMap((line): ClientEvent[] => (line ? [JSON.parse(line)] : []))
        .filter(({ event }) => event === kind)
  }
  const countClients = (events: ClientEvent[]) => new Set(events.map(({ client }) => client)).size

  /** The answer of a browser with this jar of cookies. */
  const browse = async (jar: number, { address }: LabHost) => {
    const flags = [
      '-b',
      `/srv/jar${jar}`,
      '-c',
      `/srv/jar${jar}`,
      '-H',
      'Sec-Fetch-Mode: navigate',
      '--fail',
    ]
    return (await visit(SITE, { from: h1, at: address, flags })).body
  }
  const readFollowed = () => h2.exec(['cat', '/srv/followed'])
  const readLog = async (...flags: string[]) =>
    (await run(h2, 'logs', '--access', '--json', ...flags))
      .split('\n')
      .map((line) => JSON.parse(line))

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    const entryPoints = [join(import.meta.dirname, 'socket-app.mjs')]
    const { outputFiles } = await build({
      entryPoints,
      bundle: true,
      platform: 'node',
      minify: true,
      write: false,
    })
    await h1.write(APP, outputFiles[0]?.text ?? '')
    await h1.write('/srv/shop/down.html', PAGE)
    await deployOnAll(lab, { services: { web: { ...echoing('a'), scale: 0 } } })
    await up(h1, shop('a', false))
  })
  after(() => lab?.close())

  test('fails without sticky', async () => {
    const read = await startClients('without')
    await eventually(async () => assert.notDeepEqual(await read('error'), []))
    await h1.docker('rm', '-fv', 'without')
  })

  test('works with sticky, and through an update that reloads no proxy', async () => {
    await up(h1, shop('a'))
    const read = await startClients('with')
    await untilEqual(async () => countClients(await read('upgrade')), CLIENTS)
    await untilEqual(async () => countClients(await read('answer')), CLIENTS)
    assert.deepEqual(await read('error'), [])

    const readConfig = () =>
      h2.docker('exec', PROXY_CONTAINER, 'cat', '/tmp/ingress/files/haproxy.cfg')
    const config = await readConfig()
    await up(h1, shop('b'))
    const isNew = ({ text }: ClientEvent) => text.startsWith('b ')
    await untilEqual(async () => countClients((await read('answer')).filter(isNew)), CLIENTS)
    assert.equal(await readConfig(), config)
    await h1.docker('rm', '-fv', 'with')
  })

  test('keeps a visitor on one replica at every host, with or without cookies', async () => {
    await untilSettled(h1, 3)
    const ask = async ({ address }: LabHost) => (await visit(SITE, { from: h1, at: address })).body
    const answers = await Promise.all([h1, h2, h3, h1, h2, h3].map(ask))
    assert.equal(new Set(answers).size, 1, `${answers}`)
    const first = await browse(0, h1)
    for (const host of [h2, h3, h1, h2, h3]) assert.equal(await browse(0, host), first)
  })

  test('has one access log of all hosts, also for one name and while it is followed', async () => {
    for (const [index, { address }] of [h3, h1, h2].entries())
      await visit(`http://single.test/page${index}?token=secret`, { from: h1, at: address })
    const summarize = async () =>
      (await readLog('single.test', '--tail', '3')).map(
        ({ host, address, status, name, path, service }) =>
          [host, address, status, name + path, service].join(' '),
      )
    const expected = ['h3', 'h1', 'h2'].map(
      (host, n) => `${host} ${h1.address} 200 single.test/page${n} shop/single`,
    )
    await untilEqual(summarize, expected)
    assert.deepEqual(
      new Set((await readLog()).map(({ name }) => name)),
      new Set(['chat.test', 'single.test']),
    )

    const follow = `HOME=/srv/home/root node ${DIST}/cli.cjs logs --access single.test -n 1 -f >/srv/followed 2>&1 &`
    await h2.exec(['env', '-u', 'DOCKER_HOST', 'sh', '-c', follow])
    await untilMatch(readFollowed, /page2/)
    await visit('http://single.test/later', { from: h1, at: h3.address })
    await untilMatch(
      readFollowed,
      /^\S+Z h2 .*page2 .*\n\S+Z h3 \S+ 200 GET single\.test\/later \d+ms \d+B shop\/single$/,
    )
    assert.match(
      await h2.docker('inspect', '-f', '{{.HostConfig.LogConfig}}', PROXY_CONTAINER),
      /max-file:3 max-size:10m/,
    )
  })

  test('shows the outage page during maintenance, and passes the health check', async () => {
    const at = { from: h1, at: h2.address }
    await run(h1, 'stop', '-f', SHOP_FILE, 'single')
    await untilEqual(() => visit('http://single.test/', at), { status: 503, body: PAGE })
    assert.equal((await visit('http://single.test/.well-known/serfnode/health', at)).status, 200)
    await run(h1, 'start', '-f', SHOP_FILE, 'single')
    await untilEqual(async () => (await visit('http://single.test/', at)).status, 200)
  })

  test('moves only the visitors of a dead host, and shows the outage page for its single replica', async (t) => {
    const lost = await h3.exec(['sh', '-c', 'docker ps -q --filter name=shop-web'])
    const replicas: string[] = []
    while (new Set(replicas).size < 3) replicas.push(await browse(replicas.length + 1, h1))
    await lab.kill('h3')
    const flags = ['-w', '%{time_total} %{http_code}']
    const { status, body } = await visit('http://single.test/', { from: h1, at: h2.address, flags })
    assert.deepEqual([status, body.slice(0, PAGE.length)], [503, PAGE])
    t.diagnostic(`the outage page came after ${body.slice(PAGE.length)}s`)

    const now = await Promise.all(replicas.map((_, n) => browse(n + 1, h2)))
    assert.deepEqual(
      now.map((replica, n) => replica === replicas[n]),
      replicas.map((replica) => !lost.includes(replica)),
    )
    const countReplicas = async () => (await replicasOn([h1, h2])).length
    await untilEqual(countReplicas, 3)
    await untilSettled(h1, 2, 'web')
    assert.deepEqual(await Promise.all(replicas.map((_, n) => browse(n + 1, h1))), now)
  })

  test('goes on following the access log of the other hosts', async () => {
    await untilMatch(readFollowed, /warning: h3 is left out/)
    await visit('http://single.test/last', { from: h1, at: h1.address })
    await untilMatch(readFollowed, / h1 \S+ 503 GET single\.test\/last /)
  })
})
