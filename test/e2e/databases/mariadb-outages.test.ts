// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { findWriter, MARIADB } from '../../support/lab/mariadb-recipe.ts'
import {
  openReplicatedDatabase,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'

describe('the MariaDB recipe loses no acknowledged write in an outage', { skip: noLab() }, () => {
  let app: ReplicatedDatabase

  const killAll = (servers: LabHost[]) => Promise.all(servers.map(({ name }) => app.lab.kill(name)))

  before(async () => {
    app = await openReplicatedDatabase(MARIADB)
    await app.start()
  })
  after(() => app?.close())

  // The role goes to the member that has run longest, so each host dies as the writer.
  test('each host loses power in turn, and its return does not move the writer', async () => {
    const killed = new Set<LabHost>()
    for (const _ of app.servers) {
      const writer = await findWriter(app)
      const others = app.except(writer)
      await app.measure(`the writer's host loses power`, others, () => app.lab.kill(writer.name))
      const successor = await findWriter(app, others[0])
      await app.measure('it returns', others, async () => {
        await app.boot(writer)
        await app.untilWhole()
      })
      assert.equal(await findWriter(app), successor)
      killed.add(writer)
    }
    assert.equal(killed.size, 3)
    await app.assertNothingLost()
  })

  test("the writer's host is cut off, and its side confirms nothing", async () => {
    const writer = await findWriter(app)
    let cutAt = 0
    await app.measure(`the writer's host is cut off`, app.except(writer), async () => {
      await app.lab.cut({ host: writer.name })
      cutAt = Date.now()
    })
    const readLog = async () =>
      (await writer.tryExec(['docker', 'logs', await app.containerOn(writer, 'db')])).stderr
    await untilMatch(readLog, /has lost the majority[\s\S]*db: waits: the data of/)
    const confirmed = app.writes().filter(({ host, sent }) => host === writer.name && sent > cutAt)
    assert.deepEqual(confirmed, [])
    await app.measure('the cut heals', app.except(writer), async () => {
      await app.lab.heal()
      await app.untilWhole()
    })
    assert.notEqual(await findWriter(app), writer)
    await app.assertNothingLost()
  })

  test('all hosts lose power, and the database recovers unaided', async () => {
    await app.measure('all hosts lose power', app.servers, async () => {
      await killAll(app.servers)
      await Promise.all(app.servers.map(app.boot))
    })
    await app.untilWhole()
    await app.assertNothingLost()
  })

  test('two wiped members found no database, and the log names the way out', async () => {
    const wiped = app.except(await findWriter(app))
    await killAll(wiped)
    for (const server of wiped) await app.wipeVolumes(server, /^shop_mariadb/)
    await Promise.all(wiped.map(app.boot))
    const advice = /is missing.*run: serfnode (exec db\.\d db-recover start-here)/
    const log = await untilMatch(() => app.serfnode('logs', 'db', '--tail', '3'), advice)
    await assert.rejects(app.sql('select 1;'))
    await app.serfnode(...(advice.exec(log)?.[1] ?? '').split(' '))
    await app.untilWhole()
    await app.assertNothingLost()
  })
})
