// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { startCluster, untilConnected, untilPartition } from '../../support/lab/cluster.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import type { LabNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

/** Serf checks every 15 s for members that have been failed for too long. */
const REAP_MS = 240_000

const countMembers = async (node: LabNode): Promise<number> => (await node.members()).length

describe('four hosts whose Serf forgets failed members after 5 s', { skip: noLab() }, () => {
  let lab: Lab
  let nodes: LabNode[] = []

  before(async () => {
    lab = await openLab({ hosts: 4 })
    // Without PEER: after the join, only the remembered addresses lead to the others.
    const env = { SERFNODE_RECONNECT_TIMEOUT: '5s' }
    nodes = await startCluster(lab, { env, hasPeer: false })
  })
  after(() => lab?.close())

  test('merge again after a partition in which the halves forgot each other', async () => {
    await lab.split(['h1', 'h2'], ['h3', 'h4'])
    await eventually(
      async () => {
        const listed = await Promise.all(nodes.map(countMembers))
        assert.deepEqual(listed, [2, 2, 2, 2])
      },
      { within: REAP_MS, every: 500 },
    )
    // Each half still knows which members are missing.
    await Promise.all(nodes.map((node) => untilPartition(node, { seen: 2, known: 4 })))
    await lab.heal()
    await untilConnected(nodes)
    await untilEqual(() => Promise.all(nodes.map(countMembers)), [4, 4, 4, 4])
  })

  test('find each other after a power loss of all, without the first host', async () => {
    await Promise.all(lab.hosts.map(({ name }) => lab.kill(name)))
    const survivors = ['h2', 'h3', 'h4']
    await Promise.all(survivors.map((name) => lab.boot(name)))
    await Promise.all(
      survivors.map((name) => lab.host(name).docker('start', name.replace('h', 'n'))),
    )
    await eventually(
      async () => {
        for (const node of nodes.slice(1)) {
          const alive = (await node.members()).filter(({ status }) => status === 'alive')
          assert.equal(alive.length, 3, node.container)
        }
      },
      { every: 300 },
    )
  })
})

describe('two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let nodes: LabNode[] = []

  before(async () => {
    lab = await openLab({ hosts: 2 })
    nodes = await startCluster(lab)
  })
  after(() => lab?.close())

  test('cannot tell a partition from a dead host, and say so', async () => {
    await lab.cut({ host: 'h2', how: 'link' })
    for (const node of nodes) {
      const partition = await untilPartition(node, { split: true, seen: 1, known: 2 })
      assert.equal(partition.isolated, false)
    }
    await Promise.all(
      nodes.map((node) =>
        eventually(
          async () => {
            const status = await node.inside('serfnode', 'status')
            assert.match(
              status,
              /this node sees 1 of 2 members; \S+ unreachable for \d+s \(no answer\)/,
            )
          },
          { every: 500 },
        ),
      ),
    )
    await lab.heal()
    await untilConnected(nodes)
  })
})
