import assert from 'node:assert/strict'
import { basename } from 'node:path'
import { describe, test } from 'node:test'
import { describeFileChanges } from '../../../src/operations/volumes/convert/file-changes.ts'
import {
  checkOuterMounts,
  listFileMounts,
  nameVolume,
  resolveFolder,
} from '../../../src/operations/volumes/convert/project-folder.ts'
import { loadProject } from '../../spec/compose/load-project.ts'
import { followFileChanges } from '../../support/file-changes.ts'

const folder = { source: '/shop/data', path: './data' }

const load = (files: Record<string, string>) =>
  loadProject(files['compose.yaml']!, {
    readOthers: async (path) => files[basename(path)] ?? Promise.reject(),
  })

const mounting = (mounts: string[], rest = '') => ({
  'compose.yaml': `services:\n  db:\n    image: a\n    volumes:\n${mounts.map((each) => `      - ${each}\n`).join('')}${rest}`,
})

const print = async (files: Record<string, string>, key = 'data', isEmpty = false) =>
  describeFileChanges(
    await load(files),
    { key, mounts: [] },
    { folder, cwd: '/shop', isEmpty },
  ).join('\n')

/** The mounts after the printed change, which must then be complete. */
const follow = async (files: Record<string, string>, key = 'data') => {
  const changed = followFileChanges(files, await print(files, key))
  const project = await load(changed)
  assert.equal(await print(changed, key), '')
  assert.ok(project.volumes?.[key]?.['x-serfnode']?.standby)
  return listFileMounts(project).map(({ service, source, volume, target, read_only }) =>
    [service, source, volume?.subpath, target, read_only && 'ro'].filter(Boolean).join(' '),
  )
}

describe('the change that volume convert prints', () => {
  test('covers the long syntax, readers, parts and inactive profiles', async () => {
    const long = 'type: bind\n        source: ./data/\n        target: /a'
    const tool = '  tool:\n    image: a\n    profiles: [x]\n    volumes:\n      - /shop/data:/t\n'
    assert.deepEqual(
      await follow(mounting([long, './data:/b:ro', './data/x, $$y:/c:ro', './data2:/d:ro'], tool)),
      [
        'db data /a',
        'db data /b ro',
        'db data x, $y /c ro',
        'db /shop/data2 /d ro',
        'tool data /t',
      ],
    )
  })

  test('is made in the override file, if its entry counts', async () => {
    const files = {
      ...mounting(['./other:/a', 'logs:/logs'], 'volumes:\n  logs:\n'),
      'compose.override.yaml': mounting(['./data:/a/', './data:/b'])['compose.yaml'],
    }
    assert.deepEqual(await follow(files, '2024'), ['db 2024 /a', 'db logs /logs', 'db 2024 /b'])
  })

  test('keeps the image from filling the volume of an empty folder', async () => {
    assert.match(await print(mounting(['./data:/a']), 'data', true), /^ {2}data:\/a:nocopy$/m)
  })

  test('names another writable folder in place of a standby copy, which up would refuse', async () => {
    const text = await print(mounting(['./data:/a', './my logs:/b']))
    assert.match(text, /db also needs :ro .* writes to: serfnode volume convert '\.\/my logs'$/)
  })
})

describe('the folder of volume convert', () => {
  test('may be given as in the file, from a subfolder, or by its absolute path', async () => {
    const project = await load(mounting(['./data:/a']))
    for (const text of ['./data', 'data/', '../data', '/shop/data'])
      assert.deepEqual(resolveFolder(project, text, '/shop/src'), folder)
  })

  test('gets no invalid name, and not that of a foreign or another volume', async () => {
    const project = await load(
      mounting(['./data:/a', 'data:/b'], 'volumes: {data: {}, nfs: {external: true}}'),
    )
    assert.throws(() => nameVolume(project, folder, undefined), /has a volume data already/)
    assert.throws(() => nameVolume(project, folder, 'nfs'), /is external/)
    assert.throws(() => nameVolume(project, folder, 'a/b'), /cannot be the name/)
    assert.equal(nameVolume(project, { source: '/x/.my db' }, undefined).volume, 'shop_my-db')
  })

  test('is refused inside a writable folder, and only warned of inside the mounted project', async () => {
    const project = await load(mounting(['.:/app', './data:/a', './data/b:/b']))
    assert.match(`${checkOuterMounts(project, folder)}`, /^db mounts \., which contains \.\/data;/)
    assert.throws(
      () => checkOuterMounts(project, resolveFolder(project, 'data/b')),
      /may write to it/,
    )
  })
})
