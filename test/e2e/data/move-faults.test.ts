// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { signalCommand, spawnCommand } from '../../support/lab/command.ts'
import { bash, type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'
import { findSides, MOVE_STEPS, untilOneServes, untilStep } from './steps.ts'

describe('a move leaves one complete database', { skip: noLab() }, () => {
  let app: DatabaseApp

  before(async () => {
    app = await openDatabaseApp(2, ['pg'])
    await app.start()
    // This keeps the project's network on both hosts. Otherwise the target creates it at the installation, and
    // Docker loses a subnet for good if the power is cut just then: see docs/reference/engines.md.
    const resident = { ...bash('sleep infinity'), deploy: { mode: 'global' } }
    await app.deploy(app.lab.host('h1'), { services: { resident } })
  })
  after(() => app?.lab.close())

  /** The command is killed at that step, so the hosts are on their own. */
  const moveUntil = async (step: keyof typeof MOVE_STEPS) => {
    const sides = await findSides(app)
    const reached = untilStep(sides, MOVE_STEPS[step])
    const command = await spawnCommand(sides.source, ['move', 'pg', sides.target.name], {})
    await reached
    await signalCommand(command, 'SIGKILL')
    return sides
  }

  test('on the new host if the command is closed', async () => {
    const { target } = await moveUntil('checks')
    assert.equal(await untilOneServes(app), target)
  })

  for (const step of Object.keys(MOVE_STEPS) as (keyof typeof MOVE_STEPS)[]) {
    for (const victim of ['source', 'target'] as const) {
      test(`after a power cut of the ${victim} at the ${step}`, async () => {
        const { name } = (await moveUntil(step))[victim]
        await app.lab.kill(name)
        await app.lab.boot(name)
        await untilOneServes(app)
      })
    }
  }

  for (const step of ['live pass', 'last pass', 'installation'] as const) {
    test(`after a partition at the ${step}`, async () => {
      await moveUntil(step)
      await app.lab.split(['h1'], ['h2'])
      for (const host of app.hosts) await untilMatch(() => run(host, 'alerts'), /is lost|partition/)
      assert.ok((await app.where('pg')).length <= 1)
      await app.lab.heal()
      await untilOneServes(app)
    })
  }

  test('on the old host if it is cancelled', async () => {
    const { source } = await moveUntil('checks')
    await run(source, 'move', '--cancel', 'pg')
    assert.equal(await untilOneServes(app), source)
  })
})
