// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { commandOn } from '../../support/lab/command.ts'
import { type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'
import {
  COPY_STEPS,
  findSides,
  MOVE_STEPS,
  type Side,
  type Step,
  untilOneServes,
  untilStep,
} from './steps.ts'

const VOLUMES = '/var/lib/docker/volumes'

describe('a small disk for the volumes and the state of each node', { skip: noLab() }, () => {
  let app: DatabaseApp
  const resize = (host: LabHost, size: string) =>
    host.exec(['sh', '-ec', `until mount -o remount,size=${size} ${VOLUMES}; do :; done`])
  const fill = (host: LabHost) => resize(host, `$(df --output=used ${VOLUMES} | tail -1 | xargs)k`)

  before(async () => {
    app = await openDatabaseApp(2, ['pg'])
    for (const host of app.hosts)
      await host.exec(['mount', '-t', 'tmpfs', '-o', 'size=2g', 'tmpfs', VOLUMES])
    await app.start()
  })
  after(() => app?.lab.close())

  test('a move to a host without room is refused before anything stops', async () => {
    const { source, target } = await findSides(app)
    const container = await source.docker('ps', '-qf', 'name=shop-pg-1')
    await resize(target, '100m')
    await assert.rejects(
      run(source, 'move', 'pg', target.name),
      /h2 has \S+ free, and the copy needs/,
    )
    await resize(target, '2g')
    await untilOneServes(app)
    assert.equal(await source.docker('ps', '-qf', 'name=shop-pg-1'), container)
  })

  const moveAndFill = async (victim: Side, step: Step) => {
    const sides = await findSides(app)
    const reached = untilStep(sides, step)
    const command = commandOn(sides.source, ['move', 'pg', sides.target.name])
    await reached
    await fill(sides[victim])
    return { ...sides, command, makeRoom: () => resize(sides[victim], '2g') }
  }

  for (const victim of ['source', 'target'] as const) {
    test(`a move is undone if the ${victim} runs full during the live pass`, async () => {
      const { source, command, makeRoom } = await moveAndFill(victim, MOVE_STEPS['live pass'])
      assert.match((await command.finally(makeRoom)).stderr, /no space left/i)
      assert.equal(await untilOneServes(app), source)
    })

    for (const step of ['stop', 'last pass', 'installation'] as const) {
      test(`one complete database is left if the ${victim} runs full at the ${step}`, async () => {
        const { source, command, makeRoom } = await moveAndFill(victim, MOVE_STEPS[step])
        // A move that is undone makes room by itself.
        const readOutcome = async () =>
          Promise.race([command.then(() => 'over'), run(source, 'alerts')])
        await untilMatch(readOutcome, /^over$|disk.* full/).finally(makeRoom)
        await command
        await untilOneServes(app)
        await untilMatch(() => run(source, 'alerts'), /no alert is open/)
      })
    }
  }

  test('a standby copy stays whole while there is no room for the next, which is an alert', async () => {
    const { source, target } = await findSides(app)
    await app.deploy(app.lab.host('h1'), { standby: { every: '5s', max_age: '20s' } })
    await app.untilCopied(source, 'shop_pg')
    await untilStep({ source, target }, COPY_STEPS.transfer)
    await fill(target)
    await untilMatch(() => run(source, 'alerts'), /standby copy.* free, and the copy needs/s)
    const folder = await target.exec(['sh', '-c', `ls -d ${VOLUMES}/shop_pg.standby*/_data/*`])
    await app.assertOpens(target, folder, 'pg', Number(folder.split('/').at(-1)))
  })
})
