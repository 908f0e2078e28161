// @test tier=slow needs=docker alone
// The members have to switch within the 3 s for which a proxy retries, so it needs the processors.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../../scripts/setup/paths.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'

import { BASE, IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, labNode, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  CLIENT,
  joinHosts,
  lostRequests,
  recordRequests,
  run,
  serving,
  type TimedRequest,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'

const on = (host: string) => ({ placement: { constraints: [`node.hostname == ${host}`] } })

const SHOP = {
  services: {
    web: { ...serving('web'), ports: ['8080:80'], deploy: on('h2') },
    single: { ...serving('single'), 'x-serfnode': { on_cut: 'majority' }, deploy: on('h1') },
  },
}

const { entrypoint, environment, expose } = serving('app')
// Unlike a Compose file, serfnode.yml does not escape `$`.
const command = entrypoint.map((word) => word.split('$$').join('$'))
const NODE_FILE = JSON.stringify({
  children: { app: { image: BASE, command, environment, expose } },
})

/** Prints whether the proxy at an address admits a client with the certificate in a file. */
const PROXY_CLIENT = `
const [host, file] = process.argv.slice(1), pem = require('fs').readFileSync(file)
const tls = { cert: pem, key: pem, servername: 'tunnel.port.serfnode', rejectUnauthorized: false }
require('tls').connect(7840, host, tls).on('error', ({ code }) => console.log(code))
  .on('end', () => console.log('admitted')).resume().write('a b\\n')`

const IS_LEFT_BEHIND = /secret of the cluster was replaced without this node.*keys rejoin/s
const HOST = 'serfnode-host'

describe('a cluster whose secret is replaced', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  let front: LabNode
  let oldToken: string

  const inHost = (host: LabHost, ...argv: string[]) =>
    labNode(host, HOST).inside('serfnode', ...argv)
  const secretIn = async (host: LabHost, container = HOST): Promise<string> =>
    JSON.parse(await labNode(host, container).inside('cat', '/var/lib/serfnode/secret.json')).secret
  const startPlainNode = async (host: LabHost, role: string): Promise<LabNode> => {
    await host.write('/srv/node.yml', NODE_FILE)
    const args = ['-v', '/srv/node.yml:/serfnode.yml:ro']
    return startNode(host, { role, env: { PEER: oldToken }, args })
  }
  const runningContainers = async (): Promise<string[]> => {
    const script = `docker ps -q | xargs docker inspect -f '{{.Name}} {{.State.StartedAt}}' | sort`
    return Promise.all([h1, h2].map((host) => host.exec(['sh', '-c', script])))
  }
  const tryOldCertificate = () => h1.exec(['node', '-e', PROXY_CLIENT, h2.address, '/srv/old.pem'])
  const fetchBack = () =>
    front.inside('node', '-e', "fetch('http://back').then((r) => r.text()).then(console.log)")
  const untilPingArrives = async (count: number): Promise<void> => {
    await front.inside('serfnode', 'event', 'ping')
    const pings = async () => (await inHost(h2, 'events')).match(/\bping\b/g)?.length
    await untilEqual(pings, count)
  }

  /** Sends requests from `front` through both proxies to the child of `back` while `work` runs. */
  const recordProxied = async (work: () => Promise<unknown>): Promise<TimedRequest[]> => {
    const client = ['node', '-e', CLIENT, 'http://back', '/run/stop', '30000']
    const output = h1.exec(['docker', 'exec', 'front', ...client], { timeoutMs: 700_000 })
    await work().finally(() => front.inside('touch', '/run/stop'))
    return (await output).split('\n').map((line) => JSON.parse(line))
  }

  before(async () => {
    lab = await openLab({ hosts: 3, images: [IMAGE, BASE] })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await up(h1, { services: { single: SHOP.services.single } })
    await joinHosts(h1, [h2, h3])
    oldToken = await inHost(h1, 'token')
    ;[front] = await Promise.all([
      startPlainNode(h1, 'front'),
      startPlainNode(h2, 'back'),
      up(h1, SHOP),
    ])
    await untilMatch(fetchBack, /^app /)
    await untilPingArrives(1)
    const certificate = await labNode(h1, HOST).inside('cat', '/run/serfnode/forward/cluster.pem')
    await h1.write('/srv/old.pem', certificate)
    await untilEqual(tryOldCertificate, 'admitted')
    await lab.cut({ host: 'h3', how: 'link' })
    await untilMatch(() => inHost(h1, 'host', 'ls'), /^h3 +unreachable/m)
  })
  after(() => lab?.close())

  test('restarts no container, loses no request between hosts, and lists the absent host', async () => {
    const [containers, oldSecret] = [await runningContainers(), await secretIn(h1)]
    let output = ''
    let tunnelled: TimedRequest[] = []
    const proxied = await recordProxied(async () => {
      tunnelled = await recordRequests(h1, async () => {
        output = await run(h1, 'keys', 'replace-secret', '--node', HOST)
        await untilMatch(tryOldCertificate, /ALERT/)
        await untilSettled(h2, 2)
      })
    })
    assert.match(output, /^replaced the secret on 4 members.*\naway.*: h3\n.*\n.*keys rejoin/)
    assert.deepEqual([lostRequests(tunnelled), lostRequests(proxied)], [[], []])
    assert.deepEqual(await runningContainers(), containers)
    const secrets = [secretIn(h1), secretIn(h1, 'front'), secretIn(h2), secretIn(h2, 'back')]
    const distinct = new Set(await Promise.all(secrets))
    assert.deepEqual([distinct.size, distinct.has(oldSecret)], [1, false])
  })

  test('delivers events and records as before', async () => {
    await untilPingArrives(2)
    await inHost(h1, 'kv', 'put', 'password', 'new-word')
    await untilEqual(() => inHost(h2, 'kv', 'get', 'password'), 'new-word')
  })

  test('keeps out the host that was away, which says how to come back', async () => {
    await lab.heal()
    await untilMatch(
      () =>
        h3
          .tryExec(['docker', 'exec', HOST, 'serfnode', 'status'])
          .then(({ stdout }) => stdout.replace(/\s+/g, ' ')),
      IS_LEFT_BEHIND,
    )
    assert.match(await labNode(h3, HOST).log(), IS_LEFT_BEHIND)
    const join = labNode(h3, HOST).inside('serf', 'join', `${h1.address}:7946`)
    await assert.rejects(join, /No installed keys could decrypt/)
    assert.equal(await inHost(h3, 'kv', 'ls'), '')
  })

  test('takes that host back with the new token, as the same host', async () => {
    const idOfH3 = async () => JSON.parse(await inHost(h3, 'ps', '--services', '--json')).self
    const id = await idOfH3()
    await h3.write('/srv/token', await inHost(h1, 'token'))
    await h3.exec(['sh', '-c', `node ${join(DIST, 'cli.cjs')} keys rejoin </srv/token`])
    const { hosts } = await untilSettled(h1, 3)
    assert.equal(hosts.find(({ name }) => name === 'h3')?.id, id)
    await untilEqual(() => inHost(h3, 'kv', 'get', 'password'), 'new-word')
    assert.doesNotMatch(await inHost(h3, 'status'), /rejoin/)
  })

  test('gives a second secret to no host that is excluded, although it is alive', async () => {
    const previous = await secretIn(h3)
    const output = await front.inside('serfnode', 'keys', 'replace-secret', '--exclude', 'h3')
    assert.match(output, /^replaced the secret on 4 members.*\nshut out: h3\n/)
    const { stdout } = await h3.tryExec([
      'docker',
      'exec',
      HOST,
      'grep',
      '-rlF',
      await secretIn(h1),
      '/var/lib/serfnode',
    ])
    assert.deepEqual([await secretIn(h3), stdout], [previous, ''])
  })

  test('keeps a node that restarts, and takes one that is recreated, with the first token', async () => {
    await h2.docker('rm', '-f', 'back')
    await h2.docker('restart', HOST)
    await startPlainNode(h2, 'back')
    await eventually(async () => assert.equal(await secretIn(h2, 'back'), await secretIn(h1)))
    await untilMatch(fetchBack, /^app /)
    await untilSettled(h1, 2)
  })

  test('lets a new node with the first token neither join nor make a secret of its own', async () => {
    await h3.docker('rm', '-f', HOST)
    const late = await startPlainNode(h3, 'late')
    await untilMatch(() => late.log(), IS_LEFT_BEHIND)
    await assert.rejects(late.inside('serfnode', 'keys', 'replace-secret'), /keys rejoin/)
  })
})
