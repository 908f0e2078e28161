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

const eventsOf = async (node: LabNode): Promise<{ type: string; names: string[] }[]> => {
  const text = await node.inside('serfnode', 'events', '--json')
  const events: { type: string; members?: { name: string }[] }[] = JSON.parse(
    `[${text.split('\n').filter(Boolean).join(',')}]`,
  )
  return events
    .filter(({ type }) => type === 'split' || type === 'healed')
    .map(({ type, members = [] }) => ({ type, names: members.map(({ name }) => name) }))
}

describe('three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let nodes: LabNode[] = []
  const at = (n: number): LabNode => {
    const node = nodes[n]
    if (!node) throw new RangeError(`no node ${n}`)
    return node
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    nodes = await startCluster(lab)
  })
  after(() => lab?.close())

  for (const how of ['input', 'output', 'link'] as const) {
    test(`know that one is cut off (${how}), itself too, and that it is back`, async () => {
      await lab.cut({ host: 'h3', how })
      await untilPartition(at(2), { isolated: true, seen: 1, known: 3 })
      const others = await Promise.all(
        [at(0), at(1)].map((node) =>
          untilPartition(node, { split: true, isolated: false, seen: 2, known: 3 }),
        ),
      )
      for (const partition of others) {
        assert.equal(partition.missing.length, 1)
        assert.match(partition.missing[0]?.name ?? '', /^n3-/)
      }
      const status = (n: number) => at(n).inside('serfnode', 'status')
      await untilMatch(
        () => status(0),
        /this node sees 2 of 3 members; n3-\S+ last seen \d+s ago, (cut or dead|not reached)/,
      )
      await untilMatch(() => status(2), /this node itself is cut off/)
      await lab.heal()
      await untilConnected(nodes)
    })
  }

  test('have told their handlers, once a cut', async () => {
    await eventually(async () => {
      const told = await eventsOf(at(0))
      assert.deepEqual(
        told.map(({ type }) => type),
        ['split', 'healed', 'split', 'healed', 'split', 'healed'],
      )
      for (const { names } of told) assert.match(names.join(), /^n3-[^,]+$/)
    })
    await untilEqual(async () => (await eventsOf(at(2))).at(-1)?.type, 'healed')
  })

  test('know of a cut that only one of them has, and that the third still hears both', async () => {
    await lab.cut({ host: 'h3', how: 'input', from: ['h1'] })
    const partition = await untilPartition(at(0), { split: true, seen: 2 })
    assert.deepEqual([partition.isolated, partition.missing.length], [false, 1])
    await untilPartition(at(1), { split: false })
    await lab.heal()
    await untilConnected(nodes)
  })

  test('do not take one for cut off that stopped as it should', async () => {
    await lab.host('h3').docker('stop', at(2).container)
    await untilConnected([at(0), at(1)])
    assert.equal((await eventsOf(at(0))).length % 2, 0)
    await lab.host('h3').docker('start', at(2).container)
    await untilConnected(nodes)
  })

  test('miss one whose power is cut, and have it back', async () => {
    await lab.kill('h3')
    await untilPartition(at(0), { split: true, seen: 2 })
    // Until Serf is sure, others might still hear of it.
    await eventually(async () =>
      assert.equal((await readPartition(at(0))).missing[0]?.state, 'cut or dead'),
    )
    await lab.boot('h3')
    await lab.host('h3').docker('start', at(2).container)
    await untilConnected(nodes)
  })
})
