// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { startSerf } from '../../support/serf.ts'

test('a killed serf is listed as failed until it is forced to leave', async () => {
  await using survivor = await startSerf()
  await using victim = await startSerf()
  using serf = await connectSerf({ port: survivor.rpcPort })
  await serf.join([victim.address])
  victim.kill()
  const waitForStatus = async (status: string | undefined) =>
    eventually(async () => {
      const [member] = await serf.membersFiltered({ name: victim.name })
      assert.equal(member?.status, status)
    })
  await waitForStatus('failed')
  await serf.forceLeave(victim.name)
  await waitForStatus('left')
  await serf.forceLeave(victim.name, { prune: true })
  await waitForStatus(undefined)
})
