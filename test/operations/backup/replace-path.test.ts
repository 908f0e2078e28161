// @test tier=slow needs=rsync
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { addNeighbours, noSandbox, openSandbox } from '../../support/sandbox.ts'

const SCRIPT = readFileSync(
  new URL('../../../src/operations/backup/worker/replace-path.sh', import.meta.url),
  'utf8',
)

describe('replacing a mounted path', { skip: noSandbox() }, () => {
  test('makes a folder the same as its copy, and follows no link out of it', async (t) => {
    const { sh, changesOf } = await openSandbox(t)
    await sh(
      `${addNeighbours('/folder', 'old')}; mkdir -p /copy/link; echo new >/copy/link/data; echo precioux >/copy/old; touch -r /folder/old /copy/old`,
    )
    assert.deepEqual(await changesOf(() => sh(SCRIPT, '/copy', '/folder')), [
      '-/folder/.hidden',
      '-/folder/empty',
      '~/folder/link',
      '+/folder/link/data',
      '~/folder/old',
    ])
  })

  test('overwrites a single file in place, and nothing beside it', async (t) => {
    const { sh, changesOf } = await openSandbox(t)
    const inode = await sh(
      `${addNeighbours('/folder', 'app.ini')}; mkdir /copy; echo new >/copy/file; stat -c %i /folder/app.ini`,
    )
    assert.deepEqual(await changesOf(() => sh(SCRIPT, '/copy', '/folder/app.ini', 'file')), [
      '~/folder/app.ini',
    ])
    assert.equal(await sh('stat -c %i /folder/app.ini'), inode)
  })
})
