// @test tier=slow needs=docker shares=demo

import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import {
  joinArchive,
  readManifest,
  splitArchive,
} from '../../src/operations/volumes/archives/set-archive.ts'
import { createTarReader } from '../../src/operations/volumes/archives/tar-reader.ts'
import { readArchive, writeArchive } from '../../src/operations/volumes/archives/volume-tar.ts'
import { createCopyVolume } from '../../src/runtime/volumes/copies/copy-volumes.ts'
import { snapshotVolumes } from '../../src/runtime/volumes/copies/standby-copies.ts'
import { copyName } from '../../src/spec/service/volume-copies.ts'
import { manifestOf, named, setOf } from '../operations/volumes/archives/manifests.ts'
import { engine, ID, inVolume, signal, startWriter } from '../runtime/volumes/copy-fixture.ts'

/** The names of a copy that the script has filled, and of an empty one. */
const createCopies = async (t: TestContext, script: string) => {
  const { name } = await startWriter(t, 'true')
  const [source, target] = [copyName(name, 'export', ID), copyName(name, 'incoming', ID)]
  for (const copy of [source, target]) await createCopyVolume(engine.docker, copy, {})
  await inVolume(source, script)
  return { source, target }
}

test('an archive is refused if it was cut off after a file, even one that ends in zeros', async (t) => {
  const { source, target } = await createCopies(
    t,
    '{ printf MARK; head -c 4092 /dev/zero; } | tee a >b',
  )
  const archive = await buffer(readArchive(engine, { volume: source }, signal))
  const write = (bytes: Buffer) =>
    writeArchive(engine, { volume: target }, Readable.from([bytes]), signal)
  await assert.rejects(
    write(archive.subarray(0, archive.indexOf('MARK') + 4096)),
    /no complete tar archive/,
  )
  await assert.rejects(write(Buffer.alloc(0)), /tar archive/)
  await write(Buffer.alloc(10_240))
  await write(archive)
  assert.equal(await inVolume(target, 'cat a b | wc -c'), '8192')
})

test('unusual files pass through the archive of a set, and give the same bytes again', async (t) => {
  const { source, target } = await createCopies(
    t,
    `long=$(printf %0200d 1); echo text >$long; ln $long linked; ln -s /elsewhere symbolic; mkfifo pipe
    echo x >$'new\\nline\\xff'$long; truncate -s 9G sparse$long; echo end >>sparse$long; chown 1234:4321 .; chmod 2710 .`,
  )
  const [manifest, prefix] = [manifestOf(setOf(named('data'))), 'volumes/shop_data']
  const pack = (volume: string) =>
    buffer(joinArchive(manifest, () => readArchive(engine, { volume, prefix }, signal)))
  const archive = await pack(source)
  const reader = createTarReader(Readable.from([archive]))
  await splitArchive(reader, (await readManifest(reader))!, (_, tar) =>
    writeArchive(engine, { volume: target, prefix }, tar, signal),
  )
  const listing = `find . -printf '%p %y %m %U:%G %n %l %T@\\n' | sort; tail -c 4 sparse*; du -m .`
  assert.equal(await inVolume(target, listing), await inVolume(source, listing))
  assert.ok(archive.equals(await pack(target)))
})

test('a copy that was deleted is not exported as an empty volume', async (t) => {
  const { source } = await createCopies(t, 'echo row >rows')
  await engine.docker.removeVolume(source)
  await assert.rejects(buffer(readArchive(engine, { volume: source }, signal)), /is gone from h1/)
})

test('a snapshot waits for other hosts before its pause, and during it', async (t) => {
  const db = await startWriter(t, 'echo one >rows')
  const seen: string[] = []
  const rendezvous = {
    beforeStill: async () => void (await db.write('echo two >>rows')),
    whileStill: async (work: () => Promise<void>) => {
      seen.push(await db.status())
      await work()
      seen.push(await db.status())
    },
  }
  await snapshotVolumes(engine, { ...db.request(), rendezvous }, signal)
  assert.deepEqual([...seen, await db.status()], ['paused', 'paused', 'running'])
  assert.equal(await inVolume(copyName(db.name, 'export', ID), 'cat rows'), 'one\ntwo')
})
