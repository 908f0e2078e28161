// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { type DatabaseApp, openDatabaseApp } from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'
import { keepLatestCopy } from './steps.ts'

const NAMES = ['pg', 'maria', 'lite'] as const

describe('PostgreSQL, MariaDB and SQLite under writers', { skip: noLab() }, () => {
  let app: DatabaseApp
  let [h1, h2] = [] as unknown as [LabHost, LabHost]

  before(async () => {
    app = await openDatabaseApp(2, NAMES)
    ;[h1, h2] = [app.lab.host('h1'), app.lab.host('h2')]
    await app.start()
  })
  after(() => app?.lab.close())

  for (const name of NAMES) {
    test(`a move of ${name} loses no row`, async () => {
      await run(h1, 'move', name, 'h2')
      await app.untilWritten(name)
      assert.deepEqual(await app.where(name), ['h2'])
      await app.assertServes(h2, name)
    })
  }

  test('each of 30 standby copies passes its integrity check, and has the rows acknowledged before it', async () => {
    const containers = () =>
      h2.docker('inspect', '-f', '{{.State.StartedAt}}', ...NAMES.map((name) => `shop-${name}-1`))
    const startedAt = await containers()
    await app.deploy(h1, { standby: '5s' })
    const series = NAMES.map(async (name) => {
      const copies: ReturnType<typeof keepLatestCopy>[] = []
      while (copies.length < 30)
        copies.push(await eventually(() => keepLatestCopy(app, h1, name, copies.at(-1)?.takenAt)))
      return copies
    })
    const copies = (await Promise.all(series)).flat()
    assert.equal(await containers(), startedAt)
    await Promise.all([app.lab.kill('h1'), app.lab.kill('h2')])
    for (const { check } of copies) await check()
  })
})
