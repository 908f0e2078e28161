// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import {
  type LabNode,
  labNode,
  publishedAt,
  startNode,
  untilStatuses,
} from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const TOKEN_FILE = '/srv/cluster.token'

describe('nodes on three hosts, with gossip published by hand', { skip: noLab() }, () => {
  let lab: Lab
  let nodes: LabNode[] = []

  /** Waits until each node sees the hosts in the state that stands in its row. */
  const untilSeen = (rows: readonly string[][]) =>
    Promise.all(
      nodes.flatMap((node, at) => {
        const row = rows[at]
        if (row === undefined) return []
        const wanted = lab.hosts.map(({ address }, column) => [address, row[column] ?? ''])
        return [untilStatuses(node, Object.fromEntries(wanted))]
      }),
    )

  const untilResolved = (name: string, address: string | undefined, on: readonly LabNode[]) =>
    eventually(
      async () => {
        for (const node of on) assert.equal(await node.resolved(name), address, node.host.name)
      },
      { every: 200 },
    )

  const ALIVE = ['alive', 'alive', 'alive']

  before(async () => {
    lab = await openLab({ hosts: 3 })
    const first = lab.host('h1')
    const one = await startNode(first, { role: 'one', ...publishedAt(first) })
    await one.inside('/me')
    const token = await one.inside('serfnode', 'token')
    const others = lab.hosts.slice(1).map(async (host) => {
      await host.write(TOKEN_FILE, token)
      const { args, env } = publishedAt(host)
      return startNode(host, {
        role: host.name === 'h2' ? 'two' : 'three',
        args: [...args, '-v', `${TOKEN_FILE}:/token:ro`],
        env: { ...env, SERFNODE_TOKEN_FILE: '/token', PEER: first.address },
      })
    })
    nodes = [one, ...(await Promise.all(others))]
  })
  after(() => lab?.close())

  test('see each other, and know the names by the addresses of the hosts', async () => {
    await untilSeen([ALIVE, ALIVE, ALIVE])
    for (const [at, name] of ['one', 'two', 'three'].entries()) {
      await untilResolved(name, lab.hosts[at]?.address, nodes)
    }
    assert.match(await lab.host('h2').serfnode('members'), /three/)
  })

  test('notice on both sides that one does not hear the others, and drop its name', async () => {
    await lab.cut({ host: 'h3', how: 'input' })
    const without = ['alive', 'alive', 'failed']
    await untilSeen([without, without, ['failed', 'failed', 'alive']])
    await untilResolved('three', undefined, nodes.slice(0, 2))
    await untilResolved('one', undefined, nodes.slice(2))
    await untilResolved('two', '10.77.0.12', nodes.slice(0, 2))
  })

  test('are one cluster again after it is healed', async () => {
    await lab.heal()
    await untilSeen([ALIVE, ALIVE, ALIVE])
    await untilResolved('three', lab.host('h3').address, nodes)
    await untilResolved('one', lab.host('h1').address, nodes)
  })

  test('lose a host to a power cut, and have it back after it was switched on', async () => {
    await lab.kill('h3')
    const without = ['alive', 'alive', 'failed']
    await untilSeen([without, without])
    await untilResolved('three', undefined, nodes.slice(0, 2))
    await lab.boot('h3')
    await lab.host('h3').docker('start', 'three')
    nodes[2] = labNode(lab.host('h3'), 'three')
    await untilSeen([ALIVE, ALIVE, ALIVE])
    await untilResolved('three', lab.host('h3').address, nodes)
  })
})
