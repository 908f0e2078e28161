import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { pack } from 'tar-stream'
import { copyFromContainer } from '../../../src/operations/copy/copy-files.ts'

/** The container has the file /dump. Its engine ends the archive, without an error, after `length` bytes. */
const setUp = async (t: TestContext) => {
  const cwd = await mkdtemp(join(tmpdir(), 'serfnode-cp-'))
  t.after(() => rm(cwd, { recursive: true }))
  const tar = pack()
  tar.entry({ name: 'dump', mode: 0o640 }, 'new rows')
  tar.finalize()
  const archive = await buffer(Readable.from(tar))
  const passed: Uint8Array[] = []
  const out = { pass: async (bytes: Uint8Array) => void passed.push(bytes) }
  const copy = (destination: string, length?: number): Promise<void> => {
    const docker = {
      statPath: async () => ({ type: 'file' }),
      getArchive: async () => Readable.from([archive.subarray(0, length)]),
    }
    const context = { cwd, out, signal: t.signal }
    return copyFromContainer(
      { docker } as never,
      { source: '/dump', destination },
      context as never,
    )
  }
  const sh = async (script: string): Promise<string> =>
    (await promisify(execFile)('sh', ['-ec', script], { cwd, timeout: 60_000 })).stdout.trim()
  return { archive, passed, copy, sh }
}

describe('a file from a container', () => {
  test('goes to standard output as a whole archive, or the copy fails', async (t) => {
    const { archive, passed, copy } = await setUp(t)
    await copy('-')
    assert.deepEqual(Buffer.concat(passed), archive)
    for (const length of [0, 515, 1024, 1536])
      await assert.rejects(copy('-', length), /tar archive/)
  })

  test('replaces an earlier file only when it is complete', async (t) => {
    const { copy, sh } = await setUp(t)
    await sh('echo old >dump; ln -s dump link')
    for (const name of ['.', 'dump', 'link', 'new'])
      await assert.rejects(copy(name, 515), /cut off/)
    assert.equal(await sh('ls -A; cat dump'), 'dump\nlink\nold')
    await copy('dump')
    assert.equal(await sh('ls -A; stat -c %a dump; cat dump'), 'dump\nlink\n640\nnew rows')
  })

  test('is written through a dangling symlink, a hard link and a FIFO', async (t) => {
    const { copy, sh } = await setUp(t)
    await sh('ln -s a dangling; echo old >b; ln b hard; mkfifo fifo')
    await Promise.all([
      sh('cat fifo >c'),
      ...['dangling', 'hard', 'fifo'].map((name) => copy(name)),
    ])
    assert.equal(await sh('test -L dangling -a -p fifo; cat a b c'), 'new rows'.repeat(3))
  })

  test('goes into the folder that a symlink leads to', async (t) => {
    const { copy, sh } = await setUp(t)
    await sh('mkdir folder; ln -s folder link')
    await copy('link')
    assert.equal(await sh('cat folder/dump'), 'new rows')
  })
})
