// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  resolveFromHostsFile,
  testCluster,
  untilResolved,
} from '../../support/cluster.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'

describe('a node that reuses the address of a killed node', () => {
  const cluster = testCluster('address')
  const network = cluster.cluster
  const args = ['--network', network, '--ip', '10.213.77.9']
  before(async () => {
    await tryDocker(['network', 'rm', network])
    await docker('network', 'create', '--subnet', '10.213.77.0/28', network)
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await docker('network', 'rm', network)
  })

  test('resolves at once, and the name of the killed node no longer does', async () => {
    const witness = await cluster.start('witness', { args: ['--network', network] })
    const dead = await cluster.start('dead', { role: 'dead', args })
    const address = await containerAddress(dead)
    await untilResolved(witness, 'dead', address)

    await docker('rm', '-fv', dead)
    const successor = await cluster.start('heir', { role: 'heir', args })
    assert.equal(await containerAddress(successor), address)
    // Check both in one read: a moment later Serf has noticed the failure too.
    const hosts = await eventually(
      async () => {
        const text = await inside(witness, 'cat', '/etc/hosts')
        if (!/ heir\s/.test(text)) throw new Error(`heir is not in ${text}`)
        return text
      },
      { every: 50 },
    )
    assert.doesNotMatch(hosts, / dead\s/)
    await untilResolved(witness, 'heir', address)
    await untilResolved(successor, 'heir', address)
    assert.equal(await resolveFromHostsFile(successor, 'dead'), undefined)
  })
})
