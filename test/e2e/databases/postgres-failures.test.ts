// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual } from '../../support/eventually.ts'
import { findPrimary, POSTGRES, sqlInMember } from '../../support/lab/postgres-recipe.ts'
import {
  openReplicatedDatabase,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'

describe('PostgreSQL loses no acknowledged write when hosts fail', { skip: noLab() }, () => {
  let app: ReplicatedDatabase

  before(async () => {
    app = await openReplicatedDatabase(POSTGRES)
    await app.start()
  })
  after(() => app?.close())

  test('each host loses power in turn', async () => {
    for (const server of app.servers) {
      const role = (await findPrimary(app)) === server ? 'the primary' : 'a standby'
      const others = app.except(server)
      await app.measure(`${role} loses power`, others, () => app.lab.kill(server.name))
      await app.assertNothingLost(others[0])
      await app.measure('it returns', others, async () => {
        await app.boot(server)
        await app.untilWhole()
      })
    }
    await app.assertNothingLost()
  })

  test("the primary's host is cut off, and its side confirms nothing", async () => {
    const primary = await findPrimary(app)
    const others = app.except(primary)
    let cutAt = 0
    await app.measure('the primary is cut off', others, async () => {
      await app.lab.split(
        [primary.name],
        others.map(({ name }) => name),
      )
      cutAt = Date.now()
    })
    await untilEqual(() => sqlInMember(app, primary, 'select pg_is_in_recovery()'), 't')
    assert.deepEqual(
      app.writes().filter(({ host, sent }) => host === primary.name && sent > cutAt),
      [],
    )
    await app.measure('the cut heals', others, async () => {
      await app.lab.heal()
      await app.untilWhole()
    })
    await app.assertNothingLost()
  })

  test('all hosts lose power, and it recovers unaided', async () => {
    await app.measure('all hosts lose power', app.servers, async () => {
      await Promise.all(app.servers.map(({ name }) => app.lab.kill(name)))
      await Promise.all(app.servers.map(app.boot))
    })
    await app.untilWhole()
    await app.assertNothingLost()
  })
})
