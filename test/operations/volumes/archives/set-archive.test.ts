import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { PassThrough, Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { type Pack, pack } from 'tar-stream'
import { openArchive } from '../../../../src/operations/volumes/archives/archive-files.ts'
import { parseManifest } from '../../../../src/operations/volumes/archives/manifest.ts'
import {
  joinArchive,
  readManifest,
  splitArchive,
} from '../../../../src/operations/volumes/archives/set-archive.ts'
import { anonymous, manifestOf, named, setOf } from './manifests.ts'

type Entry = Parameters<Pack['entry']>[0]

const MANIFEST = manifestOf(setOf(named('data'), named('data2')))
const LONG = `volumes/shop_data/${'ä'.repeat(120)}`

/** The files are zeros, which look like an end mark. */
const tarOf = (...entries: Entry[]): Readable => {
  const tar = pack()
  for (const entry of entries)
    tar.entry({ mtime: new Date(0), ...entry }, Buffer.alloc(entry.type ? 0 : 1_100))
  tar.finalize()
  return Readable.from(tar)
}
const volumeTar = (name: string, entry: Entry = { name: LONG }): Readable =>
  tarOf({ name: `volumes/${name}/`, type: 'directory' }, ...(name === 'shop_data' ? [entry] : []))
const archiveWith = (entry?: Entry) =>
  buffer(joinArchive(MANIFEST, (name) => volumeTar(name, entry)))

const open = (stdin: Readable, { signal } = new AbortController()) =>
  openArchive('-', { stdin, cwd: '/', signal })
const split = async (archive: Buffer, skipped?: string): Promise<Buffer[]> => {
  const reader = await open(
    Readable.from([archive.subarray(0, 1), archive.subarray(1, 700), archive.subarray(700)]),
  )
  const parts: Buffer[] = []
  await splitArchive(reader, (await readManifest(reader))!, async (name, tar) => {
    if (name !== skipped) parts.push(await buffer(tar))
  })
  return parts
}

describe('the archive of a set', () => {
  test('is an ordinary tar archive', async () => {
    const input = await archiveWith({ name: 'volumes/shop_data/rows' })
    assert.equal(
      `${execFileSync('tar', ['-t'], { input })}`,
      'serfnode-manifest.json\nvolumes/shop_data/\nvolumes/shop_data/rows\nvolumes/shop_data2/\nserfnode-end\n',
    )
  })

  test('gives back the bytes of each volume, also of an empty one, after gzip, and after a skipped one', async () => {
    const archive = await archiveWith()
    const parts = await Promise.all(
      ['shop_data', 'shop_data2'].map((name) => buffer(volumeTar(name))),
    )
    assert.deepEqual(await split(archive), parts)
    assert.deepEqual(await split(gzipSync(archive), 'shop_data'), parts.slice(1))
  })

  test('is refused wherever it is cut off, also if zeros follow', async () => {
    const archive = await archiveWith()
    for (let length = 256; length < archive.length; length += 256) {
      const cut = archive.subarray(0, length)
      await assert.rejects(split(cut), /no complete tar archive/)
      if (length <= archive.indexOf('serfnode-end'))
        await assert.rejects(split(Buffer.concat([cut], archive.length)), /no complete|invalid/)
    }
    await assert.rejects(split(gzipSync(archive).subarray(0, -4)), /unexpected end of file/)
  })

  test('is refused if a volume is missing', async () => {
    const archive = joinArchive(MANIFEST, (name) =>
      name === 'shop_data' ? tarOf() : volumeTar(name),
    )
    await assert.rejects(split(await buffer(archive)), /volumes\/shop_data\/ is missing/)
  })

  test('is refused if an entry or a hard link leaves its volume', async () => {
    const entries: Entry[] = [
      { name: 'volumes/shop_data/../shop_data2/rows' },
      { name: `${LONG}/../../rows` },
      { name: '/volumes/shop_data/rows' },
      { name: 'volumes/shop_data3/rows' },
      { name: 'volumes/shop_data/rows', pax: { 'GNU.sparse.name': 'rows' } },
      { name: 'volumes/shop_data/rows', type: 'link', linkname: 'volumes/shop_data2/rows' },
    ]
    for (const entry of entries)
      await assert.rejects(split(await archiveWith(entry)), /outside its volume/)
  })

  test('gets no end if tar fails after its last byte', async () => {
    async function* failing(name: string) {
      yield* volumeTar(name)
      throw new Error('read error')
    }
    await assert.rejects(buffer(joinArchive(MANIFEST, failing)), /read error/)
  })

  test('is told from that of a volume which has a manifest among its files', async () => {
    const plain = await buffer(tarOf({ name: './serfnode-manifest.json' }))
    const reader = await open(Readable.from([plain]))
    assert.equal(await readManifest(reader), undefined)
    assert.deepEqual(await buffer(reader.rest()), plain)
  })

  test('is not awaited after an interrupt', async () => {
    const interrupt = new AbortController()
    const opening = open(new PassThrough(), interrupt)
    interrupt.abort()
    await assert.rejects(opening, /aborted/)
  })
})

describe('a manifest', () => {
  const withVolume = (changes: object) => manifestOf(setOf({ ...named('data'), ...changes }))
  const refused: Record<string, [unknown, RegExp]> = {
    'is no object': [null, /no JSON object/],
    'is of a later version': [{ version: 2 }, /newer format 2/],
    'names a path': [withVolume({ name: '../data' }), /volumes\.0\.name/],
    'names a copy': [withVolume({ name: 'a.standby-20270115-020011-ab12' }), /copies/],
    'has a label of Serfnode': [withVolume({ labels: { 'io.serfnode.left': 'a' } }), /no label/],
    'has a service of another project': [withVolume({ service: 'blog/db' }), /of its project/],
    'calls a named volume anonymous': [withVolume({ ...anonymous('a'), name: 'a' }), /anonymous/],
    'has a volume twice': [manifestOf(setOf(named('a')), setOf(named('a'))), /twice/],
  }
  for (const [title, [manifest, reason]] of Object.entries(refused))
    test(`is refused if it ${title}`, () =>
      assert.throws(() => parseManifest(JSON.stringify(manifest)), reason))
})
