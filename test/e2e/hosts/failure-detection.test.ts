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

describe('nodes on three hosts, with gossip ports published manually', { skip: noLab() }, () => {
  let lab: Lab
  let nodes: LabNode[] = []

  /** Waits until each node lists the hosts with the statuses in its row. */
  const untilStatusMatrix = (rows: readonly string[][]) =>
    Promise.all(
      nodes.flatMap((node, index) => {
        const row = rows[index]
        if (row === undefined) return []
        const expected = lab.hosts.map(({ address }, column) => [address, row[column] ?? ''])
        return [untilStatuses(node, Object.fromEntries(expected))]
      }),
    )

  const untilResolved = (
    name: string,
    address: string | undefined,
    observers: readonly LabNode[],
  ) =>
    eventually(
      async () => {
        for (const node of observers)
          assert.equal(await node.resolved(name), address, node.host.name)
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

  test('see each other, and resolve roles to the addresses of the hosts', async () => {
    await untilStatusMatrix([ALIVE, ALIVE, ALIVE])
    for (const [index, name] of ['one', 'two', 'three'].entries()) {
      await untilResolved(name, lab.hosts[index]?.address, nodes)
    }
    assert.match(await lab.host('h2').serfnode('members'), /three/)
  })

  test('detect on both sides that one host drops incoming packets, and remove its name', async () => {
    await lab.cut({ host: 'h3', how: 'input' })
    const thirdFailed = ['alive', 'alive', 'failed']
    await untilStatusMatrix([thirdFailed, thirdFailed, ['failed', 'failed', 'alive']])
    await untilResolved('three', undefined, nodes.slice(0, 2))
    await untilResolved('one', undefined, nodes.slice(2))
    await untilResolved('two', '10.77.0.12', nodes.slice(0, 2))
  })

  test('are one cluster again after the partition heals', async () => {
    await lab.heal()
    await untilStatusMatrix([ALIVE, ALIVE, ALIVE])
    await untilResolved('three', lab.host('h3').address, nodes)
    await untilResolved('one', lab.host('h1').address, nodes)
  })

  test('detect a power loss, and take the host back after it boots', async () => {
    await lab.kill('h3')
    const thirdFailed = ['alive', 'alive', 'failed']
    await untilStatusMatrix([thirdFailed, thirdFailed])
    await untilResolved('three', undefined, nodes.slice(0, 2))
    await lab.boot('h3')
    await lab.host('h3').docker('start', 'three')
    nodes[2] = labNode(lab.host('h3'), 'three')
    await untilStatusMatrix([ALIVE, ALIVE, ALIVE])
    await untilResolved('three', lab.host('h3').address, nodes)
  })
})
