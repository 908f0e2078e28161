// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, afterEach, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, type LabNodeOptions, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const HOSTS = { SERFNODE_REACH: 'hosts' }
/** Comes back with its host. */
const LASTING = ['--restart', 'unless-stopped']

const untilReach = (node: LabNode, reach: 'engine' | 'hosts') =>
  untilMatch(() => node.inside('serfnode', 'status'), new RegExp(`^reach +${reach} `, 'm'))

/** Waits until a node reaches the channel of the one of that role at the address that it tells. */
const untilLeads = (from: LabNode, role: string) =>
  untilMatch(
    () => from.inside('serfnode', 'members'),
    new RegExp(`^${role}-\\S+ .* alive .* ok `, 'm'),
  )

const addressOn = (host: LabHost, container: string, network = 'bridge') => {
  const format = `{{(index .NetworkSettings.Networks "${network}").IPAddress}}`
  return host.docker('inspect', '-f', format, container)
}

/** What a node has said since its container was started last. */
const logOfLife = async ({ host, container }: LabNode) => {
  const started = await host.docker('inspect', '-f', '{{.State.StartedAt}}', container)
  return host.docker('logs', '--since', started, container)
}

describe('the address that a node tells leads others to it', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const start = (role: string, options: Omit<LabNodeOptions, 'role'> = {}) =>
    startNode(host, { role, ...options })

  before(async () => {
    lab = await openLab({ hosts: 2 })
    host = lab.host('h1')
  })
  afterEach(async () => {
    for (const each of lab.hosts) {
      // A node may be making or removing a container just then.
      await untilEqual(async () => {
        const all = (await each.docker('ps', '-aq')).split('\n').filter(Boolean)
        if (all.length > 0) await each.tryExec(['docker', 'rm', '-fv', ...all])
        return all
      }, [])
    }
  })
  after(() => lab?.close())

  test('when one beside it is to be reached from other hosts, and after the host was off', async () => {
    const shop = await start('shop', { args: LASTING })
    await untilReach(shop, 'engine')
    const db = await start('db', { args: LASTING, env: HOSTS })
    await untilReach(shop, 'hosts')
    const env = { PEER: await db.inside('serfnode', 'token') }
    const web = await startNode(lab.host('h2'), { role: 'web', env })
    await untilEqual(() => web.resolved('shop'), host.address)

    await lab.kill('h1')
    await lab.boot('h1')
    await untilReach(shop, 'hosts')
    // At once, and not after it has told an address that leads web to a container of its own host.
    assert.doesNotMatch(await logOfLife(shop), /reach: engine/)
    await untilEqual(() => web.resolved('shop'), host.address)
  })

  test('across two Docker networks of one engine', async () => {
    for (const network of ['shop', 'blog']) await host.docker('network', 'create', network)
    const [db, blog] = await Promise.all([
      start('db', { args: ['--network', 'shop'] }),
      start('blog', { args: ['--network', 'blog'] }),
    ])
    await untilEqual(() => blog.resolved('db'), host.address)
    await untilEqual(() => db.resolved('blog'), host.address)
    await untilLeads(blog, 'db')
    await untilLeads(db, 'blog')
  })

  test('on the network that both share, whichever has the default route', async () => {
    for (const network of ['a-back', 'front']) await host.docker('network', 'create', network)
    const args = ['--network', 'front']
    const proxy = await start('proxy', { args })
    const shop = await start('shop', { args })
    await host.docker('network', 'connect', 'a-back', 'shop')
    const address = await addressOn(host, 'shop', 'front')
    await untilEqual(() => proxy.resolved('shop'), address)
    await host.docker('restart', 'shop')
    const again = await addressOn(host, 'shop', 'front')
    await untilEqual(() => shop.inside('/me'), `${again}:7946`)
    await untilEqual(() => proxy.resolved('shop'), again)
    await untilLeads(proxy, 'shop')
  })

  test('when SERF_IP is all that it was given', async () => {
    const one = await start('one', { env: { SERF_IP: host.address } })
    await untilReach(one, 'hosts')
    const env = { PEER: await one.inside('serfnode', 'token') }
    const web = await startNode(lab.host('h2'), { role: 'web', env })
    await untilEqual(() => web.resolved('one'), host.address)
  })

  test('by UDP too when it has another inner address after a restart', async () => {
    const db = await start('db', { env: HOSTS })
    const env = { PEER: await db.inside('serfnode', 'token') }
    const web = await startNode(lab.host('h2'), { role: 'web', env })
    await untilLeads(web, 'db')
    // If its own gossip left from 7946, the host would take what comes in there for answers to that.
    const before = await addressOn(host, 'db')
    const flow = `src=${before} dst=10.77.0.12 sport=(?!7946 )\\d+ dport=7946`
    await untilMatch(() => host.exec(['cat', '/proc/net/nf_conntrack']), new RegExp(flow))
    await host.docker('stop', 'db')
    for (const name of ['one', 'two', 'three']) {
      await host.docker('run', '-d', '--name', name, '--entrypoint', 'sleep', IMAGE, '1d')
    }
    await host.docker('start', 'db')
    assert.notEqual(await addressOn(host, 'db'), before)
    await untilMatch(() => logOfLife(db), /10\.77\.0\.11:7946 is reachable from web-/)
    await untilLeads(web, 'db')
  })
})
