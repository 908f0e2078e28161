// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { commandOn } from '../../support/lab/command.ts'
import { POSTGRES } from '../../support/lab/postgres-recipe.ts'
import { type LabReboots, REBOOT_FLAGS, serveReboots } from '../../support/lab/reboots.ts'
import {
  openReplicatedDatabase,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'

describe('the hosts of a replicated PostgreSQL reboot in turn', { skip: noLab() }, () => {
  let app: ReplicatedDatabase
  let reboots: LabReboots

  before(async () => {
    app = await openReplicatedDatabase(POSTGRES)
    reboots = serveReboots(app.lab, app.boot)
    await app.start()
  })
  after(() => reboots?.close().finally(app.close))

  test('no row is lost, also if the command knows only one host', async () => {
    const argv = [
      '-H',
      `ssh://root@${app.lab.host('h1').address}`,
      'host',
      'reboot',
      ...REBOOT_FLAGS,
    ]
    const plan = await eventually(() => app.serfnode(...argv, '--dry-run'), { every: 2_000 })
    assert.match(plan, /shop\/db pauses while another member becomes its primary/)
    assert.match(plan, /shop\/etcd goes on with its other members/)
    const since = Date.now()
    const env = { HOME: '/srv/home/root', TMPDIR: '/srv' }
    const { code, stderr } = await commandOn(app.laptop, [...argv, '--yes'], env, 900_000)
    assert.equal(code, 0, stderr)
    assert.deepEqual(reboots.seen, ['h2', 'h3', 'h1'])
    // The engine's own verdict comes up to one interval of the health check later.
    for (const server of app.servers)
      await server.docker('exec', await server.docker('ps', '-qf', 'name=shop-db'), 'is-ready')
    await app.untilWriting()
    await app.assertNothingLost()
    const times = app.writes().flatMap(({ sent }) => (sent > since ? sent : []))
    const gaps = times.sort((a, b) => a - b).map((at, index) => at - (times[index - 1] ?? since))
    console.log(`three reboots: no writes for ${(Math.max(...gaps) / 1000).toFixed(1)} s`)
  })
})
