import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import {
  readManifest,
  splitArchive,
} from '../../../../src/operations/volumes/archives/set-archive.ts'
import {
  createTarReader,
  END_MARK,
  requireWholeTar,
} from '../../../../src/operations/volumes/archives/tar-reader.ts'
import { manifestOf, named, setOf } from './manifests.ts'
import { archiveOf } from './stocked-archives.ts'

const header = (type: string, size: number | string, name = 'rows'): Buffer => {
  const block = Buffer.alloc(512)
  block.write(name)
  block.write(size.toString(8), 124)
  block.write(`${' '.repeat(8)}${type}`, 148)
  block.write(`${block.reduce((sum, byte) => sum + byte, 0).toString(8)}\0`, 148)
  return block
}

const extended = (records: string): Buffer =>
  Buffer.concat([header('x', records.length), Buffer.from(records)], 1_024)

const open = (...blocks: Buffer[]) => createTarReader(Readable.from([...blocks, END_MARK]))

describe('an entry of an archive', () => {
  const REFUSED: Record<string, [Buffer[], RegExp]> = {
    'a flipped bit': [[header('0', 0).fill('x', 0, 1)], /a header is damaged/],
    'a global header': [[header('g', 0)], /unknown type/],
    'a negative size': [[header('0', '-1')], /invalid size/],
    'a fraction for a size': [[extended('12 size=1.5\n'), header('0', 0)], /invalid size/],
    'content although it is a folder': [[header('5', 512)], /invalid size/],
    'attributes that would fill the memory': [[header('x', 1 << 30)], /invalid size/],
    'damaged attributes': [[extended('6 path\n'), header('0', 0)], /extended header is damaged/],
  }
  for (const [what, [blocks, reason]] of Object.entries(REFUSED))
    test(`is refused if it has ${what}`, () => assert.rejects(open(...blocks).next(), reason))

  test('is refused if its content is cut off', async () => {
    const reader = open(header('0', 2_048))
    await assert.rejects(buffer(reader.content((await reader.next())!)), /it is cut off/)
  })

  test('is read without waiting for the end of the input', async () => {
    async function* input() {
      yield Buffer.concat([header('0', 1)], 1_024)
      assert.fail('read too far')
    }
    assert.equal((await createTarReader(input()).next())?.path, 'rows')
  })
})

describe('an archive that is passed on', () => {
  const file = Buffer.concat([extended('13 mtime=1.5\n'), header('0', 600)], 2_560)
  const archive = Buffer.concat([...Array.from({ length: 20 }, () => file), END_MARK])
  const pass = (bytes: Buffer, chunkBytes: number): Promise<Buffer[]> => {
    const count = Math.ceil(bytes.length / chunkBytes)
    const chunks = Array.from({ length: count }, (_, at) =>
      bytes.subarray(at * chunkBytes, (at + 1) * chunkBytes),
    )
    return Readable.from(requireWholeTar(Readable.from(chunks))).toArray()
  }

  test('keeps its bytes wherever its chunks end, and is not divided for each file', async () => {
    for (const chunkBytes of [97, 512, 1_500, 2_560, 9_000])
      assert.deepEqual(Buffer.concat(await pass(archive, chunkBytes)), archive)
    assert.equal((await pass(archive, archive.length)).length, 2)
  })

  test('is refused wherever it is cut off, or has a damaged header', async () => {
    for (let length = 0; length < archive.length; length += 256)
      await assert.rejects(pass(archive.subarray(0, length), 9_000), /it is cut off/)
    for (let at = 0; at < archive.length - END_MARK.length; at += file.length)
      for (const start of [at, at + 1_024])
        await assert.rejects(
          pass(Buffer.from(archive).fill('x', start, start + 1), 9_000),
          /a header is damaged/,
        )
  })
})

test('a huge manifest is refused before it is read', () =>
  assert.rejects(readManifest(open(header('0', 1 << 30, 'serfnode-manifest.json'))), /too large/))

test('an archive with an entry after its end is refused', async () => {
  const archive = await archiveOf(manifestOf(setOf(named('data'))))
  const reader = open(archive.subarray(0, -END_MARK.length), header('0', 0))
  const manifest = (await readManifest(reader))!
  await assert.rejects(
    splitArchive(reader, manifest, async () => {}),
    /entries after its end/,
  )
})
