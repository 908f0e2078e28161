import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { type Pack, pack } from 'tar-stream'
import { extractArchive } from '../../../src/operations/copy/extract-archive.ts'

type Entry = Parameters<Pack['entry']>[0]

const ROOT: Entry = { name: 'app', type: 'directory' }

/** A folder `target` to unpack into, beside a folder `outside` with one file. */
const setUp = async (t: TestContext) => {
  const top = await mkdtemp(join(tmpdir(), 'serfnode-cp-'))
  t.after(() => rm(top, { recursive: true, force: true }))
  const [target, outside] = [join(top, 'target'), join(top, 'outside')]
  await Promise.all([mkdir(target), mkdir(outside)])
  await writeFile(join(outside, 'kept'), 'kept')
  const skipped: string[] = []
  return {
    target,
    outside,
    skipped,
    unpack: (...entries: Entry[]): Promise<void> => {
      const tar = pack()
      for (const entry of entries) tar.entry(entry, entry.type ? '' : 'new')
      tar.finalize()
      const options = {
        isRoot: false,
        keepsOwners: false,
        onSkip: (name: string) => skipped.push(name),
      }
      return extractArchive(Readable.from(tar), { folder: target, name: 'copy' }, options)
    },
    assertUntouched: async (): Promise<void> => {
      assert.deepEqual((await readdir(top)).sort(), ['outside', 'target'])
      assert.deepEqual(await readdir(outside), ['kept'])
      assert.equal(await readFile(join(outside, 'kept'), 'utf8'), 'kept')
      assert.equal((await stat(join(outside, 'kept'))).nlink, 1)
    },
  }
}

describe('an archive from a container', () => {
  const link = (linkname: string): Entry => ({ name: 'app/link', type: 'symlink', linkname })
  const refused: Record<string, Entry[]> = {
    'a name that climbs': [ROOT, { name: 'app/../../outside/new' }],
    'an entry beside the copied path': [ROOT, { name: 'other' }],
    'a file below its own symlink': [ROOT, link('../../outside'), { name: 'app/link/new' }],
    'a file below a copied symlink': [{ ...link('../outside'), name: 'app' }, { name: 'app/new' }],
    'a hard link through a symlink': [
      ROOT,
      link('../../outside'),
      { name: 'app/hard', type: 'link', linkname: 'app/link/kept' },
    ],
    'a symlink in place of its folder': [ROOT, { name: 'app/link/a' }, link('../../outside')],
  }
  for (const [title, entries] of Object.entries(refused)) {
    test(`is refused if it has ${title}`, async (t) => {
      const { unpack, assertUntouched } = await setUp(t)
      await assert.rejects(unpack(...entries), /^CommandError: unpack /)
      await assertUntouched()
    })
  }

  test('replaces an existing symlink instead of writing through it', async (t) => {
    const { target, outside, unpack, assertUntouched } = await setUp(t)
    await mkdir(join(target, 'copy'))
    await symlink(join(outside, 'kept'), join(target, 'copy/file'))
    await unpack(ROOT, { name: 'app/file' })
    assert.equal(await readFile(join(target, 'copy/file'), 'utf8'), 'new')
    await assertUntouched()
  })

  test('overwrites only its own names in an existing folder, and no folder with content', async (t) => {
    const { target, unpack, assertUntouched } = await setUp(t)
    await mkdir(join(target, 'copy/data'), { recursive: true })
    const names = ['file', 'file.old', 'data/row'].map((name) => join(target, 'copy', name))
    for (const name of names) await writeFile(name, 'old')
    await assert.rejects(unpack(ROOT, { name: 'app/file' }, { name: 'app/data' }))
    const contents = await Promise.all(names.map((name) => readFile(name, 'utf8')))
    assert.deepEqual(contents, ['new', 'old', 'old'])
    await assertUntouched()
  })

  test('keeps modes, times and hard links, but no setuid bit and no device', async (t) => {
    const { target, skipped, unpack } = await setUp(t)
    const mtime = new Date('2020-01-01T00:00:00Z')
    await unpack(
      { ...ROOT, mode: 0o750, mtime },
      { name: 'app/tool', mode: 0o4755 },
      { name: 'app/same', type: 'link', linkname: 'app/tool' },
      { name: 'app/null', type: 'character-device', devmajor: 1, devminor: 3 },
    )
    const [folder, tool] = [await stat(join(target, 'copy')), await stat(join(target, 'copy/tool'))]
    assert.deepEqual([folder.mode & 0o7777, folder.mtime], [0o750, mtime])
    assert.deepEqual([tool.mode & 0o7777, tool.nlink], [0o755, 2])
    assert.deepEqual(skipped, ['app/null'])
  })
})
