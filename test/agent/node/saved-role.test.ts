import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { readSavedRole, saveRole } from '../../../src/agent/node/saved-role.ts'

describe('the saved role state', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'saved-role-'))
  after(() => rm(folder, { recursive: true }))

  test('can be updated and cleared field by field', async () => {
    const path = join(folder, 'state/role.json')
    assert.deepEqual(await readSavedRole(path), {})
    await Promise.all([saveRole({ lead: 7 }, path), saveRole({ isDrained: true }, path)])
    assert.deepEqual(await readSavedRole(path), { lead: 7, isDrained: true })
    await saveRole({ lead: undefined }, path)
    await saveRole({ isDrained: false }, path)
    assert.deepEqual(await readSavedRole(path), {})
  })

  test('is empty if the file is invalid', async () => {
    const path = join(folder, 'damaged')
    for (const text of ['', '{"lead":', '[]', 'null', '{"lead":"7","isDrained":1}']) {
      await writeFile(path, text)
      assert.deepEqual(await readSavedRole(path), {}, text)
    }
  })
})
