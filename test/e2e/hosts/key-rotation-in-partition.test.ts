// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, publishedAt, startNode, untilStatuses } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const TOKEN_FILE = '/srv/cluster.token'

const holdersByEpoch = async (node: LabNode): Promise<Record<string, number>> => {
  const { keys } = JSON.parse(await node.inside('serfnode', 'keys', '--json'))
  return Object.fromEntries(
    keys.map(({ epoch, members }: { epoch: number; members: number }) => [epoch, members]),
  )
}

const untilHolders = (node: LabNode, expected: Record<string, number>) =>
  eventually(async () => assert.deepEqual(await holdersByEpoch(node), expected, node.host.name), {
    every: 500,
  })

describe('rotating the gossip key while one of three hosts is partitioned', {
  skip: noLab(),
}, () => {
  let lab: Lab
  let nodes: LabNode[] = []

  before(async () => {
    lab = await openLab({ hosts: 3 })
    const start = (name: string, args: string[], env: Record<string, string>) => {
      const host = lab.host(name)
      const published = publishedAt(host)
      return startNode(host, {
        role: name,
        args: [...published.args, '-p', '7947:7947', ...args],
        env: { ...published.env, ...env },
      })
    }
    const one = await start('h1', [], {})
    await one.inside('/me')
    const token = await one.inside('serfnode', 'token')
    nodes = [one]
    for (const name of ['h2', 'h3']) {
      await lab.host(name).write(TOKEN_FILE, token)
      const secret = ['-v', `${TOKEN_FILE}:/run/secrets/serfnode_token:ro`]
      nodes.push(await start(name, secret, { PEER: lab.host('h1').address }))
    }
    const alive = Object.fromEntries(lab.hosts.map(({ address }) => [address, 'alive']))
    for (const node of nodes) await untilStatuses(node, alive)
  })
  after(() => lab?.close())

  test('switches the other two, which keep the old key and name the missing member', async () => {
    const [one, two] = nodes as [LabNode, LabNode]
    await lab.cut({ host: 'h3', how: 'input' })
    const { address } = lab.host('h3')
    await eventually(
      async () => {
        const third = (await one.members()).find((member) => member.address === address)
        assert.equal(third?.status, 'failed')
      },
      { every: 500 },
    )
    const output = await one.inside('serfnode', 'keys', 'rotate')
    assert.match(output, /epoch 1: in use by all 2 members/)
    assert.match(output, /the older key is kept until these members are back or have left: .*h3/)
    await untilHolders(two, { 0: 2, 1: 2 })
    await eventually(
      async () => {
        const status = await one.inside('serfnode', 'status')
        assert.match(status.replace(/\s+/g, ' '), /key of epoch 0 is kept.* until .*h3/)
      },
      { every: 500 },
    )
  })

  test('gives the third the new key when the partition heals, and removes the old one', async () => {
    await lab.heal()
    const alive = Object.fromEntries(lab.hosts.map(({ address }) => [address, 'alive']))
    for (const node of nodes) await untilStatuses(node, alive)
    for (const node of nodes) await untilHolders(node, { 1: 3 })
    // Another node may have removed the key. This one notices at its next check.
    await eventually(
      async () =>
        assert.doesNotMatch((await nodes[0]?.inside('serfnode', 'status')) ?? '', /is kept/),
      { every: 500 },
    )
  })
})
