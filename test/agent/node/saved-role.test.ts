import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { readSavedRole, saveRole } from '../../../src/agent/node/saved-role.ts'

describe('what a node keeps of its role', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'kept-role-'))
  after(() => rm(folder, { recursive: true }))

  test('is changed in parts, and each part can go again', async () => {
    const path = join(folder, 'state/role.json')
    assert.deepEqual(await readSavedRole(path), {})
    await Promise.all([saveRole({ lead: 7 }, path), saveRole({ isDrained: true }, path)])
    assert.deepEqual(await readSavedRole(path), { lead: 7, isDrained: true })
    await saveRole({ lead: undefined }, path)
    await saveRole({ isDrained: false }, path)
    assert.deepEqual(await readSavedRole(path), {})
  })

  test('counts as nothing when it cannot be read', async () => {
    const path = join(folder, 'damaged')
    for (const text of ['', '{"lead":', '[]', 'null', '{"lead":"7","isDrained":1}']) {
      await writeFile(path, text)
      assert.deepEqual(await readSavedRole(path), {}, text)
    }
  })
})
