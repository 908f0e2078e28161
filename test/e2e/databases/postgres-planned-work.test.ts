// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { findPrimary, POSTGRES, readTimeline } from '../../support/lab/postgres-recipe.ts'
import {
  openReplicatedDatabase,
  PROJECT,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'

describe('PostgreSQL grows from one host, and is updated and drained', { skip: noLab() }, () => {
  let app: ReplicatedDatabase
  let h1: LabHost

  const writeRevision = (REVISION: string) =>
    app.writeProject({ db: { environment: { REVISION } }, etcd: { environment: { REVISION } } })
  const runIn = async (server: LabHost, service: string, ...line: string[]) =>
    server.tryExec(['docker', 'exec', await app.containerOn(server, service), ...line])
  const readRevisions = (servers: readonly LabHost[]) =>
    Promise.all(
      servers.map(async (server) =>
        (await runIn(server, 'db', 'printenv', 'REVISION')).stdout.trim(),
      ),
    )

  before(async () => {
    app = await openReplicatedDatabase(POSTGRES)
    h1 = app.lab.host('h1')
    await app.start([h1])
  })
  after(() => app?.close())

  test('one member works alone, also after a restart', async () => {
    await app.measure('the only member restarts', [h1], () => app.serfnode('restart', 'db'))
    await app.assertNothingLost()
  })

  test('it grows to three, and commits then wait for a second member', async () => {
    await app.measure('growth to three', [h1], async () => {
      await app.serfnode('host', 'add', ...app.except(h1).map(({ address }) => address))
      await app.serfnode('up')
      await app.untilWhole()
    })
    const standbys = 'ANY 1 ("shop-db-2","shop-db-3")'
    await untilEqual(() => app.sql('show synchronous_standby_names;'), standbys)
    for (const db of ['db.2', 'db.3']) await app.serfnode('stop', db, '--allow-outage')
    await untilEqual(() => app.sql('show synchronous_standby_names;'), 'ANY 1 (no_standby)')
    const waiting = "select count(*) from pg_stat_activity where wait_event = 'SyncRep';"
    await untilEqual(() => app.sql(waiting), '3')
    await app.serfnode('start', 'db')
    await app.untilWhole()
    await app.assertNothingLost()
  })

  test('only db reaches etcd', async () => {
    for (const server of app.servers) {
      const found = await runIn(server, 'db', 'getent', 'hosts', 'shop-etcd-1')
      for (const target of ['etcd', 'shop-etcd-1', found.stdout.split(' ')[0]]) {
        const line = ['curl', '-fsm3', '--noproxy', '*', `http://${target}:2379/version`]
        assert.equal((await runIn(server, 'db', ...line)).code, 0, `${target} from db`)
        assert.notEqual((await runIn(server, 'client', ...line)).code, 0, `${target} from client`)
      }
    }
  })

  test('a rolling update of db and etcd, with new passwords, moves the primary once', async () => {
    const timeline = await readTimeline(app)
    await writeRevision('two')
    for (const role of ['replication', 'rewind']) {
      await app.sql(`alter role patroni_${role} password 'new';`)
      const line = `PATRONI_${role.toUpperCase()}_PASSWORD=new`
      await app.laptop.exec(['sh', '-c', `echo ${line} >>${PROJECT}/.env`])
    }
    await app.measure('a rolling update', app.servers, async () => {
      await app.serfnode('up')
      await app.untilWhole()
    })
    assert.deepEqual(await readRevisions(app.servers), ['two', 'two', 'two'])
    assert.equal(await readTimeline(app), timeline + 1)
    await app.assertNothingLost()
  })

  test("a drain of the primary's host hands the role over", async () => {
    const primary = await findPrimary(app)
    const others = app.except(primary)
    await app.measure('a drain', others, () => app.serfnode('host', 'drain', primary.name))
    assert.equal(await app.containerOn(primary, 'db'), '')
    await app.serfnode('host', 'undrain', primary.name)
    await app.untilWhole()
    await app.assertNothingLost()
  })

  test('an update waits while a host is down, and says so', async () => {
    const [down] = app.except(await findPrimary(app)) as [LabHost]
    const others = app.except(down)
    await app.lab.kill(down.name)
    await untilMatch(async () => (await app.trySerfnode('host', 'ls')).stdout, /unreachable/)
    await app.writeProject({
      db: { environment: { REVISION: 'three' } },
      etcd: { environment: { REVISION: 'two' } },
    })
    await app.measure('an update that waits', others, async () => {
      const { code, output } = await app.trySerfnode('up')
      assert.notEqual(code, 0, output)
      assert.match(output, /update waits for db\.\d/)
    })
    assert.deepEqual(await readRevisions(others), ['two', 'two'])
    await app.boot(down)
    await eventually(async () =>
      assert.deepEqual(await readRevisions(app.servers), ['three', 'three', 'three']),
    )
    await app.untilWhole()
    await app.assertNothingLost()
  })
})
