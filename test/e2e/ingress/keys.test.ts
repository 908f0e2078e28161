// @test tier=proof needs=docker,pebble
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { after, before, describe, test } from 'node:test'
import { CLUSTER_STATE_FILE, CONTROL_SOCKET } from '../../../src/agent/node/paths.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import {
  deployOnAll,
  echoing,
  fetchEcho,
  ROOT_FILE,
  trustLocalRoot,
  untilServed,
} from '../../support/ingress.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { labNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, up } from '../../support/lab/shop.ts'
import { buildLego, DNS_TOKEN, LEGO_STAND_IN, pebbleDns } from '../../support/lego.ts'
import { type Pebble, startPebble } from '../../support/pebble.ts'

const NAMES = ['any.shop.test', 'blog.test']
const BLOG_FILE = '/srv/blog/compose.yaml'

const WEB = {
  ...echoing('v1'),
  deploy: { placement: { constraints: ['node.hostname == h1'] } },
  'x-serfnode': {
    ingress: '*.shop.test',
    api: true,
    templates: [
      { content: '{{ services | json }} {{ kv | json }} {{ self | json }}', target: '/all' },
    ],
  },
}

const HANDLER = `#!/bin/sh
env; cat - ${CLUSTER_STATE_FILE}; [ -w ${CONTROL_SOCKET} ] || echo 'no control socket'`

/** Prints each GET route of a replica's API, of its own node and forwarded to each member. */
const READ_API = `
const { SERFNODE_API_URL: url, SERFNODE_API_TOKEN: token } = process.env
const get = (path) => fetch(url + path, { headers: { authorization: 'Bearer ' + token } })
const { paths } = await (await get('/v1/openapi.json')).json()
const { members } = await (await get('/v1/members')).json()
for (const prefix of ['/v1', ...members.map(({ id }) => '/v1/nodes/' + id)])
  for (const route of Object.keys(paths).filter((path) => paths[path].get && path !== '/v1/stream')) {
    const path = route.replace('/v1', prefix).replace('{table}', 'work')
    const response = await get(path)
    console.log(path, response.status, await response.text())
  }`

/** Prints what the dashboard sends to a browser, until that includes a certificate. */
const READ_DASHBOARD = `
const [url, code] = process.argv[1].split('/#code=')
const post = (path, body, headers) =>
  fetch(url + path, { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json', ...headers } })
const { session } = await (await post('/session', { code })).json()
let text = ''
for await (const part of (await post('/news', {}, { authorization: 'Bearer ' + session })).body)
  if ((text += Buffer.from(part)).includes('blog.test') && text.endsWith('\\n')) break
console.log(text)`

const READ_CERTIFICATE = `
const [host, servername] = process.argv.slice(1), ca = fs.readFileSync('${ROOT_FILE}')
const socket = tls.connect(443, host, { servername, ca }, () => {
  console.log(String(socket.getPeerX509Certificate()))
  socket.destroy()
})`

const asModule = (script: string): string[] => ['node', '--input-type=module', '-e', script]

describe('the keys of ingress on two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let pebble: Pebble
  let h1: LabHost
  let h2: LabHost

  const forEachSite = <T>(visit: (name: string, at: string) => Promise<T>): Promise<T[]> =>
    Promise.all(NAMES.flatMap((name) => lab.hosts.map(({ address }) => visit(name, address))))
  const readServed = () =>
    forEachSite((name, at) => h1.exec(['node', '-e', READ_CERTIFICATE, at, name]))
  /** Of each private key that a host has saved, the line of PEM with most of its secret. */
  const readKeys = async (host: LabHost): Promise<string[]> => {
    const file = await labNode(host, 'serfnode-host').inside('cat', CLUSTER_STATE_FILE)
    const records: { value?: { key?: string } }[] = JSON.parse(file).records
    return records.flatMap(({ value }) => value?.key?.split('\n')[2] ?? [])
  }

  before(async () => {
    await buildLego()
    lab = await openLab({ hosts: 2, images: [IMAGE, LEGO_STAND_IN] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    pebble = await startPebble({ host: h1 })
    await deployOnAll(lab, { services: { web: WEB } })
  })
  after(async () => {
    await pebble?.close()
    await lab?.close()
  })

  test('replace-secret returns once both hosts serve from a new local root', async () => {
    const oldRoot = await trustLocalRoot(h1, [h1])
    assert.match(await run(h2, 'keys', 'replace-secret'), /HTTPS: all keys.*old local root/s)
    assert.notEqual(await trustLocalRoot(h2, [h1]), oldRoot)
    for (const { address: at } of lab.hosts)
      await fetchEcho('https://a.shop.test', { from: h1, at })
  })

  test('a wildcard by DNS-01 is served beside a name by HTTP-01', async () => {
    await h1.write('/srv/shop/look.sh', HANDLER)
    await h1.write('/srv/ca.pem', pebble.ca)
    await h1.write(ROOT_FILE, pebble.root)
    await h1.write(BLOG_FILE, JSON.stringify({ services: { web: echoing('v1', 'blog.test') } }))
    await pebble.point('blog.test', h2.address)
    const acme_dns = pebbleDns(pebble, { TEST_TOKEN: DNS_TOKEN.split('$').join('$$') })
    await up(h1, {
      services: { web: WEB },
      'x-serfnode': { acme_dns, handlers: { 'user:look': { file: './look.sh' } } },
    })
    await run(h1, 'host', 'set', `acme_directory=${pebble.directory}`, 'acme_ca=/srv/ca.pem')
    await run(h1, 'up', '-f', BLOG_FILE)
    await forEachSite((name, at) => untilServed(`https://${name}`, { from: h1, at }))
  })

  test('replace-secret gives new keys to the same account, and revokes the old certificates', async () => {
    const [old, oldKeys] = [await readServed(), await readKeys(h1)]
    assert.match(await run(h1, 'keys', 'replace-secret'), /HTTPS: all keys.*acme_dns in: shop/s)
    for (const [index, pem] of (await readServed()).entries()) {
      const pair = [old[index]!, pem]
      assert.deepEqual(await Promise.all(pair.map(pebble.isRevoked)), [true, false])
      const [was, is] = pair.map((each) => new X509Certificate(each).publicKey)
      assert.equal(was?.equals(is!), false)
    }
    await untilEqual(async () => (await readKeys(h1)).filter((key) => oldKeys.includes(key)), [])
    assert.deepEqual(pebble.log().match(/now \d+ accounts/g), ['now 1 accounts'])
  })

  test('no replica, template, handler, API client, dashboard or log gets a key', async (t) => {
    const dashboard = await spawnCommand(h1, ['open', '--no-browser'], {})
    t.after(() => signalCommand(dashboard, 'SIGINT'))
    let url = ''
    dashboard.stdout.on('data', (text) => {
      url += text
    })
    await untilMatch(() => url, /code=\S+\n/)
    const page = await h1.exec([...asModule(READ_DASHBOARD), url.trim()])
    assert.match(page, /blog\.test/)
    await run(h1, 'event', 'look')
    await untilMatch(
      () => h1.exec(['sh', '-c', 'docker logs serfnode-host 2>&1']),
      /no control socket/,
    )
    const api = await h1.docker('exec', 'shop-web-1', ...asModule(READ_API))
    assert.match(api, /^\/v1\/records\/work 403.*^\/v1\/nodes\/\S+\/projects 200/ms)
    const template = await h1.docker('exec', 'shop-web-1', 'cat', '/all')
    const script =
      'for id in $(docker ps -aq); do docker inspect $id; docker logs $id; done 2>&1; true'
    const engines = (
      await Promise.all(lab.hosts.map((host) => host.exec(['sh', '-c', script])))
    ).join()
    const keys = await readKeys(h1)
    assert.equal(keys.length >= 4, true)
    for (const [source, text] of Object.entries({ page, api, template, engines }))
      for (const secret of [...keys, 'PRIVATE KEY', DNS_TOKEN])
        assert.equal(text.includes(secret), false, `${source} has ${secret}`)
  })

  test('without the authority replace-secret fails, and the excluded host gets no new key', async () => {
    const oldKeys = await readKeys(h1)
    await pebble.close()
    const { code, stdout, stderr } = await commandOn(h1, [
      'keys',
      'replace-secret',
      '--exclude',
      'h2',
    ])
    assert.equal(code, 1, stdout)
    assert.match(stderr, /old keys of HTTPS may still work/)
    for (const text of [stdout, await run(h1, 'keys')])
      assert.match(text, /change the key of the account at \S+; failed: could not reach/)
    const countNew = async (host: LabHost) =>
      (await readKeys(host)).filter((key) => !oldKeys.includes(key)).length
    assert.deepEqual([await countNew(h1), await countNew(h2)], [2, 0])
    await fetchEcho('https://a.shop.test', { from: h1, at: h1.address })
  })
})
