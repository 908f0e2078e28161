// @test tier=slow needs=docker long

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilReceivingEvents } from '../../support/event-readiness.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { startCluster, untilConnected, untilPartition } from '../../support/lab/cluster.ts'
import { nodeFingerprints } from '../../support/lab/fingerprint.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { untilNames, untilSameCatalogs } from '../../support/lab/name-resolution.ts'
import type { LabNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

/** Serf is sure only after 38 s that several of five are gone. */
const SPLIT_MS = 180_000
/** Five engines start at once, on one machine. */
const BOOTED_MS = 180_000

const HANDLER = '#!/bin/sh\necho "deployed $(cat)"\n'
const YML = JSON.stringify({
  children: { app: { image: IMAGE, entrypoint: ['sleep', '1d'], init: true } },
})
const ARGS = [
  '--restart',
  'always',
  '-v',
  '/srv/handlers:/handlers:ro',
  '-v',
  '/srv/serfnode.yml:/serfnode.yml:ro',
]

const raise = (node: LabNode, payload: string) =>
  node.inside('serfnode', 'event', 'deploy', payload)

/** Waits until the handler of each has heard it. */
const untilHeard = (nodes: readonly LabNode[], payload: string) =>
  eventually(
    async () => {
      for (const node of nodes) {
        assert.match(await node.log(), new RegExp(`deployed ${payload}\\b`), node.container)
      }
    },
    { every: 300 },
  )

describe('five hosts', { skip: noLab() }, () => {
  let lab: Lab
  let nodes: LabNode[] = []
  let lives: string[] = []

  const runningChildren = async (): Promise<string[]> => {
    const line = ['ps', '--filter', 'name=app_app_', '--format', '{{.Names}}']
    return Promise.all(lab.hosts.map((host) => host.docker(...line)))
  }
  /** The roles at their hosts, for a part that reaches those of `hosts` only. */
  const namesOf = (hosts: readonly LabNode[]) =>
    Object.fromEntries(
      nodes.map((node) => {
        const isThere = hosts.includes(node)
        return [node.container, isThere ? node.host.address : undefined]
      }),
    )
  const untouched = async () => assert.deepEqual(await nodeFingerprints(nodes, ['app']), lives)
  const untilOneAgain = async () => {
    await lab.heal()
    await untilConnected(nodes)
    await untilNames(nodes, namesOf(nodes))
    await untilSameCatalogs(nodes, nodes.length)
    await untouched()
  }

  before(async () => {
    lab = await openLab({ hosts: 5 })
    await Promise.all(
      lab.hosts.map(async (host) => {
        await host.write('/srv/handlers/user.deploy.sh', HANDLER)
        await host.write('/srv/serfnode.yml', YML)
        await host.exec(['chmod', '-R', '755', '/srv/handlers'])
      }),
    )
    nodes = await startCluster(lab, { args: ARGS })
    await untilNames(nodes, namesOf(nodes))
    await eventually(async () => {
      assert.deepEqual(
        await runningChildren(),
        nodes.map(({ container }) => `app_app_${container}`),
      )
    })
    lives = await nodeFingerprints(nodes, ['app'])
  })
  after(() => lab?.close())

  for (const [one, other] of [
    [2, 3],
    [1, 4],
  ] as const) {
    test(`cut in ${one} and ${other} go on on both sides, and are one again`, async () => {
      const sides = [nodes.slice(0, one), nodes.slice(one)]
      const [left, right] = sides.map((side) => side.map(({ host }) => host.name))
      await lab.split(left ?? [], right ?? [])
      await Promise.all(
        sides.map(async (side, at) => {
          // Who is with less than half of the others knows that it is he who is cut off.
          const isolated = at === 0
          const wanted = { split: true, isolated, seen: side.length, known: nodes.length }
          await Promise.all(side.map((node) => untilPartition(node, wanted, SPLIT_MS)))
          await untilNames(side, namesOf(side))
          const [first] = side
          if (first) await raise(first, `${one}-${other}-${at}`)
          await untilHeard(side, `${one}-${other}-${at}`)
        }),
      )
      await untouched()
      await untilOneAgain()
    })
  }

  for (const percent of [20, 40]) {
    test(`that lose ${percent} % of all packets touch no child, and are whole again`, async () => {
      await lab.loss(percent)
      const [one, last] = [nodes[0], nodes.at(-1)]
      assert.ok(one && last)
      const payloads = Array.from({ length: 8 }, (_, at) => `loss-${percent}-${at}`)
      const events = payloads.map((payload) => `serfnode event deploy ${payload}; sleep 1`)
      await Promise.all([
        one.inside('sh', '-ec', events.join('\n')),
        last.inside('sh', '-ec', 'for i in 1 2 3 4; do serfnode event noise; sleep 2; done'),
      ])
      await untouched()
      await untilOneAgain()
      for (const payload of payloads) await untilHeard(nodes, payload)
    })
  }

  test('that lose power all at once are whole again, with children and handlers', async () => {
    await Promise.all(lab.hosts.map(({ name }) => lab.kill(name)))
    await Promise.all(lab.hosts.map(({ name }) => lab.boot(name)))
    await untilConnected(nodes, BOOTED_MS)
    await untilNames(nodes, namesOf(nodes))
    await untilSameCatalogs(nodes, nodes.length)
    await eventually(async () => {
      assert.deepEqual(
        await runningChildren(),
        nodes.map(({ container }) => `app_app_${container}`),
      )
    })
    const [, two] = nodes
    assert.ok(two)
    for (const { host, container } of nodes) await untilReceivingEvents(host.docker, [container])
    await raise(two, 'booted')
    await untilHeard(nodes, 'booted')
  })
})
