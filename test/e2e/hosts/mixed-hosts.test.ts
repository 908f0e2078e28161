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
/** Serf looks every 15 s for members that have been away for too long. */
const FORGOTTEN_MS = 240_000

/** Only the clock that tells the date: that is all in which a host's clock can be wrong. */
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

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex')
/** Half a megabyte of lines. */
const large = (line: string): string => `${line}\n`.repeat(Math.ceil(500_000 / (line.length + 1)))

/** How many Serf lists, but for those that left. */
const listedBy = async (node: LabNode): Promise<number> =>
  (await node.members()).filter(({ status }) => status !== 'left').length

const untilSaid = (node: LabNode, what: RegExp) =>
  eventually(async () => assert.match(await node.log(), what), { every: 300 })

describe('three hosts, of which one has a clock an hour ahead, and one node no Docker socket', {
  skip: noLab(),
}, () => {
  let lab: Lab
  let nodes: LabNode[] = []
  const at = (n: number): LabNode => {
    const node = nodes[n]
    if (!node) throw new RangeError(`no node ${n}`)
    return node
  }
  const addresses = () =>
    Object.fromEntries(nodes.map(({ host, container }) => [container, host.address]))

  const raiseFile = async (node: LabNode, text: string): Promise<void> => {
    await node.host.write('/srv/event.txt', text)
    const raise = `docker exec -i ${node.container} serfnode event deploy - </srv/event.txt`
    await node.host.exec(['sh', '-c', raise])
  }
  const untilHeard = async (on: readonly LabNode[], text: string): Promise<void> => {
    const heard = new RegExp(`deployed ${digestOf(text)}`)
    await Promise.all(on.map((node) => untilSaid(node, heard)))
  }
  /** A firewall on the way out of h3, so that its node asks nobody over the channel. */
  const channelOfThree = (deed: '-I' | '-D') => {
    const what = ['-o', 'eth0', '-p', 'tcp', '--dport', '7947']
    const refuse = ['-j', 'REJECT', '--reject-with', 'tcp-reset']
    return lab.host('h3').exec(['iptables', '-w', deed, 'FORWARD', ...what, ...refuse])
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
    // Its address is found out, so that it may change.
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

  test('are one cluster, and each has the names of all', async () => {
    await untilNames(nodes, addresses())
    await untilSameCatalogs(nodes, 3)
    await untilSaid(at(2), /no Docker socket: this node can join a cluster/)
    for (const { host, container } of nodes) await untilReceivingEvents(host.docker, [container])
  })

  test('hear large events whole, whichever raises them', async () => {
    for (const [n, node] of nodes.entries()) {
      const text = large(`of ${n}`)
      await raiseFile(node, text)
      await untilHeard(nodes, text)
    }
  })

  test('do not mind the clock: channel, token and key are as with any other', async () => {
    const dates = await Promise.all(
      [at(0), at(1)].map((node) => node.inside('node', '-p', 'Date.now()')),
    )
    const ahead = Number(dates[1]) - Number(dates[0])
    assert.ok(Math.abs(ahead - HOUR_MS) < 60_000, `${ahead} ms ahead`)
    for (const node of [at(0), at(1)]) {
      await eventually(async () => {
        const listed = JSON.parse(await node.inside('serfnode', 'members', '--json'))
        const channels = listed.map(({ channel }: { channel?: string }) => channel ?? 'none')
        assert.deepEqual(channels, ['ok', 'ok', 'ok'])
      })
    }
    assert.match(await at(0).inside('serfnode', 'status', '--node', 'two'), /^node +two/m)
    assert.match(await at(1).inside('serfnode', 'keys', 'rotate'), /epoch 1: in use by all 3/)
    const token = await at(1).inside('serfnode', 'token')
    await lab.host('h3').write('/srv/late.token', token)
    const args = ['-v', `/srv/late.token:${SECRET}:ro`]
    const late = await startNode(lab.host('h3'), { role: 'late', args })
    await eventually(async () => assert.equal((await late.members()).length, 4), {
      every: 300,
    })
    await lab.host('h3').docker('stop', 'late')
    await untilConnected(nodes)
  })

  test('hear a large event late when the channel comes back', async () => {
    const text = large('late')
    await channelOfThree('-I')
    await raiseFile(at(0), text)
    // Not by the second, which may hear it a minute later: then the third has given up.
    await untilHeard(nodes.slice(0, 1), text)
    assert.doesNotMatch(await at(2).log(), new RegExp(`deployed ${digestOf(text)}`))
    await channelOfThree('-D')
    await untilHeard(nodes, text)
  })

  /** Within the next minute nothing has to be reached over the channel. */
  const never = large('never')
  test('hear one on hosts that reach its payload', async () => {
    await channelOfThree('-I')
    await raiseFile(at(0), never)
    await untilHeard(nodes.slice(0, 2), never)
  })

  test('live with a copy of a node, its state and its name, and both say so', async () => {
    const lives = await nodeFingerprints(nodes)
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    // As a machine is copied: with what lies on its disk, and nothing else.
    await h1.exec(['sh', '-c', `docker cp one:${STATE} - >/srv/state.tar`])
    await h2.write('/srv/state.b64', await h1.exec(['base64', '/srv/state.tar']))
    const env = ['-e', 'ROLE=one', '-e', 'NODE_NAME=one']
    await h2.docker('create', '--name', 'copy', ...SOCKET, ...env, IMAGE)
    await h2.exec(['sh', '-c', 'base64 -d /srv/state.b64 | docker cp - copy:/var/lib'])
    await h2.docker('start', 'copy')
    const copy = labNode(h2, 'copy')
    await untilSaid(copy, /"from":"state"|from=state/)
    await untilSameCatalogs([...nodes, copy], 4)
    const ids = await Promise.all(
      [at(0), copy].map(async (node) => {
        const { id } = JSON.parse(await node.inside('cat', '/run/serfnode/boot.json'))
        return String(id)
      }),
    )
    for (const id of ids) assert.match(id, /^one\.[0-9a-f]{6}$/)
    assert.notEqual(ids[0], ids[1])
    const [own = '', its = ''] = ids
    await untilSaid(at(0), new RegExp(`${its} .*has the same name as this node, one.*NODE_NAME`))
    await untilSaid(copy, new RegExp(`${own} .*has the same name as this node, one.*NODE_NAME`))
    await untilMatch(
      async () => (await copy.inside('serfnode', 'status')).replace(/\s+/g, ' '),
      /has the same name as this node, one/,
    )
    // The role leads to one of the two, and to the same one everywhere.
    await eventually(
      async () => {
        const found = await Promise.all([...nodes, copy].map((node) => node.resolved('one')))
        assert.equal(new Set(found).size, 1, found.join())
        assert.match(found[0] ?? '', /^10\.77\.0\.1[12]$/)
      },
      { every: 300 },
    )
    assert.deepEqual(await nodeFingerprints(nodes), lives)
    await h2.docker('stop', 'copy')
    await untilSaid(at(0), /no other node has the same name/)
    await untilConnected(nodes)
    await untilNames(nodes, addresses())
  })

  test('have one back at a new address after Serf has forgotten it', async () => {
    await lab.cut({ host: 'h2', how: 'input' })
    await lab.cut({ host: 'h2', how: 'output' })
    await eventually(
      async () => {
        assert.deepEqual(await Promise.all(nodes.map(listedBy)), [2, 1, 2])
      },
      { within: FORGOTTEN_MS, every: 500 },
    )
    const life = () => lab.host('h2').docker('inspect', '-f', '{{.State.StartedAt}}', 'two')
    const before = await life()
    await lab.readdress('h2')
    await lab.heal()
    await untilConnected(nodes)
    await untilNames(nodes, addresses())
    await untilSameCatalogs(nodes, 3)
    assert.equal(await life(), before)
  })

  test('say what a node gave up whose channel was closed for longer than a minute', async () => {
    await untilSaid(at(2), /a large event was lost: could not fetch its payload/)
    assert.doesNotMatch(await at(2).log(), new RegExp(`deployed ${digestOf(never)}`))
    await channelOfThree('-D')
  })
})
