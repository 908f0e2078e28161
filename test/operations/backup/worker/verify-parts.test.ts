import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createScreen } from '../../../../src/lib/terminal/screen.ts'
import { verifyParts } from '../../../../src/operations/backup/worker/verify-parts.ts'
import { manifestOf, named, setOf } from '../../volumes/archives/manifests.ts'
import { archiveOf, tarOf } from '../../volumes/archives/stocked-archives.ts'
import { createFakeRestic } from './stocked-worker.ts'

const CONTENTS = {
  dump: async () => Buffer.from('rows'),
  path: () => tarOf('.', 'a'),
  volumes: () => archiveOf(manifestOf(setOf(named('data')))),
}

/** After a good part. `extraBytes` is what the index has more than the part. */
const verify = async (type: string, content: Buffer, extraBytes = 0): Promise<void> => {
  const { restic, part } = createFakeRestic()
  const parts = [
    await part('rows'),
    await part(content, { type, bytes: content.length + extraBytes }),
  ]
  const err = createScreen({ write: () => {} } as never, {})
  await verifyParts(parts, { restic, err } as never)
}

const failsWith = (reason: RegExp) => (error: Error) => reason.test(`${error.cause}`)

describe('a part that is read back', () => {
  for (const [type, make] of Object.entries(CONTENTS))
    test(`as ${type} passes only with the size that its index gives`, async () => {
      await verify(type, await make())
      for (const extraBytes of [1, -1])
        await assert.rejects(verify(type, await make(), extraBytes), failsWith(/bytes/))
    })

  for (const type of ['path', 'volumes'] as const)
    test(`as ${type} fails if it was stored without its end`, async () => {
      await assert.rejects(verify(type, (await CONTENTS[type]()).subarray(0, -1_536)))
    })

  test('as volumes fails without a manifest', async () => {
    await assert.rejects(verify('volumes', await CONTENTS.path()), failsWith(/no manifest/))
  })
})
