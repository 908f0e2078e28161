import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findLeftovers, removeLeftover } from '../../../src/operations/gc/leftover-volumes.ts'
import { findOrphans, removeOrphans } from '../../../src/runtime/children/orphans.ts'
import { removeNode } from '../../../src/runtime/children/remove-node.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { createFakeEngine } from '../fake-engine.ts'
import { startFakeNode } from '../fake-node.ts'

const DATA = '/data'
const changed = { environment: { LEVEL: 'two' } }
/** `db` declares a VOLUME, `moved` declares it elsewhere, and `plain` has none. */
const engineWithImages = () =>
  createFakeEngine({ db: [DATA], moved: ['/var/lib/data'], plain: [], serfnode: ['/serfnode'] })

describe('the data of a child', () => {
  test('survives any number of recreations', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const before = engine.volumeAt(db, DATA)
    const volumes = engine.volumes()
    for (const LEVEL of ['two', 'three', 'four']) {
      await node.run('db', { environment: { LEVEL } })
      assert.equal(engine.volumeAt(db, DATA), before)
    }
    assert.deepEqual(engine.volumes(), volumes)
  })

  test('survives in a volume from the settings for as long as they declare it', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const volumes = [{ type: 'volume' as const, target: '/scratch', read_only: false }]
    const db = await node.run('db', { volumes })
    const before = engine.volumeAt(db, '/scratch')
    await node.run('db', { volumes, ...changed })
    assert.equal(engine.volumeAt(db, '/scratch'), before)
    await node.run('db')
    assert.equal(engine.volumeAt(db, '/scratch'), undefined)
    assert.match(
      node.warnings.get('volumes') ?? '',
      /kept with its data but not mounted at \/scratch/,
    )
    assert.ok(engine.volumes().includes(before ?? ''))
  })

  test('passes to the next node of that name after `docker rm -f`', async () => {
    const engine = engineWithImages()
    const first = await startFakeNode(engine, 'web')
    const before = engine.volumeAt(await first.run('db'), DATA)
    await engine.docker.removeContainer(first.id, { force: true })
    const second = await startFakeNode(engine, 'web')
    assert.equal(engine.volumeAt(await second.run('db', changed), DATA), before)
  })

  test('is found again after a user has removed its container, unless with `-v`', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const before = engine.volumeAt(db, DATA)
    await engine.docker.removeContainer(db, { force: true, volumes: true })
    await node.run('db')
    const after = engine.volumeAt(db, DATA)
    assert.notEqual(after, before)
    await engine.docker.removeContainer(db, { force: true })
    await node.run('db')
    assert.equal(engine.volumeAt(db, DATA), after)
  })

  test('stays in use by the old container while the engine refuses the new one', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const before = engine.volumeAt(db, DATA)
    engine.failNext(new Error('no space left'))
    await assert.rejects(node.run('db', changed), /no space/)
    assert.deepEqual(engine.containers(), ['db_app_web', 'web'])
    assert.equal((await engine.docker.inspectContainer(db)).State.Running, true)
    await node.run('db', changed)
    assert.equal(engine.volumeAt(db, DATA), before)
    assert.deepEqual(engine.containers(), ['db_app_web', 'web'])
  })

  test('is kept, even by `gc`, while the child has no container', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const before = engine.volumeAt(db, DATA)
    await engine.docker.removeContainer(db, { force: true })
    engine.failNext(new Error('no space left'))
    await assert.rejects(node.run('db', changed), /no space/)
    const [leftover] = await findLeftovers(engine.docker)
    assert.deepEqual([leftover?.volume, leftover?.isAwaited], [before, true])
    await node.run('db', changed)
    assert.equal(engine.volumeAt(db, DATA), before)
  })

  test('is reported to be in the old volume when the settings name another one', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const named = (source: string) => ({
      volumes: [{ type: 'volume' as const, source, target: DATA, read_only: false }],
    })
    await node.run('db', named('data'))
    await node.run('db', named('db-data'))
    assert.equal(
      node.warnings.get('volumes'),
      'now mounts db-data at /data; its previous data is in volume data',
    )
  })

  test('is mounted where it was when the new image keeps its data elsewhere', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const before = engine.volumeAt(db, DATA)
    for (const environment of [{ LEVEL: 'one' }, { LEVEL: 'two' }]) {
      await node.run('db', { image: 'moved', environment })
      assert.equal(engine.volumeAt(db, DATA), before)
      assert.match(node.warnings.get('volumes') ?? '', /keeps its volume at \/data/)
    }
  })

  test('is kept and reported when something else is mounted at its target', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const before = engine.volumeAt(db, DATA)
    const named = { type: 'volume' as const, source: 'named', target: DATA, read_only: false }
    await node.run('db', { volumes: [named] })
    assert.equal(engine.volumeAt(db, DATA), 'named')
    assert.match(node.warnings.get('volumes') ?? '', /something else is mounted there/)

    const [leftover, ...more] = await findLeftovers(engine.docker)
    assert.ok(leftover)
    assert.deepEqual(
      [leftover.volume, leftover.child, leftover.isAwaited, more],
      [before, 'db', false, []],
    )
    assert.equal(await removeLeftover(engine.docker, leftover), undefined)
    assert.deepEqual(await findLeftovers(engine.docker), [])
    assert.ok(!engine.volumes().includes(before ?? ''))
  })

  test('is not inherited by a sibling that only borrowed it', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const app = await node.run('app', { volumes_from: ['db'] })
    const before = engine.volumeAt(db, DATA)
    await node.run('db', changed)
    assert.equal(engine.volumeAt(db, DATA), before)
    assert.equal(engine.volumeAt(app, DATA), before)
    await node.run('app')
    assert.notEqual(engine.volumeAt(app, DATA), before)
  })

  test('that was used last wins when two nodes have left volumes', async () => {
    const engine = engineWithImages()
    const old = await startFakeNode(engine, 'one')
    await old.run('db')
    const late = await startFakeNode(engine, 'two')
    const before = engine.volumeAt(await late.run('db'), DATA)
    for (const name of ['db_app_one', 'db_app_two'])
      await engine.docker.stopContainer(name, { timeoutS: 0 })
    for (const { id } of [old, late]) await engine.docker.removeContainer(id, { force: true })
    // As if both had been nodes of this name, in differently named containers.
    const { docker } = engine
    const heir = await startFakeNode(engine, 'three')
    await removeOrphans(docker, await findOrphans(docker), recordingLogger(), { heir: 'three' })
    assert.equal(engine.volumeAt(await heir.run('db'), DATA), before)
    assert.match(heir.warnings.get('volumes') ?? '', /a newer one is mounted there/)
  })

  test('of a Swarm task passes to the next task in its slot', async () => {
    const engine = engineWithImages()
    const task = (id: string) => ({
      'com.docker.swarm.task.id': id,
      'com.docker.swarm.task.name': `web.1.${id}`,
    })
    const first = await startFakeNode(engine, 'web.1.abc', task('abc'))
    const before = engine.volumeAt(await first.run('db'), DATA)
    await engine.docker.stopContainer(first.id, { timeoutS: 0 })
    const other = await startFakeNode(engine, 'web.2.def', {
      'com.docker.swarm.task.id': 'def',
      'com.docker.swarm.task.name': 'web.2.def',
    })
    assert.notEqual(engine.volumeAt(await other.run('db'), DATA), before)
    const second = await startFakeNode(engine, 'web.1.ghi', task('ghi'))
    assert.equal(engine.volumeAt(await second.run('db'), DATA), before)
  })

  test('is removed only by `rm -v`, which leaves nothing for the next node', async () => {
    const engine = engineWithImages()
    const { docker } = engine
    const first = await startFakeNode(engine, 'web')
    const before = engine.volumeAt(await first.run('db'), DATA)
    await first.run('db', changed)
    await removeNode(docker, first.id, { volumes: false })
    assert.deepEqual(
      (await findLeftovers(docker)).map(({ volume }) => volume),
      [before],
    )
    const second = await startFakeNode(engine, 'web')
    assert.equal(engine.volumeAt(await second.run('db'), DATA), before)
    await removeNode(docker, second.id, { volumes: true })
    assert.deepEqual(engine.volumes(), [])
  })

  test('is still inherited when a child of another node also mounts it', async () => {
    const engine = engineWithImages()
    const node = await startFakeNode(engine, 'web')
    const db = await node.run('db')
    const before = engine.volumeAt(db, DATA) ?? ''
    const other = await startFakeNode(engine, 'api')
    const sharedMount = { type: 'volume' as const, source: before, target: DATA, read_only: false }
    await other.run('backup', { volumes: [sharedMount] })
    await node.run('db', changed)
    assert.equal(engine.volumeAt(db, DATA), before)
    await engine.docker.removeContainer(db, { force: true })
    await node.run('db', changed)
    assert.equal(engine.volumeAt(db, DATA), before)
  })

  test('is not mounted by a second database while the first one is running', async () => {
    const engine = engineWithImages()
    const { docker } = engine
    const first = await startFakeNode(engine, 'web')
    const before = engine.volumeAt(await first.run('db'), DATA)
    const marker = { [LABEL.left]: before ?? '', [LABEL.target]: DATA, [LABEL.byImage]: '1' }
    const owner = { [LABEL.nodeContainer]: 'api', [LABEL.child]: 'db' }
    await docker.createVolume('note', { labels: { ...marker, ...owner } })
    const second = await startFakeNode(engine, 'api')
    assert.notEqual(engine.volumeAt(await second.run('db'), DATA), before)
  })
})
