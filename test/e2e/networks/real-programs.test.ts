// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { snippet } from '../../support/docs.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, run, untilSettled, up } from '../../support/lab/shop.ts'
import { buildNetworkPrograms, NETWORK_PROGRAMS } from '../../support/network-programs.ts'
import { GUIDE_IMAGES, PROGRAMS_PROJECT, ZONES } from './real-programs-project.ts'

const GUIDE = 'deploy/own-proxy.md'
const APPS = ['blog', 'wiki']
const NEXT_IMAGE = 'sntest-next-version'

describe('real programs on the networks of a Compose file', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  /** It is never a host of the cluster. */
  let visitor: LabHost

  const build = (host: LabHost, image: string, dockerfile: string) =>
    host.exec(['sh', '-c', 'printf %s "$1" | docker build -q -t "$0" -', image, dockerfile])
  const upFile = async (project: string, text: string): Promise<void> => {
    await h1.write(`/srv/${project}/compose.yaml`, text)
    await run(h1, 'up', '-f', `/srv/${project}/compose.yaml`)
  }
  /** Starts or upgrades the host's node, with a project that keeps it after the others are down. */
  const ensureNode = async (host: LabHost, env: Record<string, string> = {}): Promise<void> => {
    const file = `/srv/idle-${host.name}/compose.yaml`
    await host.write(file, JSON.stringify({ services: { none: { image: IMAGE, scale: 0 } } }))
    const { code, stderr } = await commandOn(host, ['up', '-f', file], env)
    assert.equal(code, 0, stderr)
  }

  before(async () => {
    await buildNetworkPrograms()
    lab = await openLab({ hosts: 4, images: [IMAGE, NETWORK_PROGRAMS] })
    ;[h1, visitor] = [lab.host('h1'), lab.host('h4')]
    for (const [image, dockerfile] of Object.entries(GUIDE_IMAGES))
      await build(h1, image, dockerfile)
    await ensureNode(h1)
  })
  after(() => lab?.close())

  for (const count of [1, 3]) {
    describe(count === 1 ? 'on one host' : 'on three hosts', () => {
      let hosts: LabHost[]
      const zoneHost = (zone: string) => hosts[ZONES.indexOf(zone) % count]!
      const inClient = (...command: string[]) =>
        zoneHost('a').docker('exec', 'shop-client-1', ...command)
      const addressOf = (zone: string, service: string) =>
        zoneHost(zone).docker(
          ...['inspect', '-f', '{{.NetworkSettings.Networks.shop_default.IPAddress}}'],
          `shop-${service}-1`,
        )

      before(async () => {
        hosts = lab.hosts.slice(0, count)
        if (count > 1) {
          const PEER = await run(h1, 'token')
          await Promise.all(hosts.slice(1).map((host) => ensureNode(host, { PEER })))
          await untilSettled(h1, count)
        }
        for (const host of hosts) {
          const labels = ZONES.map((zone) => `${zone}=${zoneHost(zone) === host ? 'yes' : 'no'}`)
          await run(h1, 'label', host.name, ...labels)
        }
        await up(h1, PROGRAMS_PROJECT)
      })
      after(async () => {
        if (count > 1) return
        for (const project of ['shop', ...APPS, 'edge']) await run(h1, 'down', '-v', '-p', project)
      })

      test('nginx resolves a service and its alias through 127.0.0.11', async () => {
        for (const host of hosts) {
          await untilEqual(() => fetchShop(host, '/api'), 'api')
          assert.equal(await fetchShop(host, '/api.example.test'), 'api')
        }
      })

      test('dnsmasq answers over UDP, by its name and at the published port of every host', async () => {
        const query = ['dig', '+short', '+notcp', 'printer.lan']
        await untilEqual(() => inClient(...query, '@resolver'), '192.0.2.7')
        for (const { address } of hosts) {
          const outside = ['run', '--rm', '--network', 'host', NETWORK_PROGRAMS]
          assert.equal(
            await visitor.docker(...outside, ...query, '-p', '5353', `@${address}`),
            '192.0.2.7',
          )
        }
      })

      test('Sentinel finds the replica at its own address, and promotes it', async () => {
        const redis = (host: string, ...command: string[]) =>
          inClient('redis-cli', '-h', host, ...command)
        const sentinel = (...command: string[]) =>
          redis('sentinel', '-p', '26379', 'sentinel', ...command, 'main')
        const replica = await addressOf('b', 'replica')
        await redis('primary', 'set', 'basket', 'apples')
        await untilEqual(() => redis('replica', 'get', 'basket'), 'apples')
        await untilMatch(
          () => sentinel('replicas'),
          new RegExp(`^ip\n${replica}\n.*master-link-status\nok`, 'ms'),
        )
        await run(h1, 'stop', 'shop/primary')
        await untilEqual(() => sentinel('get-master-addr-by-name'), `${replica}\n6379`)
        await untilEqual(() => redis(replica, 'append', 'basket', '!'), '7')
        await run(h1, 'start', 'shop/primary')
      })

      test("Caddy serves two other projects over TLS, and their logs show the visitor's address", async () => {
        await upFile('edge', snippet(GUIDE, 'The proxy', 'yaml'))
        for (const app of APPS)
          await upFile(app, snippet(GUIDE, 'An app', 'yaml').replace('blog', app))
        const { replicas, hosts: views } = await untilSettled(h1, count)
        const hostId = replicas.find(({ service }) => service === 'caddy')?.host
        const caddy = lab.host(views.find(({ id }) => id === hostId)!.name)
        const rootFile = '/data/caddy/pki/authorities/local/root.crt'
        const root = await eventually(() => caddy.docker('exec', 'edge-caddy-1', 'cat', rootFile))
        await visitor.write('/srv/root.crt', root)
        for (const app of APPS) {
          const name = `${app}.example.com`
          const visit = ({ address }: LabHost) =>
            visitor.exec([
              ...['curl', '-sS', '--noproxy', '*', '-m', '30', '--cacert', '/srv/root.crt'],
              ...['--resolve', `${name}:443:${address}`, `https://${name}/?${address}`],
            ])
          for (const host of hosts) await untilMatch(() => visit(host), /Welcome to nginx/)
          await untilMatch(
            () => run(h1, 'logs', `${app}/${app}`),
            new RegExp(`${visitor.address} .*GET /\\?${caddy.address} `),
          )
        }
      })

      test('Caddy sticks to no replica, even for the requests of one connection', async () => {
        const urls = Array.from({ length: 6 }, () => 'https://blog.example.com/?again')
        await visitor.exec([
          ...['curl', '-fsS', '--noproxy', '*', '-m', '30', '--cacert', '/srv/root.crt'],
          ...['--resolve', `blog.example.com:443:${h1.address}`, ...urls],
        ])
        await eventually(async () => {
          for (const replica of ['blog-blog-1', 'blog-blog-2']) {
            const read = (host: LabHost) => host.tryExec(['docker', 'logs', replica])
            const logs = await Promise.all(hosts.map(read))
            assert.match(logs.map(({ stdout, stderr }) => stdout + stderr).join(), /GET \/\?again /)
          }
        })
      })

      test("a PostgreSQL session sees its client's address, and survives the replacement of the nodes", async () => {
        const session =
          'mkfifo /tmp/in; sleep 1d > /tmp/in & exec psql -At -h db -U postgres < /tmp/in > /tmp/out 2>&1'
        const ask = async (label: string): Promise<string> => {
          const query = `select '${label}', pg_backend_pid(), inet_client_addr();`
          await inClient('sh', '-c', 'echo "$0" > /tmp/in', query)
          const output = await untilMatch(() => inClient('cat', '/tmp/out'), new RegExp(label))
          return output.split(`${label}|`)[1]!
        }
        await untilMatch(() => inClient('pg_isready', '-h', 'db'), /accepting/)
        await zoneHost('a').docker('exec', '-d', 'shop-client-1', 'sh', '-c', session)
        await eventually(() => inClient('test', '-p', '/tmp/in'))
        const backend = await ask('before')
        assert.equal(backend.split('|')[1], await addressOf('a', 'client'))

        for (const host of new Set([zoneHost('a'), zoneHost('b')])) {
          const nodeId = () => host.docker('inspect', '-f', '{{.Id}}', 'serfnode-host')
          const oldNode = await nodeId()
          await build(host, NEXT_IMAGE, `FROM ${IMAGE}\nLABEL next=${count}`)
          await host.docker('tag', NEXT_IMAGE, IMAGE)
          await ensureNode(host)
          assert.notEqual(await nodeId(), oldNode)
        }
        await untilSettled(h1, count)
        assert.equal(await ask('after'), backend)
      })
    })
  }
})
