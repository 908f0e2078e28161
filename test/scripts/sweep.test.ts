import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, utimes } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import {
  findStaleFolders,
  type ListedContainer,
  selectTestContainers,
} from '../../scripts/test/sweep.ts'

describe('the sweep', () => {
  test('selects the containers of tests and their children, and nothing else', () => {
    const container = (id: string, fields: Partial<ListedContainer>): ListedContainer => ({
      id,
      isTest: false,
      node: '',
      owner: '',
      cluster: '',
      ...fields,
    })
    const selected = selectTestContainers([
      container('node', { isTest: true }),
      container('child', { owner: 'node', node: 'a', cluster: 'default' }),
      container('orphan', { owner: 'gone', node: 'sntest-a', cluster: 'default' }),
      container('helper', { cluster: 'sntest-b' }),
      container('demo', { owner: 'x', node: 'web1', cluster: 'demo' }),
      container('database', {}),
    ])
    assert.deepEqual(
      selected.map(({ id }) => id),
      ['node', 'child', 'orphan', 'helper'],
    )
  })

  test('selects the folders of an earlier run, but not those in use', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-sweep-'))
    t.after(() => rm(folder, { recursive: true }))
    const [old, used] = [join(folder, 'sntest-old'), join(folder, 'sntest-used')]
    for (const path of [old, used, join(folder, 'somebody-elses')]) await mkdir(path)
    await utimes(old, 1_000, 1_000)
    assert.deepEqual(await findStaleFolders(performance.timeOrigin, folder), [old])
  })
})
