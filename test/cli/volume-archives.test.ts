// @test tier=slow needs=docker shares=demo

import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { readArchive, writeArchive } from '../../src/operations/volumes/archives.ts'
import { engine, signal, startWriter } from '../runtime/volumes/copy-fixture.ts'

test('an archive is refused if it was cut off after a file, even one that ends in zeros', async (t) => {
  const db = await startWriter(t, '{ printf MARK; head -c 4092 /dev/zero; } | tee a >b')
  const archive = await buffer(Readable.from(readArchive(engine, db.name, '', signal)))
  const write = (bytes: Buffer) => writeArchive(engine, db.name, Readable.from([bytes]), signal)
  await assert.rejects(
    write(archive.subarray(0, archive.indexOf('MARK') + 4096)),
    /no complete tar archive/,
  )
  await assert.rejects(write(Buffer.alloc(0)), /tar archive/)
  await assert.rejects(write(gzipSync(archive).subarray(0, 100)), /unexpected end of file/)
  await db.write('rm a b')
  await write(gzipSync(archive))
  assert.equal(await db.write('cat a b | wc -c'), '8192')
})
