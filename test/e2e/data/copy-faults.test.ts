// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { DATABASES } from '../../support/databases.ts'
import { untilMatch } from '../../support/eventually.ts'
import { type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { COPY_STEPS, findSides, keepLatestCopy, untilOneServes, untilStep } from './steps.ts'

describe('a complete standby copy is left, and copying goes on', { skip: noLab() }, () => {
  let app: DatabaseApp

  before(async () => {
    app = await openDatabaseApp(2, ['pg'])
    await app.start()
    await app.deploy(app.lab.host('h1'), { standby: '5s' })
    await app.untilCopied(app.lab.host('h1'), 'shop_pg')
  })
  after(() => app?.lab.close())

  for (const [name, step] of Object.entries(COPY_STEPS)) {
    for (const victim of ['source', 'target'] as const) {
      test(`after a power cut of the ${victim} at the ${name}`, async () => {
        const sides = await findSides(app)
        await untilStep(sides, step)
        await app.lab.kill(sides[victim].name)
        await keepLatestCopy(app, sides.target, 'pg').check()
        await app.lab.boot(sides[victim].name)
        await app.untilCopied(sides.source, 'shop_pg')
        assert.equal(await untilOneServes(app), sides.source)
      })
    }
  }

  test('with consistency by a stop, and that copy needs no recovery', async () => {
    const { source, target } = await findSides(app)
    await app.deploy(source, { standby: { every: '20s', consistency: 'stop' } })
    const control = 'pg_controldata /volumes/shop_pg.standby*/_data/[0-9]*'
    await untilMatch(
      () =>
        target.docker(
          'run',
          '--rm',
          '-v',
          '/var/lib/docker/volumes:/volumes:ro',
          DATABASES,
          'sh',
          '-c',
          control,
        ),
      /cluster state: +shut down\n/,
    )
    await app.untilWritten('pg')
  })
})
