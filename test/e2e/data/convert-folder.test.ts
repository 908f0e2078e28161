// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { stringify } from 'yaml'
import { DATABASES } from '../../support/databases.ts'
import { untilEqual } from '../../support/eventually.ts'
import { followFileChanges } from '../../support/file-changes.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import {
  bash,
  type DatabaseApp,
  openDatabaseApp,
  readPlacement,
} from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE } from '../../support/lab/shop.ts'
import { untilStep } from './steps.ts'

const FOLDER = '/srv/shop/data'
const CHANGED_FILE = '/srv/shop/changed.yaml'
const CONVERT = ['volume', 'convert', './data', '-f', SHOP_FILE, '--yes']
const ODD_FILES = `mkdir odd; cd odd; truncate -s 20M sparse; echo a >a; ln a hard; ln -s /nowhere link
  chown 12:34 a; chmod 4751 a; setfattr -n user.note -v kept a`
const DESCRIBE = `tar -c --sort=name --numeric-owner --xattrs --format=posix --pax-option=delete=atime,delete=ctime . | cksum
  du odd/sparse`

describe('a folder with PostgreSQL under a writer', { skip: noLab() }, () => {
  let app: DatabaseApp
  let [h1, h2] = [] as unknown as [LabHost, LabHost]
  let [file, folderAsCopied] = ['', '']

  const inside = (source: string, script: string) =>
    h1.docker(
      'run',
      '--rm',
      '--network=none',
      '-v',
      `${source}:/d`,
      '-w',
      '/d',
      DATABASES,
      'bash',
      '-ec',
      script,
    )
  const refuses = async (host: LabHost, argv: string[], reason: RegExp) => {
    const { code, stderr } = await commandOn(host, argv)
    assert.match(stderr, reason)
    assert.notEqual(code, 0)
  }

  before(async () => {
    app = await openDatabaseApp(2, ['pg'])
    ;[h1, h2] = [app.lab.host('h1'), app.lab.host('h2')]
    const { services } = app.file()
    services.pg.volumes = ['./data:/data']
    services.pg.pre_stop = [{ command: ['touch', '/data/hook'] }]
    services.reader = { ...bash('sleep infinity'), volumes: ['./data:/seen:ro'] }
    file = stringify({ services })
    await Promise.all([h1, h2].map((host) => host.write(SHOP_FILE, file)))
    await run(h1, 'up', '-f', SHOP_FILE)
    await joinHosts(h1, [h2])
    await inside(FOLDER, ODD_FILES)
    await app.untilWritten('pg')
  })
  after(() => app?.lab.close())

  test('cannot move, and the refusal names the command', () =>
    refuses(h1, ['move', 'pg', 'h2'], /serfnode volume convert \S+\/data/))

  test('serves again after a killed conversion, which leaves no volume', async () => {
    const stopping = untilStep({ source: h1, target: h2 }, ['source', '^exec_create.*/data/hook'])
    const command = await spawnCommand(h2, CONVERT, {})
    await stopping
    await signalCommand(command, 'SIGKILL')
    await untilEqual(() => h1.docker('volume', 'ls', '-qf', 'name=shop_data'), '')
    await app.untilWritten('pg')
  })

  test('is copied exactly from another host, after the hook, and survives a prune', async () => {
    await h1.exec(['rm', '-f', `${FOLDER}/hook`])
    const output = await run(h2, ...CONVERT)
    await h1.write(
      CHANGED_FILE,
      followFileChanges({ 'compose.yaml': file }, output)['compose.yaml']!,
    )
    await h1.docker('container', 'prune', '-f')
    await h1.docker('volume', 'prune', '-f')
    assert.equal(
      await inside('shop_data', `test -e hook; ${DESCRIBE}`),
      await inside(FOLDER, DESCRIBE),
    )
    assert.equal(await run(h1, ...CONVERT), output)
  })

  test('is then mounted by neither start, restart, run nor up', async () => {
    const waits = /waits for an up with the volume data/
    await refuses(h1, ['start', 'pg'], waits)
    await refuses(h1, ['restart', 'pg'], waits)
    await refuses(h1, ['compose', '-f', SHOP_FILE, 'run', '--no-deps', 'pg', 'true'], waits)
    await refuses(h1, ['up', '-f', SHOP_FILE], /now in the volume shop_data/)
    assert.deepEqual(await app.where('pg'), [])
  })

  test('has to be copied again if another program has changed it', async () => {
    await h1.write(`${FOLDER}/late`, 'late')
    folderAsCopied = await inside(FOLDER, DESCRIBE)
    await refuses(h1, ['up', '-f', CHANGED_FILE], /has changed since it was copied/)
    await run(h1, ...CONVERT.with(4, CHANGED_FILE))
    assert.equal(await inside('shop_data', DESCRIBE), folderAsCopied)
  })

  test('has every row after the printed change, and is not rolled back to', async () => {
    await run(h1, 'up', '-f', CHANGED_FILE)
    await app.untilWritten('pg')
    await refuses(h2, ['rollback', 'pg'], /now in the volume shop_data/)
    await app.assertServes(h1, 'pg')
  })

  test('then moves, survives the death of its host, and leaves the folder as it was', async () => {
    await run(h1, 'move', 'pg', 'h2')
    await app.untilWritten('pg')
    await app.assertServes(h2, 'pg')
    const copiedAt = Date.now()
    await run(h1, 'volume', 'copy', 'pg')
    await app.lab.kill('h2')
    await untilEqual(
      async () => (await readPlacement(h1)).hosts.find(({ name }) => name === 'h2')?.state,
      'gone',
    )
    await run(h1, 'promote', 'pg', '--yes')
    await app.assertServes(h1, 'pg', copiedAt)
    assert.equal(await inside(FOLDER, DESCRIBE), folderAsCopied)
  })
})
