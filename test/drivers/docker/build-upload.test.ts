import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { prepareUpload } from '../../../src/drivers/docker/api/build-upload.ts'

const CHUNKS = Array.from({ length: 25 }, (_, index) => Buffer.alloc(100_000, index))

const upload = (isRemote: boolean, tar: Iterable<Buffer> = CHUNKS, report = (_: unknown) => {}) =>
  buffer(prepareUpload(Readable.from(tar), { isRemote: () => isRemote }, report).context)

describe('the upload of a build context', () => {
  test('is compressed only for a remote engine', async () => {
    assert.ok((await upload(false)).equals(Buffer.concat(CHUNKS)))
    assert.ok(gunzipSync(await upload(true)).equals(Buffer.concat(CHUNKS)))
  })

  test('reports each megabyte once', async () => {
    const reports: unknown[] = []
    await upload(true, CHUNKS, (report) => reports.push(report))
    assert.deepEqual(reports, [{ sentMegabytes: 1 }, { sentMegabytes: 2 }])
  })

  test('fails if a file cannot be read, instead of ending the archive early', async () => {
    function* unreadable() {
      yield* CHUNKS
      throw new Error('EACCES')
    }
    await assert.rejects(upload(true, unreadable()), /EACCES/)
  })
})
