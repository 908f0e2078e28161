import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { extract } from 'tar-stream'
import { omitLayers } from '../../../src/drivers/docker/transfer/omit-layers.ts'
import { randomLayer, toTar } from '../../support/image-archive.ts'
import { sha256Digest } from '../../support/registry-image.ts'

const hex = (data: Buffer): string => sha256Digest(data).slice('sha256:'.length)

const inChunks = (data: Buffer, size: number): Readable =>
  Readable.from(
    Array.from({ length: Math.ceil(data.length / size) }, (_, at) =>
      data.subarray(at * size, (at + 1) * size),
    ),
  )

const readFiles = async (archive: AsyncIterable<Buffer>): Promise<Record<string, Buffer>> => {
  const entries = extract()
  entries.end(Buffer.concat(await Readable.from(archive).toArray()))
  const files: Record<string, Buffer> = {}
  for await (const entry of entries)
    files[entry.header.name] = Buffer.concat(await Readable.from(entry).toArray())
  return files
}

describe('an archive without its first layers', async () => {
  const [base, top] = [await randomLayer(600_000), await randomLayer(600_000)]
  const manifest = { 'manifest.json': Buffer.from('[]') }
  const omit = async (files: Record<string, Buffer>, layers = [base, top], keepsNames = false) => {
    const archive = inChunks(await toTar(files), 7_001)
    return readFiles(omitLayers(archive, layers.map(sha256Digest), { count: 1, keepsNames }))
  }
  const formats: Record<string, (layer: Buffer) => Record<string, Buffer>> = {
    'the classic format': (layer) => ({ [`${hex(layer).slice(9)}/layer.tar`]: layer }),
    "Podman's format": (layer) => ({ [`${hex(layer)}.tar`]: layer }),
    'the OCI layout': (layer) => ({ [`blobs/sha256/${hex(layer)}`]: layer }),
    'the OCI layout with gzip': (layer) => ({
      [`blobs/sha256/${hex(gzipSync(layer))}`]: gzipSync(layer),
    }),
  }

  for (const [title, toFile] of Object.entries(formats)) {
    test(`has all other files unchanged, in ${title}`, async () => {
      const rest = { ...toFile(top), ...manifest }
      assert.deepEqual(await omit({ ...toFile(base), ...rest }), rest)
    })
  }

  test('has an empty file in their place on request', async () => {
    const files = await omit({ 'a/layer.tar': base }, [base, top], true)
    assert.deepEqual(files, { 'a/layer.tar': Buffer.alloc(0) })
  })

  test('keeps a layer that occurs again further up', async () => {
    assert.deepEqual(await omit({ 'a/layer.tar': base }, [base, top, base]), {
      'a/layer.tar': base,
    })
  })

  test('fails if the engine stops in the middle of a layer', async () => {
    const cut = (await toTar({ 'a/layer.tar': top })).subarray(0, 300_000)
    const omission = { count: 1, keepsNames: false }
    await assert.rejects(
      readFiles(omitLayers(inChunks(cut, 7_001), [sha256Digest(base)], omission)),
    )
  })
})
