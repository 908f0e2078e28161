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

/** Time for many attempts. */
const RETRY_FOR_MS = 600_000

/**
 * Kills the victim and asserts that its name is gone while Serf still lists it as alive. Serf needs at least
 * five seconds. On a busy machine they may pass before we have checked, and then this tries again.
 */
const assertRemovedBeforeSerfNotices = (
  victim: string,
  witnesses: readonly string[],
): Promise<void> =>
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
    { within: RETRY_FOR_MS },
  )

describe('a node whose container is killed', () => {
  const cluster = testCluster('killed')
  let witnesses: string[] = []
  let victim = ''
  const untilVictimResolves = (address: string | undefined) =>
    Promise.all(witnesses.map((node) => untilResolved(node, 'victim', address)))

  before(async () => {
    witnesses = [await cluster.start('one'), await cluster.start('two')]
    victim = await cluster.start('victim', { role: 'victim' })
    await untilMembers(victim, 3)
    await untilVictimResolves(await containerAddress(victim))
  })
  after(() => cluster[Symbol.dispose]())

  test('leaves the hosts files of its engine before Serf detects the failure', async () => {
    await assertRemovedBeforeSerfNotices(victim, witnesses)
  })

  test('resolves again after a start, even at another address', async () => {
    // Takes the address that the victim had.
    const successor = await cluster.start('heir', { role: 'heir' })
    await docker('start', victim)
    const address = await containerAddress(victim)
    await untilVictimResolves(address)
    await untilMembers(victim, 4)
    await untilVictimResolves(address)
    await untilResolved(victim, 'heir', await containerAddress(successor))
  })
})

describe('a killed node that other hosts reach through its relay', () => {
  const cluster = testCluster('killed-hosts')
  const env = { SERFNODE_REACH: 'hosts' }
  after(() => cluster[Symbol.dispose]())

  test('leaves the hosts files of its engine before Serf detects the failure', async () => {
    const witness = await cluster.start('one', { env })
    const victim = await cluster.start('victim', { role: 'victim', env })
    await untilMembers(victim, 2)
    await untilMembers(witness, 2)
    await assertRemovedBeforeSerfNotices(victim, [witness])
  })
})
