import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { describeFileChanges } from '../../../src/operations/volumes/convert/file-changes.ts'
import {
  checkOuterMounts,
  nameVolume,
  resolveFolder,
} from '../../../src/operations/volumes/convert/project-folder.ts'
import { loadProject } from '../../spec/compose/load-project.ts'

const folder = { source: '/shop/data', path: './data' }

const load = (mounts: string, volumes = '{data: {}, other: {}}', web = '') =>
  loadProject(`volumes: ${volumes}
services:
  db: {image: a, volumes: [${mounts}]}
  web: {image: a, volumes: [${web}]}`)

describe('the change to the files', () => {
  const print = async (mounts: string, { subpath = '', cwd = '/shop', web = '' } = {}) => {
    const deployed = [{ service: 'db', target: '/a', subpath }]
    const project = await load(mounts, undefined, web)
    const options = { folder, cwd, isEmpty: false }
    return describeFileChanges(project, { key: 'data', mounts: deployed }, options).join('\n')
  }

  test('corrects a deployed mount that has another source now, and no other mount', async () => {
    for (const mount of ['other:/a', './moved:/a'])
      assert.match(
        await print(`${mount}, other:/b`, { web: 'other:/a, ./logs:/logs' }),
        /^compose.yaml:3: replace the mount at \/a with\n {2}data:\/a\nfor a standby copy/,
      )
    assert.equal(await print('data:/a'), '')
  })

  test('has the long syntax for a part, and for a target with a colon', async () => {
    assert.match(
      await print('data:/a', { subpath: 'img' }),
      /\{type: volume, source: data, target: \/a, volume: \{subpath: img, nocopy: true\}\}/,
    )
    assert.match(
      await print('{type: bind, source: ./data, target: "/x:y"}'),
      /target: \/x:y, volume: \{nocopy/,
    )
  })

  test('names a file outside the current folder in full', async () => {
    assert.match(await print('./data:/a', { cwd: '/shop/src' }), /^\/shop\/compose.yaml:3/)
  })
})

describe('the name of a converted volume', () => {
  test('may be that of a volume in use only if the user says so, or the folder is replaced', async () => {
    const name = async (mounts: string, given?: string) =>
      nameVolume(await load(mounts), folder, given).volume
    assert.equal(await name('./data:/a, data:/b', 'data'), 'shop_data')
    assert.equal(await name('./logs:/a, data:/b'), 'shop_data')
    assert.equal(await name('./data:/a, other:/b'), 'shop_data')
  })

  test('is not that of a copy, too long, or declared with a driver', async () => {
    const project = await load(
      './data:/a',
      `{plain: {external: false}, nfs: {driver: nfs}, opts: {driver_opts: {a: b}}, copy: {name: a.standby-20270115-020011-ab12}}`,
    )
    assert.equal(nameVolume(project, folder, 'plain').volume, 'shop_plain')
    for (const key of ['nfs', 'opts'])
      assert.throws(() => nameVolume(project, folder, key), /has a driver/)
    for (const key of ['copy', 'a'.repeat(200)])
      assert.throws(() => nameVolume(project, folder, key), /cannot be the name/)
  })
})

test('a folder belongs to the project if it is inside it, or named relative to it', async () => {
  const project = await load('../shared:/a, /srv/pg:/b')
  assert.deepEqual(
    ['/shared', '../sibling', '/shop/unmounted', '/srv/pg'].map(
      (text) => resolveFolder(project, text).path,
    ),
    ['../shared', '../sibling', './unmounted', undefined],
  )
})

test('a service that only reads the folder above costs a warning', async () => {
  const project = await load('/srv:/a:ro, other:/b')
  assert.match(
    `${checkOuterMounts(project, { source: '/srv/pg' })}`,
    /^db mounts \/srv, [^,]*, and not the volume$/,
  )
})
