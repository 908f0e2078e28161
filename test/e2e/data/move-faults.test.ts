// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'
import {
  MOVE_STEP_NAMES,
  moveUntil,
  startForMoves,
  untilOneServesAfterPowerCut,
} from './interrupted-move.ts'
import { untilOneServes } from './steps.ts'

describe('a move leaves one complete database', { skip: noLab() }, () => {
  let app: DatabaseApp

  before(async () => {
    app = await openDatabaseApp(2, ['pg'])
    await startForMoves(app)
  })
  after(() => app?.lab.close())

  test('on the new host if the command is closed', async () => {
    const { target } = await moveUntil(app, 'checks')
    assert.equal(await untilOneServes(app), target)
  })

  for (const step of MOVE_STEP_NAMES)
    test(`after a power cut of the source at the ${step}`, () =>
      untilOneServesAfterPowerCut(app, step, 'source'))

  for (const step of ['live pass', 'last pass', 'installation'] as const) {
    test(`after a partition at the ${step}`, async () => {
      await moveUntil(app, step)
      await app.lab.split(['h1'], ['h2'])
      for (const host of app.hosts) await untilMatch(() => run(host, 'alerts'), /is lost|partition/)
      assert.ok((await app.where('pg')).length <= 1)
      await app.lab.heal()
      await untilOneServes(app)
    })
  }

  test('on the old host if it is cancelled', async () => {
    const { source } = await moveUntil(app, 'checks')
    await run(source, 'move', '--cancel', 'pg')
    assert.equal(await untilOneServes(app), source)
  })
})
