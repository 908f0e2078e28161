// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import {
  containerAddress,
  containerState,
  testCluster,
  untilMembers,
  untilResolved,
  untilState,
} from '../../support/cluster.ts'
import { docker, inspect, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import {
  countLines,
  hasPath,
  readChildStatus,
  readLog,
  untilChild,
  untilLogged,
} from '../../support/node.ts'

const sleeper = { image: BASE, command: 'sleep 1d', init: true }
const toYml = (children: object): string => JSON.stringify({ children })

/**
 * Records when the engine reports a container's starts and exits, in ms. It follows the stream because the
 * engine keeps only its last few events.
 */
const followTimes = async (container: string, signal: AbortSignal) => {
  const times: Record<string, number[]> = { start: [], die: [] }
  const engine = connectDocker({ socketPath: '/var/run/docker.sock' })
  const filters = { type: ['container'], container: [container], event: Object.keys(times) }
  const events = engine.events({ filters, signal })
  await events.opened
  const ended = (async () => {
    for await (const { Action, timeNano } of events) times[Action]?.push(timeNano / 1e6)
  })()
  return { times, ended }
}

describe('a child that exits', () => {
  const cluster = testCluster('restarts')
  after(() => cluster[Symbol.dispose]())

  test('is restarted with a backoff that doubles from 100 ms, and ps shows why', async () => {
    const stop = new AbortController()
    const { times, ended } = await followTimes(cluster.child('node', 'loop'), stop.signal)
    const node = await cluster.start('node', {
      yml: toYml({ loop: { image: BASE, command: "sh -c 'exit 3'" }, good: sleeper }),
    })
    const { start: starts = [], die: ends = [] } = times
    await eventually(() => assert.equal(starts.length >= 6, true, `${starts.length} starts`))
    stop.abort()
    await ended
    const waits = starts.slice(1).map((start, index) => start - (ends[index] ?? 0))
    for (const [index, wait] of waits.entries()) {
      const minimum = 0.8 * 100 * 2 ** index
      assert.ok(wait >= minimum, `waits were ${waits.map(Math.round)}`)
    }
    const backingOff = await eventually(async () => {
      const status = await readChildStatus(node, 'loop')
      if (status.state !== 'backoff') throw new Error(`it is ${status.state}`)
      if (status.restarts < 5) throw new Error(`it was started again ${status.restarts} times`)
      return status
    })
    assert.match(backingOff.last_reason ?? '', /exited with code 3/)
    assert.ok(Date.parse(backingOff.next_try ?? '') > Date.parse(backingOff.since))
    const [listed] = JSON.parse(await inside(node, 'serfnode', 'ps', '--json'))
    const inPs = listed.children.find(({ name }: { name: string }) => name === 'loop')
    assert.match(inPs.last_reason, /exited with code 3/)
    // One log line for the crash loop, not one per exit.
    assert.equal(countLines(await readLog(node), /child loop: exited with code 3/), 1)
    await untilChild(node, 'good', { state: 'running', restarts: 0 })
  })

  test('is restarted after it was killed', async () => {
    const good = cluster.child('node', 'good')
    const before = await inspect(good)
    await docker('kill', good)
    await eventually(async () => {
      const current = await inspect(good)
      if (current.State.StartedAt === before.State.StartedAt) throw new Error(current.State.Status)
      if (current.State.Status !== 'running') throw new Error(current.State.Status)
    })
  })
})

describe('a child that has to wait', () => {
  const cluster = testCluster('waits')
  const late = `${cluster.cluster}-late:1`
  let node: string
  before(async () => {
    node = await cluster.start('node', {
      yml: toYml([
        { missing: { image: late, command: 'sleep 1d', init: true } },
        { sibling: sleeper },
        { needy: { ...sleeper, needs: ['late'] } },
      ]),
    })
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['rmi', late])
  })

  test('for its image is logged once, blocks no sibling, and starts when the image appears', async () => {
    await untilChild(node, 'sibling', { state: 'running' })
    const backingOff = await eventually(async () => {
      const status = await readChildStatus(node, 'missing')
      if (status.state !== 'backoff') throw new Error(`it is ${status.state}`)
      return status
    })
    assert.match(backingOff.last_reason ?? '', new RegExp(`image ${late} is missing`))
    assert.ok(backingOff.next_try)
    await docker('tag', BASE, late)
    await untilState(cluster.child('node', 'missing'), 'running')
    assert.equal(countLines(await readLog(node), /is missing/), 1)
  })

  test('for a role starts when the role appears', async () => {
    const needy = cluster.child('node', 'needy')
    await untilChild(node, 'needy', { state: 'waiting', waiting_for: ['role late'] })
    assert.equal(await containerState(needy), 'absent')
    const other = await cluster.start('late', { role: 'late' })
    await untilState(needy, 'running')
    await untilResolved(needy, 'late', await containerAddress(other))
  })
})

describe('a child', () => {
  const cluster = testCluster('child')
  const bare = `${cluster.cluster}-no-shell`
  let node: string
  const app = cluster.child('node', 'app')
  before(async () => {
    const folder = join(cluster.folder, 'no-shell')
    mkdirSync(folder)
    const shells = ['/bin/sh', '/usr/bin/sh', '/bin/bash', '/bin/dash']
    writeFileSync(
      join(folder, 'Dockerfile'),
      `FROM ${BASE}\nRUN ${JSON.stringify(['rm', '-f', ...shells])}\n`,
    )
    await docker('build', '-q', '-t', bare, folder)
    node = await cluster.start('node', {
      // The mount of 2015, in addition to the socket.
      args: ['-v', '/:/host'],
      yml: toYml([
        { store: { ...sleeper, volumes: ['/store'] } },
        { app: { ...sleeper, links: ['store:warehouse'], volumes_from: ['store'] } },
        { bare: { image: bare, command: 'sleep 1d', init: true } },
      ]),
    })
    for (const name of ['store', 'app', 'bare']) await untilChild(node, name, { state: 'running' })
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['rmi', '-f', bare])
  })

  test('resolves its sibling by the link alias', async () => {
    await untilResolved(app, 'warehouse', '127.0.0.1')
  })

  test('gets the volumes of the sibling in volumes_from', async () => {
    await inside(cluster.child('node', 'store'), 'sh', '-c', 'echo here > /store/note')
    assert.equal(await inside(app, 'cat', '/store/note'), 'here')
  })

  test('gets /me.json even if its image has no shell', async () => {
    const child = cluster.child('node', 'bare')
    assert.equal((await tryDocker(['exec', child, 'sh', '-c', ':'])).code, 126)
    const me = JSON.parse(await inside(child, 'cat', '/me.json'))
    const { Id, Image } = await inspect(child)
    // As in 2015, `id` is that of the member. The child's container is under `inspect`.
    assert.equal(me.id, JSON.parse(await inside(node, 'cat', '/me.json')).id)
    assert.deepEqual([me.inspect.Id, me.inspect.Image], [Id, Image])
    assert.equal(me.inspect.Config.Env, undefined)
    assert.equal(me.inspect.NetworkSettings.Networks.bridge.IPAddress, await containerAddress(node))
  })

  test("has neither the Docker socket nor the host's files, although its node has both", async () => {
    assert.equal(await hasPath(node, '/var/run/docker.sock'), true)
    assert.equal(await hasPath(node, '/host/etc'), true)
    const findSocket = ['find', '/', '-name', 'docker.sock', '-not', '-path', '/proc/*']
    assert.equal((await tryDocker(['exec', app, ...findSocket])).stdout, '')
    assert.equal(await hasPath(app, '/host'), false)
    assert.equal(await hasPath(app, '/var/lib/serfnode'), false)
    const destinations = (await inspect(app)).Mounts.map(
      ({ Destination }: { Destination: string }) => Destination,
    )
    assert.deepEqual(destinations.sort(), ['/serfnode', '/store'])
  })

  test('cannot sniff the loopback interface that it shares', async () => {
    const status = await inside(app, 'cat', '/proc/1/status')
    const NET_RAW = 1n << 13n
    const capabilities = BigInt(`0x${/CapBnd:\s*(\w+)/.exec(status)?.[1]}`)
    assert.notEqual(capabilities, 0n)
    assert.equal(capabilities & NET_RAW, 0n)
  })
})

describe('a role', () => {
  const cluster = testCluster('role')
  after(() => cluster[Symbol.dispose]())

  test('resolves only while all children of its node run', async () => {
    const flakyCommand = "sh -c 'test -e /serfnode/go || exit 1; exec sleep 1d'"
    const node = await cluster.start('node', {
      role: 'shop',
      yml: toYml([
        { good: sleeper },
        { unsure: { image: BASE, command: flakyCommand, init: true } },
      ]),
    })
    const other = await cluster.start('other', { role: 'guest' })
    await untilMembers(other, 2)
    await untilChild(node, 'good', { state: 'running' })
    await eventually(async () =>
      assert.equal((await readChildStatus(node, 'unsure')).restarts > 2, true),
    )
    // The name is missing from the node's own hosts file too.
    await untilResolved(other, 'shop', undefined)
    await untilResolved(node, 'shop', undefined)

    await inside(cluster.child('node', 'good'), 'touch', '/serfnode/go')
    await untilResolved(other, 'shop', await containerAddress(node))
    await inside(cluster.child('node', 'good'), 'rm', '/serfnode/go')
    await docker('kill', cluster.child('node', 'unsure'))
    await untilResolved(other, 'shop', undefined)
  })

  test('with spaces appears in the JSON files but in no hosts file, with one warning', async () => {
    const spaced = await cluster.start('spaced', {
      role: 'two words',
      env: { NODE_NAME: 'spaced' },
    })
    const guest = cluster.container('other')
    const byRole = await eventually(async () => {
      const roles = JSON.parse(await inside(guest, 'cat', '/serfnodes_by_role.json'))
      assert.equal(Boolean(roles['two words']), true)
      return roles
    })
    assert.equal(byRole['two words'][0].name, 'spaced')
    await untilLogged(guest, /"two words".*not a host name/)
    for (const node of [guest, spaced]) {
      const hosts = await inside(node, 'cat', '/etc/hosts')
      assert.doesNotMatch(hosts, /two|words/)
      await untilResolved(node, 'guest', await containerAddress(guest))
    }
    // After the file is overwritten the node rewrites it, but does not warn again.
    await inside(guest, 'sh', '-c', 'echo 127.0.0.1 localhost > /etc/hosts')
    await untilResolved(guest, 'guest', await containerAddress(guest))
    assert.equal(countLines(await readLog(guest), /left_out.*two words/), 1)
  })
})
