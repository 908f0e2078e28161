// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  resolveFromHostsFile,
  testCluster,
  untilMembers,
  untilResolved,
} from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'

/** Time for many kills. */
const AGAIN_MS = 600_000

/**
 * Kills the victim, and waits until its name is gone while Serf still lists it as alive. Serf needs five
 * seconds at least; on a busy machine they may be over before we have looked, and it is killed again.
 */
const killedBeforeSerfKnows = (victim: string, witnesses: readonly string[]): Promise<void> =>
  eventually(
    async () => {
      await docker('start', victim)
      for (const node of witnesses) {
        await eventually(async () =>
          assert.notEqual(await resolveFromHostsFile(node, 'victim'), undefined),
        )
      }
      await docker('kill', victim)
      await Promise.all(witnesses.map((node) => untilResolved(node, 'victim', undefined)))
      const members = await inside(witnesses[0] ?? '', 'serf', 'members')
      assert.match(members, /victim\S*\s+\S+\s+alive/)
    },
    { within: AGAIN_MS },
  )

describe('a node whose container is killed', () => {
  const cluster = testCluster('killed')
  let witnesses: string[] = []
  let victim = ''
  const goneOrBack = (address: string | undefined) =>
    Promise.all(witnesses.map((node) => untilResolved(node, 'victim', address)))

  before(async () => {
    witnesses = [await cluster.start('one'), await cluster.start('two')]
    victim = await cluster.start('victim', { role: 'victim' })
    await untilMembers(victim, 3)
    await goneOrBack(await containerAddress(victim))
  })
  after(() => cluster[Symbol.dispose]())

  test('is out of the hosts files of its engine long before Serf misses it', async () => {
    await killedBeforeSerfKnows(victim, witnesses)
  })

  test('is found again when it is started, at another address too', async () => {
    // Takes the address that the victim had.
    const heir = await cluster.start('heir', { role: 'heir' })
    await docker('start', victim)
    const address = await containerAddress(victim)
    await goneOrBack(address)
    await untilMembers(victim, 4)
    await goneOrBack(address)
    await untilResolved(victim, 'heir', await containerAddress(heir))
  })
})

describe('a node that other hosts reach, by its relay, whose container is killed', () => {
  const cluster = testCluster('killed-hosts')
  const env = { SERFNODE_REACH: 'hosts' }
  after(() => cluster[Symbol.dispose]())

  test('is out of the hosts files of its engine long before Serf misses it', async () => {
    const witness = await cluster.start('one', { env })
    const victim = await cluster.start('victim', { role: 'victim', env })
    await untilMembers(victim, 2)
    await untilMembers(witness, 2)
    await killedBeforeSerfKnows(victim, [witness])
  })
})
