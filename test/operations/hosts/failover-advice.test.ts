// What a user reads while the host of a database is away, before and after its failover.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { advisePromotion } from '../../../src/views/diagnosis/copy-notes.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { lose } from '../../policies/custody/promoting.ts'
import { FAILOVER, simulateCustody, withStandby } from '../../policies/custody/simulated-custody.ts'
import { commandsOn } from './simulated-commands.ts'

const loseDatabase = async (policy: Parameters<typeof withStandby>[0], ...others: string[]) => {
  const sim = await simulateCustody({ db: withStandby(policy) })
  await lose(sim, 'h1', ...others)
  const advice = advisePromotion(toPlacementView(sim.host('h2').view!, 0), 'shop/db')?.text ?? ''
  return { sim, advice }
}

describe("the advice after the loss of a database's host", () => {
  test('says that waiting for a failover may then lose writes', async (t) => {
    const { sim, advice } = await loseDatabase({ failover: FAILOVER })
    assert.equal(advice, 'to start shop/db on h2 without waiting')
    const plan = await (await commandsOn(t, sim, 'h2')).succeed('host rm h1 --dry-run')
    assert.match(plan, /loses nothing if it is back before the failover/)
  })

  test('promises no failover to a copy without one', async (t) => {
    const { sim, advice } = await loseDatabase({})
    assert.equal(advice, 'to start shop/db on h2')
    const plan = await (await commandsOn(t, sim, 'h2')).succeed('host rm h1 --dry-run')
    assert.match(plan, /that loses nothing$/m)
  })

  test('offers no promotion that would be refused, as in a minority', async () => {
    const { advice } = await loseDatabase({ failover: FAILOVER }, 'h3')
    assert.equal(advice, '')
  })

  test('leads to no deletion while the only copy of the last writes is on that host', async (t) => {
    const { sim } = await loseDatabase({ failover: FAILOVER })
    await sim.run(FAILOVER.after + 30_000)
    const host = await commandsOn(t, sim, 'h2')
    const listing = await host.succeed('ps --services')
    assert.match(listing, /is only in data on h1/)
    assert.doesNotMatch(listing, /volume rm/)
    await host.refuses('volume rm data --yes', /the old data of data is on h1, which is away/)
  })
})
