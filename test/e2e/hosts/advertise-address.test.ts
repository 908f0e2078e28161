// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, afterEach, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, type LabNodeOptions, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const HOSTS = { SERFNODE_REACH: 'hosts' }
/** The node restarts with its host. */
const RESTART_POLICY = ['--restart', 'unless-stopped']

const untilReach = (node: LabNode, reach: 'engine' | 'hosts') =>
  untilMatch(() => node.inside('serfnode', 'status'), new RegExp(`^reach +${reach} `, 'm'))

/** Waits until `from` reaches the peer channel of the member with this role at its advertised address. */
const untilChannelOk = (from: LabNode, role: string) =>
  untilMatch(
    () => from.inside('serfnode', 'members'),
    new RegExp(`^${role}-\\S+ .* up .* ok `, 'm'),
  )

const addressOn = (host: LabHost, container: string, network = 'bridge') => {
  const format = `{{(index .NetworkSettings.Networks "${network}").IPAddress}}`
  return host.docker('inspect', '-f', format, container)
}

/** The log of a node since its container was last started. */
const logSinceStart = async ({ host, container }: LabNode) => {
  const started = await host.docker('inspect', '-f', '{{.State.StartedAt}}', container)
  return host.docker('logs', '--since', started, container)
}

describe('the advertised address of a node is reachable', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const start = (role: string, options: Omit<LabNodeOptions, 'role'> = {}) =>
    startNode(host, { role, ...options })

  before(async () => {
    lab = await openLab({ hosts: 2 })
    host = lab.host('h1')
  })
  afterEach(async () => {
    for (const labHost of lab.hosts) {
      // A node may be creating or removing a container at this moment.
      await untilEqual(async () => {
        const ids = (await labHost.docker('ps', '-aq')).split('\n').filter(Boolean)
        if (ids.length > 0) await labHost.tryExec(['docker', 'rm', '-fv', ...ids])
        return ids
      }, [])
    }
  })
  after(() => lab?.close())

  test('when a neighbour becomes reachable from other hosts, and after a power loss', async () => {
    const shop = await start('shop', { args: RESTART_POLICY })
    await untilReach(shop, 'engine')
    const db = await start('db', { args: RESTART_POLICY, env: HOSTS })
    await untilReach(shop, 'hosts')
    const env = { PEER: await db.inside('serfnode', 'token') }
    const web = await startNode(lab.host('h2'), { role: 'web', env })
    await untilEqual(() => web.resolved('shop'), host.address)

    await lab.kill('h1')
    await lab.boot('h1')
    await untilReach(shop, 'hosts')
    // From the start: an engine-local address would lead web to a container on its own host.
    assert.doesNotMatch(await logSinceStart(shop), /reach: engine/)
    await untilEqual(() => web.resolved('shop'), host.address)
  })

  test('although the previous agent has brought back the old Serf before it exited', async () => {
    const shop = await start('shop')
    await untilReach(shop, 'engine')
    await shop.inside('/me')
    const sh = (script: string) => shop.inside('sh', '-ec', script)
    const config = '/run/serfnode/serf/config.json'
    const aliveMembers = () => sh('serf members -status alive')
    const [oldName] = (await eventually(aliveMembers)).split(' ')
    // The next agent is held back, so that the test can do what a slow agent does in its last moment.
    await sh(`cp -p ${config} /run/old.json; s6-svc -O /run/service/agent`)
    await start('db', { env: HOSTS })
    await untilEqual(() => sh('s6-svstat -o up /run/service/agent'), 'false')
    await sh(`cp -p /run/old.json ${config}; s6-svc -u /run/service/serf`)
    await untilMatch(aliveMembers, new RegExp(`^${oldName} `, 'm'))
    await sh('s6-svc -u /run/service/agent')

    const { id, serf_port } = JSON.parse(await sh('cat /run/serfnode/boot.json'))
    assert.notEqual(id, oldName)
    await untilMatch(aliveMembers, new RegExp(`^${id} +${host.address}:${serf_port} `, 'm'))
  })

  test('across two Docker networks of one engine', async () => {
    for (const network of ['shop', 'blog']) await host.docker('network', 'create', network)
    const [db, blog] = await Promise.all([
      start('db', { args: ['--network', 'shop'] }),
      start('blog', { args: ['--network', 'blog'] }),
    ])
    await untilEqual(() => blog.resolved('db'), host.address)
    await untilEqual(() => db.resolved('blog'), host.address)
    await untilChannelOk(blog, 'db')
    await untilChannelOk(db, 'blog')
  })

  test('on the shared network, whichever network has the default route', async () => {
    for (const network of ['a-back', 'front']) await host.docker('network', 'create', network)
    const args = ['--network', 'front']
    const proxy = await start('proxy', { args })
    const shop = await start('shop', { args })
    await host.docker('network', 'connect', 'a-back', 'shop')
    const address = await addressOn(host, 'shop', 'front')
    await untilEqual(() => proxy.resolved('shop'), address)
    await host.docker('restart', 'shop')
    const newAddress = await addressOn(host, 'shop', 'front')
    await untilEqual(() => shop.inside('/me'), `${newAddress}:7946`)
    await untilEqual(() => proxy.resolved('shop'), newAddress)
    await untilChannelOk(proxy, 'shop')
  })

  test('when only SERF_IP is set', async () => {
    const one = await start('one', { env: { SERF_IP: host.address } })
    await untilReach(one, 'hosts')
    const env = { PEER: await one.inside('serfnode', 'token') }
    const web = await startNode(lab.host('h2'), { role: 'web', env })
    await untilEqual(() => web.resolved('one'), host.address)
  })

  test('over UDP too after a restart with another container address', async () => {
    const db = await start('db', { env: HOSTS })
    const env = { PEER: await db.inside('serfnode', 'token') }
    const web = await startNode(lab.host('h2'), { role: 'web', env })
    await untilChannelOk(web, 'db')
    // If outgoing gossip used source port 7946, conntrack would treat incoming gossip as its replies.
    const before = await addressOn(host, 'db')
    const flow = `src=${before} dst=10.77.0.12 sport=(?!7946 )\\d+ dport=7946`
    await untilMatch(() => host.exec(['cat', '/proc/net/nf_conntrack']), new RegExp(flow))
    await host.docker('stop', 'db')
    for (const name of ['one', 'two', 'three']) {
      await host.docker('run', '-d', '--name', name, '--entrypoint', 'sleep', IMAGE, '1d')
    }
    await host.docker('start', 'db')
    assert.notEqual(await addressOn(host, 'db'), before)
    await untilMatch(() => logSinceStart(db), /10\.77\.0\.11:7946 is reachable from web-/)
    await untilChannelOk(web, 'db')
  })
})
