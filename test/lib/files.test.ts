import assert from 'node:assert/strict'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, test } from 'node:test'
import { removePath, writeAtomic, writeDurable } from '../../src/lib/files.ts'

describe('a file in a directory that others can write to', () => {
  let root: string
  let shared: string
  let outside: string
  before(() => {
    root = mkdtempSync(join(tmpdir(), 'sn-files-'))
  })
  beforeEach(() => {
    rmSync(root, { recursive: true })
    shared = join(root, 'shared')
    outside = join(root, 'precious')
    mkdirSync(shared, { recursive: true })
    mkdirSync(outside)
    writeFileSync(join(outside, 'file'), 'untouched')
  })
  after(() => rmSync(root, { recursive: true }))
  const assertOutsideUntouched = () =>
    assert.equal(readFileSync(join(outside, 'file'), 'utf8'), 'untouched')

  for (const write of [writeAtomic, writeDurable]) {
    test(`is replaced atomically by ${write.name}, leaving no temporary file`, async () => {
      const path = join(shared, 'a.json')
      await write(path, 'one')
      await write(path, 'two', 0o600)
      assert.equal(readFileSync(path, 'utf8'), 'two')
      assert.equal(statSync(path).mode & 0o777, 0o600)
      assert.ok(!existsSync(`${path}.new`))
    })
  }

  test('is never written through a symlink at its path or its temporary path', async () => {
    const path = join(shared, 'a.json')
    symlinkSync(join(outside, 'file'), path)
    symlinkSync(join(outside, 'file'), `${path}.new`)
    await writeAtomic(path, 'mine')
    assert.equal(readFileSync(path, 'utf8'), 'mine')
    assertOutsideUntouched()
  })

  test('replaces a directory without following the symlinks in it', async () => {
    const path = join(shared, 'a.json')
    mkdirSync(join(path, 'deep'), { recursive: true })
    symlinkSync(outside, join(path, 'deep', 'out'))
    await removePath(path)
    assert.ok(!existsSync(path))
    assertOutsideUntouched()
    mkdirSync(`${path}.new`)
    symlinkSync(outside, join(`${path}.new`, 'out'))
    await writeAtomic(path, 'mine')
    assertOutsideUntouched()
  })

  test('a symlink to a directory is removed without its target', async () => {
    symlinkSync(outside, join(shared, 'link'))
    await removePath(join(shared, 'link'))
    assertOutsideUntouched()
    await removePath(join(shared, 'not there'))
  })
})
