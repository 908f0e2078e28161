// The scripts that delete or replace the data of volumes. stage.test.ts has those that need rsync.
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { UNPACK } from '../../src/operations/volumes/archives/volume-tar.ts'
import { INSTALL, RENAME } from '../../src/runtime/volumes/copies/copy-volumes.ts'
import { REMOVE_LINKED_FILES } from '../../src/runtime/volumes/copies/send-stage.ts'
import { REMOVE_SHARED_FILES } from '../../src/runtime/volumes/copies/standby-copies.ts'
import { COPY_SCRIPT } from '../../src/runtime/volumes/copies/workspace.ts'
import { addNeighbours, noSandbox, openSandbox } from '../support/sandbox.ts'

const skip = noSandbox()

describe('in a standby volume', { skip }, () => {
  const open = async (t: TestContext) => {
    const { sh, changesOf } = await openSandbox(t)
    await sh(`mkdir -p /v/db/100 /v/db/1000 /v/db/next /v/db2/100 /v/db2/next; cd /v/db
      ${addNeighbours('/v/db', 'next.old', '.100')}
      echo old >100/rows; echo new >1000/rows; ln 1000/rows next/rows; ln -s /outside 100/out; ln -s /outside next/out`)
    return { sh, changesOf, copy: (...args: string[]) => sh(`${COPY_SCRIPT} "$@"`, ...args) }
  }
  const NEXT = ['-/v/db/next', '-/v/db/next/out', '-/v/db/next/rows']

  test('keep removes the other copies and the unfinished one, and nothing else', async (t) => {
    const { copy, changesOf } = await open(t)
    const older = ['-/v/db/100', '-/v/db/100/out', '-/v/db/100/rows']
    assert.deepEqual(await changesOf(() => copy('keep', '/v/db', '1000')), [...older, ...NEXT])
  })

  test('keep without a name removes no complete copy', async (t) => {
    const { copy, changesOf } = await open(t)
    assert.deepEqual(await changesOf(() => copy('keep', '/v/db', '')), NEXT)
  })

  test('keep removes no complete copy if the one to keep is missing', async (t) => {
    const { copy, changesOf } = await open(t)
    const refused = () => assert.rejects(copy('keep', '/v/db', '10'), /the copy 10 is gone/)
    assert.deepEqual(await changesOf(refused), NEXT)
  })

  test('keep removes nothing from its current folder if the volume is missing', async (t) => {
    const { sh, changesOf } = await open(t)
    const refused = () => assert.rejects(sh(`cd /v/db; ${COPY_SCRIPT} keep /v/gone 100`))
    assert.deepEqual(await changesOf(refused), [])
  })

  test('commit names the unfinished copy, and replaces no complete one', async (t) => {
    const { copy, changesOf } = await open(t)
    assert.deepEqual(await changesOf(() => assert.rejects(copy('commit', '/v/db', '100'))), [])
    const added = NEXT.map((change) => change.replace('-/v/db/next', '+/v/db/2000'))
    assert.deepEqual(await changesOf(() => copy('commit', '/v/db', '2000')), [...added, ...NEXT])
  })

  test('an unfinished copy loses only the files that it shares with a complete one', async (t) => {
    const { sh, changesOf } = await open(t)
    await sh('mkdir /v/db/next/empty; echo arrived >/v/db/next/own; ln /outside/data /outside/twin')
    const remove = () => sh(REMOVE_SHARED_FILES, '/v/gone/next', '/v/db/next')
    assert.deepEqual(await changesOf(remove), ['-/v/db/next/rows'])
  })

  test('files that are linked by mistake are removed only from the unfinished copy', async (t) => {
    const { sh, changesOf } = await open(t)
    await sh(
      'cd /v/db; echo one >1000/a; for name in 1000/b next/a next/b; do ln 1000/a $name; done',
    )
    const remove = () => sh(REMOVE_LINKED_FILES, '/v/db/next')
    assert.deepEqual(await changesOf(remove), ['-/v/db/next/a', '-/v/db/next/b'])
  })
})

describe('the exchange of volumes', { skip }, () => {
  const open = async (t: TestContext, prepare = '') => {
    const { sh, changesOf, standIn } = await openSandbox(t)
    // An mv before 9.2 lacks the option, which changes nothing within one file system.
    if (!(await sh('mv --help')).includes('--no-copy'))
      await standIn(
        'mv',
        'for word; do shift; [ "$word" = --no-copy ] || set -- "$@" "$word"; done; exec /bin/mv "$@"',
      )
    await sh(`mkdir -p /v/from/_data/empty /v/to/_data; echo rows >/v/from/_data/.rows
      ${addNeighbours('/v/from', '_data.old')}; ${addNeighbours('/v/to', '_data.old')}; ${prepare}`)
    const run = (script: string) => sh(script, '/v/from/_data', '/v/to/_data', '/v/from/installing')
    return { run, changesOf }
  }
  const LEFT = ['-/v/from/_data', '-/v/from/_data/.rows', '-/v/from/_data/empty']
  const ARRIVED = ['+/v/to/_data/.rows', '+/v/to/_data/empty']

  test('moves the data into an empty volume, and may be repeated', async (t) => {
    const { run, changesOf } = await open(t)
    assert.deepEqual(await changesOf(() => run(RENAME)), [...LEFT, ...ARRIVED])
    assert.deepEqual(await changesOf(() => run(RENAME)), [])
  })

  for (const content of ['touch /v/to/_data/.only', 'mkdir /v/to/_data/pg_tblspc'])
    test(`replaces no volume after ${content}`, async (t) => {
      const { run, changesOf } = await open(t, content)
      assert.deepEqual(await changesOf(() => assert.rejects(run(RENAME), /not empty/)), [])
    })

  test('keeps the moved data if the engine has made the source again', async (t) => {
    const { run, changesOf } = await open(t, 'mv -T /v/from/_data /v/to/_data; mkdir /v/from/_data')
    assert.deepEqual(await changesOf(() => run(RENAME)), [])
  })

  test('installs a copy, and may be repeated', async (t) => {
    const { run, changesOf } = await open(t)
    const changes = [...LEFT, '+/v/from/installing', ...ARRIVED]
    assert.deepEqual(await changesOf(() => run(INSTALL)), changes)
    assert.deepEqual(await changesOf(() => run(INSTALL)), [])
  })

  test('fails for a copy that was never there', async (t) => {
    const { run, changesOf } = await open(t, 'rm -r /v/from/_data')
    assert.deepEqual(await changesOf(() => assert.rejects(run(INSTALL), /is gone/)), [])
  })
})

describe('an import', { skip }, () => {
  const open = async (t: TestContext, pack: string) => {
    const { sh, changesOf } = await openSandbox(t)
    await sh(`mkdir -p /v/new /source; ${addNeighbours('/v', 'new.tar', 'data')}
      cd /source; echo rows >data; ${pack}`)
    return { changesOf, unpack: () => sh(`exec </in.tar; ${UNPACK}`, '/v/new', '.') }
  }

  test('fills only its folder, and keeps a link as a link', async (t) => {
    const { unpack, changesOf } = await open(
      t,
      'mkdir empty; ln -s /outside out; tar -cf /in.tar .',
    )
    assert.deepEqual(await changesOf(unpack), ['+/v/new/data', '+/v/new/empty', '+/v/new/out'])
  })

  test('keeps an absolute name inside its folder', async (t) => {
    const { unpack, changesOf } = await open(t, 'tar -cPf /in.tar --transform s,^,/outside/, data')
    assert.deepEqual(await changesOf(unpack), ['+/v/new/outside', '+/v/new/outside/data'])
  })

  const refused = {
    'a name that climbs': 'tar -cPf /in.tar --transform s,^,../, data',
    'a file below a link':
      'ln -s /outside out; tar -cf /in.tar --transform s,^data,out/data, out data',
    'an archive that ends after a file': 'tar -c data | head -c 1024 >/in.tar',
  }
  for (const [title, pack] of Object.entries(refused))
    test(`fails for ${title}, and changes nothing outside`, async (t) => {
      const { unpack, changesOf } = await open(t, pack)
      const changes = await changesOf(() => assert.rejects(unpack()))
      assert.deepEqual(
        changes.filter((change) => !change.startsWith('+/v/new/')),
        [],
      )
    })
})
