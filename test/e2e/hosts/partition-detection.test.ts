// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import {
  readPartition,
  startCluster,
  untilConnected,
  untilPartition,
} from '../../support/lab/cluster.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import type { LabNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const partitionEvents = async (node: LabNode): Promise<{ type: string; names: string[] }[]> => {
  const text = await node.inside('serfnode', 'events', '--json')
  const events: { type: string; members?: { name: string }[] }[] = JSON.parse(
    `[${text.split('\n').filter(Boolean).join(',')}]`,
  )
  return events
    .filter(({ type }) => type === 'split' || type === 'healed')
    .map(({ type, members = [] }) => ({ type, names: members.map(({ name }) => name) }))
}

describe('partition detection on three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let nodes: LabNode[] = []
  const nodeAt = (index: number): LabNode => {
    const node = nodes[index]
    if (!node) throw new RangeError(`no node ${index}`)
    return node
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    nodes = await startCluster(lab)
  })
  after(() => lab?.close())

  for (const how of ['input', 'output', 'link'] as const) {
    test(`notices on all nodes that one is isolated (${how}), and that it is back`, async () => {
      await lab.cut({ host: 'h3', how })
      await untilPartition(nodeAt(2), { isolated: true, seen: 1, known: 3 })
      const others = await Promise.all(
        [nodeAt(0), nodeAt(1)].map((node) =>
          untilPartition(node, { split: true, isolated: false, seen: 2, known: 3 }),
        ),
      )
      for (const partition of others) {
        assert.equal(partition.missing.length, 1)
        assert.match(partition.missing[0]?.name ?? '', /^n3-/)
      }
      const status = (index: number) => nodeAt(index).inside('serfnode', 'status')
      await untilMatch(
        () => status(0),
        /this node sees 2 of 3 members; n3-\S+ unreachable for \d+s \((no answer|only other members reach it)\)/,
      )
      await untilMatch(() => status(2), /this node itself is isolated/)
      await lab.heal()
      await untilConnected(nodes)
    })
  }

  test('emits one split and one healed event per partition', async () => {
    await eventually(async () => {
      const events = await partitionEvents(nodeAt(0))
      assert.deepEqual(
        events.map(({ type }) => type),
        ['split', 'healed', 'split', 'healed', 'split', 'healed'],
      )
      for (const { names } of events) assert.match(names.join(), /^n3-[^,]+$/)
    })
    await untilEqual(async () => (await partitionEvents(nodeAt(2))).at(-1)?.type, 'healed')
  })

  test('notices a partition between two hosts while the third reaches both', async () => {
    await lab.cut({ host: 'h3', how: 'input', from: ['h1'] })
    const partition = await untilPartition(nodeAt(0), { split: true, seen: 2 })
    assert.deepEqual([partition.isolated, partition.missing.length], [false, 1])
    await untilPartition(nodeAt(1), { split: false })
    await lab.heal()
    await untilConnected(nodes)
  })

  test('does not count a node that stopped cleanly as missing', async () => {
    await lab.host('h3').docker('stop', nodeAt(2).container)
    await untilConnected([nodeAt(0), nodeAt(1)])
    assert.equal((await partitionEvents(nodeAt(0))).length % 2, 0)
    await lab.host('h3').docker('start', nodeAt(2).container)
    await untilConnected(nodes)
  })

  test('notices a power loss, and the return of the host', async () => {
    await lab.kill('h3')
    await untilPartition(nodeAt(0), { split: true, seen: 2 })
    // Until Serf confirms the failure, other members might still reach it.
    await eventually(async () =>
      assert.equal((await readPartition(nodeAt(0))).missing[0]?.state, 'cut or dead'),
    )
    await lab.boot('h3')
    await lab.host('h3').docker('start', nodeAt(2).container)
    await untilConnected(nodes)
  })
})
