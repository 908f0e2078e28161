// @test tier=proof needs=docker

import { after, before, describe, test } from 'node:test'
import { type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { MOVE_STEP_NAMES, startForMoves, untilOneServesAfterPowerCut } from './interrupted-move.ts'

describe('a move leaves one complete database', { skip: noLab() }, () => {
  let app: DatabaseApp

  before(async () => {
    app = await openDatabaseApp(2, ['pg'])
    await startForMoves(app)
  })
  after(() => app?.lab.close())

  for (const step of MOVE_STEP_NAMES)
    test(`after a power cut of the target at the ${step}`, () =>
      untilOneServesAfterPowerCut(app, step, 'target'))
})
