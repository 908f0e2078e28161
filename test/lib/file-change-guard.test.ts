import assert from 'node:assert/strict'
import { appendFile, mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createFileChangeGuard } from '../../src/lib/file-change-guard.ts'
import { writeAtomic } from '../../src/lib/files.ts'
import { untilEqual } from '../support/eventually.ts'

const CHANGES = {
  written: (path: string) => appendFile(path, 'more'),
  replaced: (path: string) => writeAtomic(path, 'other'),
  moved: (path: string) => rename(path, `${path}.old`),
  removed: (path: string) => rm(path),
}

for (const [name, change] of Object.entries(CHANGES)) {
  test(`a checked file needs no polling until it is ${name}`, async (context) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-guard-'))
    context.after(() => rm(folder, { recursive: true }))
    const path = join(folder, 'file')
    await writeFile(path, 'text')
    const guard = createFileChangeGuard([path])
    let changes = 0
    const watch = () => guard.watch(() => changes++)
    assert.equal(watch(), false)
    await untilEqual(() => guard.runIfChanged(async () => true, { isNew: false }).then(watch), true)
    await change(path)
    await untilEqual(() => changes, 1)
    assert.equal(watch(), false)
  })
}
