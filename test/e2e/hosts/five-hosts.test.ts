// @test tier=proof needs=docker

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

/** Serf needs 38 s to confirm that several of five members have failed. */
const PARTITION_MS = 180_000
/** Five engines start at once on one machine. */
const BOOT_MS = 180_000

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

const emitDeploy = (node: LabNode, payload: string) =>
  node.inside('serfnode', 'event', 'deploy', payload)

/** Waits until the handler of each node has received the payload. */
const untilHandled = (nodes: readonly LabNode[], payload: string) =>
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
  let fingerprints: string[] = []

  const runningChildren = async (): Promise<string[]> => {
    const line = ['ps', '--filter', 'name=app_app_', '--format', '{{.Names}}']
    return Promise.all(lab.hosts.map((host) => host.docker(...line)))
  }
  /** The expected address of each role on a side of a partition that reaches only `hosts`. */
  const expectedNames = (hosts: readonly LabNode[]) =>
    Object.fromEntries(
      nodes.map((node) => {
        const isReachable = hosts.includes(node)
        return [node.container, isReachable ? node.host.address : undefined]
      }),
    )
  const assertNotRestarted = async () =>
    assert.deepEqual(await nodeFingerprints(nodes, ['app']), fingerprints)
  const healAndConverge = async () => {
    await lab.heal()
    await untilConnected(nodes)
    await untilNames(nodes, expectedNames(nodes))
    await untilSameCatalogs(nodes, nodes.length)
    await assertNotRestarted()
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
    await untilNames(nodes, expectedNames(nodes))
    await eventually(async () => {
      assert.deepEqual(
        await runningChildren(),
        nodes.map(({ container }) => `app_app_${container}`),
      )
    })
    fingerprints = await nodeFingerprints(nodes, ['app'])
  })
  after(() => lab?.close())

  for (const [minority, majority] of [
    [2, 3],
    [1, 4],
  ] as const) {
    test(`partitioned into ${minority} and ${majority} keep working on both sides, and merge again`, async () => {
      const sides = [nodes.slice(0, minority), nodes.slice(minority)]
      const [left, right] = sides.map((side) => side.map(({ host }) => host.name))
      await lab.split(left ?? [], right ?? [])
      await Promise.all(
        sides.map(async (side, index) => {
          // The side with fewer than half of the members knows that it is isolated.
          const isolated = index === 0
          const expected = { split: true, isolated, seen: side.length, known: nodes.length }
          await Promise.all(side.map((node) => untilPartition(node, expected, PARTITION_MS)))
          await untilNames(side, expectedNames(side))
          const [first] = side
          if (first) await emitDeploy(first, `${minority}-${majority}-${index}`)
          await untilHandled(side, `${minority}-${majority}-${index}`)
        }),
      )
      await assertNotRestarted()
      await healAndConverge()
    })
  }

  for (const percent of [20, 40]) {
    test(`with ${percent}% packet loss restart no child, and recover`, async () => {
      await lab.loss(percent)
      const [first, last] = [nodes[0], nodes.at(-1)]
      assert.ok(first && last)
      const payloads = Array.from({ length: 8 }, (_, index) => `loss-${percent}-${index}`)
      const events = payloads.map((payload) => `serfnode event deploy ${payload}; sleep 1`)
      await Promise.all([
        first.inside('sh', '-ec', events.join('\n')),
        last.inside('sh', '-ec', 'for i in 1 2 3 4; do serfnode event noise; sleep 2; done'),
      ])
      await assertNotRestarted()
      await healAndConverge()
      for (const payload of payloads) await untilHandled(nodes, payload)
    })
  }

  test('recover from a power loss of all, with children and handlers', async () => {
    await Promise.all(lab.hosts.map(({ name }) => lab.kill(name)))
    await Promise.all(lab.hosts.map(({ name }) => lab.boot(name)))
    await untilConnected(nodes, BOOT_MS)
    await untilNames(nodes, expectedNames(nodes))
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
    await emitDeploy(two, 'booted')
    await untilHandled(nodes, 'booted')
  })
})
