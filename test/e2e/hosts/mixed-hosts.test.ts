// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, test } from 'node:test'
import { untilReceivingEvents } from '../../support/event-readiness.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { IMAGE, SOCKET } from '../../support/images.ts'
import { untilConnected } from '../../support/lab/cluster.ts'
import { nodeFingerprints } from '../../support/lab/fingerprint.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { untilNames, untilSameCatalogs } from '../../support/lab/name-resolution.ts'
import { type LabNode, labNode, publishedAt, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const HOUR_MS = 3_600_000
/** Serf checks every 15 s for members that have been failed for too long. */
const REAP_MS = 240_000

/** Shifts only the wall clock, which is the only clock of a host that can be wrong. */
const AN_HOUR_AHEAD = `
const now = Date.now
const Real = Date
globalThis.Date = class Date extends Real {
  constructor(...given) { super(...(given.length === 0 ? [Date.now()] : given)) }
  static now() { return now() + ${HOUR_MS} }
}`

const HANDLER = '#!/bin/sh\necho "deployed $(sha256sum | cut -d" " -f1)"\n'
const SECRET = '/run/secrets/serfnode_token'
const STATE = '/var/lib/serfnode'

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')
/** Half a megabyte of lines. */
const large = (line: string): string => `${line}\n`.repeat(Math.ceil(500_000 / (line.length + 1)))

/** How many members Serf lists, except those that left. */
const countMembers = async (node: LabNode): Promise<number> =>
  (await node.members()).filter(({ status }) => status !== 'left').length

const untilLogged = (node: LabNode, pattern: RegExp) =>
  eventually(async () => assert.match(await node.log(), pattern), { every: 300 })

describe('three hosts, one with a clock an hour ahead and one without a Docker socket', {
  skip: noLab(),
}, () => {
  let lab: Lab
  let nodes: LabNode[] = []
  const nodeAt = (index: number): LabNode => {
    const node = nodes[index]
    if (!node) throw new RangeError(`no node ${index}`)
    return node
  }
  const addresses = () =>
    Object.fromEntries(nodes.map(({ host, container }) => [container, host.address]))

  const emitFromFile = async (node: LabNode, text: string): Promise<void> => {
    await node.host.write('/srv/event.txt', text)
    const command = `docker exec -i ${node.container} serfnode event deploy - </srv/event.txt`
    await node.host.exec(['sh', '-c', command])
  }
  const untilHandled = async (receivers: readonly LabNode[], text: string): Promise<void> => {
    const logLine = new RegExp(`deployed ${sha256(text)}`)
    await Promise.all(receivers.map((node) => untilLogged(node, logLine)))
  }
  /** Adds or deletes a firewall rule that blocks outgoing peer channel connections of h3. */
  const blockChannel = (operation: '-I' | '-D') => {
    const match = ['-o', 'eth0', '-p', 'tcp', '--dport', '7947']
    const refuse = ['-j', 'REJECT', '--reject-with', 'tcp-reset']
    return lab.host('h3').exec(['iptables', '-w', operation, 'FORWARD', ...match, ...refuse])
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    const [h1, h2, h3] = ['h1', 'h2', 'h3'].map(lab.host) as [LabHost, LabHost, LabHost]
    for (const host of lab.hosts) {
      await host.write('/srv/handlers/user.deploy.sh', HANDLER)
      await host.exec(['chmod', '-R', '755', '/srv/handlers'])
    }
    await h2.write('/srv/ahead.cjs', AN_HOUR_AHEAD)
    const common = ['-p', '7947:7947', '-v', '/srv/handlers:/handlers:ro']
    const env = { SERFNODE_RECONNECT_TIMEOUT: '5s' }
    const secret = ['-v', '/srv/token:/run/secrets/serfnode_token:ro']
    const one = await startNode(h1, {
      role: 'one',
      args: [...common, ...publishedAt(h1).args],
      env: { ...env, NODE_NAME: 'one' },
    })
    await one.inside('/me')
    const token = await one.inside('serfnode', 'token')
    for (const host of [h2, h3]) await host.write('/srv/token', token)
    // Its address is detected, not configured, so that it can change.
    const ahead = ['-v', '/srv/ahead.cjs:/ahead.cjs:ro']
    const two = await startNode(h2, {
      role: 'two',
      args: [...common, ...secret, ...ahead, ...publishedAt(h2).args],
      env: { ...env, NODE_NAME: 'two', NODE_OPTIONS: '--require=/ahead.cjs' },
    })
    const variables = { ...env, ...publishedAt(h3).env, ROLE: 'three' }
    const pairs = Object.entries(variables).flatMap(([key, value]) => ['-e', `${key}=${value}`])
    const published = [...common, ...secret, ...publishedAt(h3).args]
    await h3.docker('run', '-d', '--name', 'three', ...pairs, ...published, IMAGE)
    nodes = [one, two, labNode(h3, 'three')]
    await untilConnected(nodes)
  })
  after(() => lab?.close())

  test('form one cluster, and each resolves all roles', async () => {
    await untilNames(nodes, addresses())
    await untilSameCatalogs(nodes, 3)
    await untilLogged(nodeAt(2), /no Docker socket: this node can join a cluster/)
    for (const { host, container } of nodes) await untilReceivingEvents(host.docker, [container])
  })

  test('receive large events intact from every node', async () => {
    for (const [index, node] of nodes.entries()) {
      const text = large(`of ${index}`)
      await emitFromFile(node, text)
      await untilHandled(nodes, text)
    }
  })

  test('tolerate the clock skew in the peer channel, tokens and key rotation', async () => {
    const dates = await Promise.all(
      [nodeAt(0), nodeAt(1)].map((node) => node.inside('node', '-p', 'Date.now()')),
    )
    const ahead = Number(dates[1]) - Number(dates[0])
    assert.ok(Math.abs(ahead - HOUR_MS) < 60_000, `${ahead} ms ahead`)
    for (const node of [nodeAt(0), nodeAt(1)]) {
      await eventually(async () => {
        const listed = JSON.parse(await node.inside('serfnode', 'members', '--json'))
        const channels = listed.map(({ channel }: { channel?: string }) => channel ?? 'none')
        assert.deepEqual(channels, ['ok', 'ok', 'ok'])
      })
    }
    assert.match(await nodeAt(0).inside('serfnode', 'status', '--node', 'two'), /^node +two/m)
    assert.match(await nodeAt(1).inside('serfnode', 'keys', 'rotate'), /epoch 1: in use by all 3/)
    const token = await nodeAt(1).inside('serfnode', 'token')
    await lab.host('h3').write('/srv/late.token', token)
    const args = ['-v', `/srv/late.token:${SECRET}:ro`]
    const late = await startNode(lab.host('h3'), { role: 'late', args })
    await eventually(async () => assert.equal((await late.members()).length, 4), {
      every: 300,
    })
    await lab.host('h3').docker('stop', 'late')
    await untilConnected(nodes)
  })

  test('receive a large event late when the peer channel comes back', async () => {
    const text = large('late')
    await blockChannel('-I')
    await emitFromFile(nodeAt(0), text)
    // Do not wait for the second node: it may receive the event a minute later, when the third has given up.
    await untilHandled(nodes.slice(0, 1), text)
    assert.doesNotMatch(await nodeAt(2).log(), new RegExp(`deployed ${sha256(text)}`))
    await blockChannel('-D')
    await untilHandled(nodes, text)
  })

  // The following tests need no peer channel from h3 for a minute.
  const lostPayload = large('never')
  test('receive a large event on the hosts that can fetch its payload', async () => {
    await blockChannel('-I')
    await emitFromFile(nodeAt(0), lostPayload)
    await untilHandled(nodes.slice(0, 2), lostPayload)
  })

  test('tolerate a clone of a node with the same state and name, and both warn', async () => {
    const fingerprints = await nodeFingerprints(nodes)
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    // As when a machine is cloned: only what is on its disk.
    await h1.exec(['sh', '-c', `docker cp one:${STATE} - >/srv/state.tar`])
    await h2.write('/srv/state.b64', await h1.exec(['base64', '/srv/state.tar']))
    const env = ['-e', 'ROLE=one', '-e', 'NODE_NAME=one']
    await h2.docker('create', '--name', 'copy', ...SOCKET, ...env, IMAGE)
    await h2.exec(['sh', '-c', 'base64 -d /srv/state.b64 | docker cp - copy:/var/lib'])
    await h2.docker('start', 'copy')
    const copy = labNode(h2, 'copy')
    await untilLogged(copy, /"from":"state"|from=state/)
    await untilSameCatalogs([...nodes, copy], 4)
    const ids = await Promise.all(
      [nodeAt(0), copy].map(async (node) => {
        const { id } = JSON.parse(await node.inside('cat', '/run/serfnode/boot.json'))
        return String(id)
      }),
    )
    for (const id of ids) assert.match(id, /^one\.[0-9a-f]{6}$/)
    assert.notEqual(ids[0], ids[1])
    const [originalId = '', cloneId = ''] = ids
    await untilLogged(
      nodeAt(0),
      new RegExp(`${cloneId} .*has the same name as this node, one.*NODE_NAME`),
    )
    await untilLogged(
      copy,
      new RegExp(`${originalId} .*has the same name as this node, one.*NODE_NAME`),
    )
    await untilMatch(
      async () => (await copy.inside('serfnode', 'status')).replace(/\s+/g, ' '),
      /has the same name as this node, one/,
    )
    // The role resolves to one of the two, and to the same one everywhere.
    await eventually(
      async () => {
        const resolved = await Promise.all([...nodes, copy].map((node) => node.resolved('one')))
        assert.equal(new Set(resolved).size, 1, resolved.join())
        assert.match(resolved[0] ?? '', /^10\.77\.0\.1[12]$/)
      },
      { every: 300 },
    )
    assert.deepEqual(await nodeFingerprints(nodes), fingerprints)
    await h2.docker('stop', 'copy')
    await untilLogged(nodeAt(0), /the name of this node is unique again/)
    await untilConnected(nodes)
    await untilNames(nodes, addresses())
  })

  test('take a host back at a new address after Serf has forgotten it', async () => {
    await lab.cut({ host: 'h2', how: 'input' })
    await lab.cut({ host: 'h2', how: 'output' })
    await eventually(
      async () => {
        assert.deepEqual(await Promise.all(nodes.map(countMembers)), [2, 1, 2])
      },
      { within: REAP_MS, every: 500 },
    )
    const startedAt = () => lab.host('h2').docker('inspect', '-f', '{{.State.StartedAt}}', 'two')
    const before = await startedAt()
    await lab.readdress('h2')
    await lab.heal()
    await untilConnected(nodes)
    await untilNames(nodes, addresses())
    await untilSameCatalogs(nodes, 3)
    assert.equal(await startedAt(), before)
  })

  test('report the event that was lost while the peer channel was blocked for over a minute', async () => {
    await untilLogged(nodeAt(2), /a large event was lost: could not fetch its payload/)
    assert.doesNotMatch(await nodeAt(2).log(), new RegExp(`deployed ${sha256(lostPayload)}`))
    await blockChannel('-D')
  })
})
