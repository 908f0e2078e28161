// @test tier=slow needs=docker
// The commands of docs/data/mariadb.md that move data by a dump.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST, ROOT } from '../../../scripts/setup/paths.ts'
import { MARIADB } from '../../support/lab/mariadb-recipe.ts'
import {
  openReplicatedDatabase,
  PROJECT,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { noLab } from '../../support/lab/requirements.ts'

const PAGE = readFileSync(join(ROOT, 'docs/data/mariadb.md'), 'utf8')

describe('a dump of the MariaDB recipe', { skip: noLab() }, () => {
  let app: ReplicatedDatabase

  const shell = (line: string) =>
    app.laptop.exec([
      'env',
      '-u',
      'DOCKER_HOST',
      '-C',
      PROJECT,
      'HOME=/srv/home/root',
      'TMPDIR=/srv',
      'sh',
      '-c',
      line,
    ])
  const runFromPage = (command: RegExp) => {
    const line = PAGE.split('\n').find((each) => command.test(each))
    assert.ok(line, `the page has no ${command}`)
    return shell(line.replace(/^serfnode/, `node ${join(DIST, 'cli.cjs')}`))
  }
  const listTables = async () =>
    (await app.serfnode('exec', '-T', 'db', 'mariadb', '-Ne', 'show tables', 'app')).trim()

  before(async () => {
    app = await openReplicatedDatabase(MARIADB)
    await app.start([app.lab.host('h1')])
  })
  after(() => app?.close())

  test('can be made by a job, through db', async () => {
    const line = [
      'mariadb-dump',
      '-h',
      'db',
      '-u',
      'app',
      '--single-transaction',
      '--routines',
      '--events',
      'app',
    ]
    assert.match(await app.serfnode('exec', '-T', 'client', ...line), /INSERT INTO `entries`/)
  })

  test('brings the data to a new volume, as for a major version', async () => {
    await app.serfnode('stop', 'client')
    await runFromPage(/^serfnode exec .* >app\.sql$/)
    await app.serfnode('down', 'db')
    await shell("sed -i 's/ mariadb:/ next:/' mariadb/compose.yaml")
    await app.serfnode('up', 'db', '--allow-new-volumes')
    assert.equal(await listTables(), '')
    await runFromPage(/^serfnode exec .* <app\.sql$/)
    await app.serfnode('up')
    await app.assertNothingLost()
  })

  test('leaves the old volume for the way back', async () => {
    await app.serfnode('down', 'db')
    await shell("sed -i 's/ next:/ mariadb:/' mariadb/compose.yaml")
    await app.serfnode('up')
    assert.equal(await listTables(), 'entries')
  })
})
