// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { findPrimary, POSTGRES } from '../../support/lab/postgres-recipe.ts'
import {
  openReplicatedDatabase,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'

describe('PostgreSQL fills members that have lost their data', { skip: noLab() }, () => {
  let app: ReplicatedDatabase

  /** `db.2`, for the member on a server. */
  const memberOn = async (server: LabHost, service: string): Promise<string> =>
    `${service}.${(await untilMatch(() => app.containerOn(server, service), /\d$/)).at(-1)}`
  const untilLogged = (service: string, line: RegExp) =>
    untilMatch(async () => (await app.trySerfnode('logs', '--tail', '300', service)).output, line)

  before(async () => {
    app = await openReplicatedDatabase(POSTGRES)
    await app.start()
  })
  after(() => app?.close())

  test('a dead host is replaced by host rm --replace', async () => {
    const dead = await findPrimary(app)
    const others = app.except(dead)
    await app.disableRestarts(dead)
    await app.measure('the primary loses power', others, () => app.lab.kill(dead.name))
    await app.bootEmpty(dead)
    await app.measure('host rm --replace', others, () => app.replace(dead))
    await app.assertNothingLost()
  })

  test('a standby runs clients against the primary, and takes a new copy when asked', async () => {
    const [standby] = app.except(await findPrimary(app)) as [LabHost]
    const member = await memberOn(standby, 'db')
    const ask = ['on-primary', 'psql', '-Atc', 'select pg_is_in_recovery()']
    assert.equal((await app.trySerfnode('exec', member, ...ask)).stdout, 'f\n')
    await app.serfnode('exec', member, 'touch', '/data/postgres/old-copy')
    const name = await app.containerOn(standby, 'db')
    await app.serfnode('exec', 'db', 'patronictl', 'reinit', '--force', 'db', name)
    await untilMatch(
      () => app.serfnode('exec', member, 'ls', '/data/postgres'),
      /^(?!.*old-copy).*standby\.signal/s,
    )
    await app.untilWhole()
  })

  test('two wiped hosts found no empty database, and the commands in the log recover it', async () => {
    const primary = await findPrimary(app)
    const [survivor, other] = app.except(primary) as [LabHost, LabHost]
    // Without the other standby, each commit is on the survivor.
    await app.lab.kill(other.name)
    await app.untilWriting([primary, survivor])
    await app.lab.kill(primary.name)
    const lostAt = Date.now()
    for (const server of [primary, other]) {
      await app.wipeVolumes(server, /^shop_(db|etcd)-member/)
      await app.boot(server)
    }
    await untilLogged('etcd', /is empty, and the others have no quorum.*start-alone/)
    const refusal = await app.trySerfnode('exec', await memberOn(other, 'etcd'), 'start-alone')
    assert.match(refusal.output, /nothing was changed: shop-etcd-\d has data/)
    await app.serfnode('exec', await memberOn(survivor, 'etcd'), 'start-alone')
    const member = await memberOn(survivor, 'db')
    await untilLogged('db', new RegExp(`may lack commits.*serfnode exec ${member} promote-anyway`))
    await untilMatch(async () => (await app.trySerfnode('ps')).output, /may lack commits/)
    assert.deepEqual(
      app.writes().filter(({ sent }) => sent > lostAt),
      [],
    )
    await app.serfnode('exec', member, 'promote-anyway')
    await app.untilWhole()
    await app.assertNothingLost()
  })
})
