import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { COMMIT, STAGE } from '../../../src/operations/mounts/fill-scripts.ts'
import { scanPath } from '../../../src/runtime/mounts/probe/scan-path.ts'
import { STORE } from '../../../src/runtime/mounts/transfer-copy.ts'
import { makeFolder, put } from './folder-host.ts'

const list = (folder: string) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()
const modeOf = (path: string) => statSync(path).mode & 0o777
const run = (script: string, args: string[], input: Buffer | string = '') =>
  spawnSync('sh', ['-ec', script, 'test', ...args], { input, encoding: 'utf8' })

/** A laptop has `content/base/row`, or the file `content`. A neighbour's data is beside the target. */
const setUp = (t: TestContext, file = 'content/base/row') => {
  const [root, laptop] = [makeFolder(t), makeFolder(t)]
  const [target, prefix] = [join(root, 'shop/data'), join(root, '.notes/shop/a-incoming')]
  const neighbours = ['shop/data2/row', 'shop2/data/row', '.notes/shop/ab-incoming.1/row']
  for (const path of neighbours) put(join(root, path), 'stays')
  put(join(laptop, file), 'sent')
  chmodSync(join(laptop, 'content'), 0o750)
  chmodSync(root, 0o755)
  const archive = spawnSync('tar', ['-c', '-C', laptop, 'content']).stdout
  const note = join(root, '.notes/shop/a.json')
  const stage = (input = archive) => run(STAGE, [root, prefix, `${prefix}.2`], input)
  const commit = (staged = `${prefix}.2`) => {
    const result = run(COMMIT, [root, note, '{}', staged, target])
    for (const path of neighbours) assert.equal(readFileSync(join(root, path), 'utf8'), 'stays')
    return result
  }
  const fill = () => {
    assert.equal(stage().status, 0)
    return commit()
  }
  return {
    root,
    laptop,
    target,
    prefix,
    archive,
    stage,
    commit,
    fill,
    notes: () => readdirSync(join(note, '..')),
  }
}

test('a new folder is filled and noted, and only abandoned stages of that folder are deleted', (t) => {
  const { fill, target, prefix, notes } = setUp(t)
  put(`${prefix}.1/content/half`, '')
  assert.equal(fill().status, 0)
  assert.deepEqual(list(target), ['base', 'base/row'])
  assert.deepEqual(notes().sort(), ['a.json', 'ab-incoming.1'])
})

test('other users are shut out before the first file arrives, and also if only a note is written', (t) => {
  for (const step of ['stage', 'commit'] as const) {
    const { root, stage, commit } = setUp(t)
    assert.equal((step === 'stage' ? stage() : commit('')).status, 0)
    assert.equal(modeOf(root), 0o700)
  }
})

test('a folder with data keeps all it has, its empty folders too, and gets no note', (t) => {
  const { fill, target, notes } = setUp(t)
  put(join(target, 'PG_VERSION'), '17')
  mkdirSync(join(target, 'pg_tblspc'))
  assert.match(`${fill().stderr}`, /data is not empty, so it was left as it is/)
  assert.deepEqual(list(target), ['PG_VERSION', 'pg_tblspc'])
  assert.ok(!notes().includes('a.json'))
})

test('empty folders stay beside the content, which keeps its modes', (t) => {
  const { fill, target } = setUp(t)
  for (const path of ['pg_tblspc', 'base/1']) mkdirSync(join(target, path), { recursive: true })
  chmodSync(join(target, 'pg_tblspc'), 0o700)
  assert.equal(fill().status, 0)
  assert.deepEqual(list(target), ['base', 'base/1', 'base/row', 'pg_tblspc'])
  assert.deepEqual([target, join(target, 'pg_tblspc')].map(modeOf), [0o750, 0o700])
})

test('a file replaces only the empty folder that an engine has created for it', (t) => {
  const outcomes = [
    (target: string) => mkdirSync(target),
    (target: string) => mkdirSync(join(target, 'inner'), { recursive: true }),
    (target: string) => put(target, 'production'),
  ].map((prepare) => {
    const { fill, target } = setUp(t, 'content')
    prepare(target)
    const { status } = fill()
    return [status, statSync(target).isFile() ? readFileSync(target, 'utf8') : list(target)]
  })
  assert.deepEqual(outcomes, [
    [0, 'sent'],
    [1, ['inner']],
    [1, 'production'],
  ])
})

test('a link at the path stays, even to a disk that is not mounted', (t) => {
  for (const destination of ['../shop2/data', '/nowhere']) {
    const { fill, target } = setUp(t)
    symlinkSync(destination, target)
    assert.match(fill().stderr, /left as it is/)
  }
})

test('a damaged archive leaves nothing that could be put in place', (t) => {
  const { stage, commit, archive, root } = setUp(t)
  assert.equal(stage(archive.subarray(0, 1538)).status, 1)
  assert.equal(commit().status, 1)
  assert.deepEqual(readdirSync(join(root, 'shop')), ['data2'])
})

test('a copy is stored only with its hash, and never replaces the one that containers mount', (t) => {
  const { laptop, archive } = setUp(t)
  const volume = makeFolder(t)
  const { hash = '' } = scanPath(join(laptop, 'content'), true)
  const script = STORE.replace('cd /copy', `cd ${volume}`).replace(/node \S+ \S+/, `echo ${hash}`)
  put(join(volume, 'incoming/half'), '')
  assert.match(run(script, ['other'], archive).stderr, /has changed while it was copied/)
  assert.deepEqual(list(volume), ['lock'])
  assert.equal(run(script, [hash], archive).status, 0)
  const { ino } = statSync(join(volume, 'content'))
  assert.equal(run(script, [hash], archive).status, 0)
  assert.equal(statSync(join(volume, 'content')).ino, ino)
  assert.deepEqual(list(volume), ['content', 'content/base', 'content/base/row', 'lock'])
})
