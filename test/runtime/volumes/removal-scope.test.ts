import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { removeChildrenAfterNode } from '../../../src/runtime/children/auto-remove.ts'
import { removeNode } from '../../../src/runtime/children/remove-node.ts'
import {
  newFileVolumeName,
  removeFileVolume,
  removeUnusedFileVolumes,
} from '../../../src/runtime/files/file-volume.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  removeInitContainers,
  stopAndRemoveContainer,
} from '../../../src/runtime/remove-container.ts'
import { removeReplica } from '../../../src/runtime/replicas/outcomes/replica-volumes.ts'
import { HOST_VOLUME_SCOPE } from '../../../src/runtime/replicas/replica-container.ts'
import { removeStaleMarkers } from '../../../src/runtime/volumes/leftover-volumes.ts'
import { removeVolumeIfFree } from '../../../src/runtime/volumes/remove-volume.ts'
import {
  labelSubstitutes,
  rejectSubstitutes,
} from '../../../src/runtime/volumes/required-volumes.ts'
import { createStockedEngine } from '../stocked-engine.ts'

/** A child `db` of the container `owner`, with a volume of each kind. */
const stockChild = async (engine = createStockedEngine(), owner = 'gone') => {
  const [inherited = '', borrowed, shared] = ['inherited', 'borrowed', 'shared'].map(
    engine.anonymous,
  )
  await engine.run(
    'db',
    {
      [LABEL.child]: 'db',
      [LABEL.owner]: owner,
      [LABEL.inherited]: inherited,
      [LABEL.volumes]: `${borrowed},${shared}`,
    },
    {
      mounts: ['named:/named', `${inherited}:/old`, `${borrowed}:/node`, `${shared}:/serfnode`],
      Volumes: { '/new': {} },
    },
  )
  return engine
}

describe('the removal of a container', () => {
  const policies = [
    [undefined, ['db', 'shared'], ['/new', '/node', '/old']],
    ['remove-new', ['db', 'db:/new', 'shared'], ['/old']],
    ['remove', ['borrowed', 'db', 'db:/new', 'inherited', 'shared'], []],
  ] as const
  for (const [volumes, removed, marked] of policies) {
    test(`with ${volumes ?? 'no policy'} removes ${removed.join(', ')}, and marks the rest`, async () => {
      const { docker, observe, removedBy, killed } = await stockChild()
      const db = await observe('db')
      assert.deepEqual(
        await removedBy(() => stopAndRemoveContainer(docker, db, { volumes })),
        removed,
      )
      const markers = (await docker.listVolumes()).flatMap(
        ({ Labels }) => Labels[LABEL.target] ?? [],
      )
      assert.deepEqual([markers.sort(), killed], [marked, []])
    })
  }

  test("deletes a replica's volume at /serfnode only if that is anonymous", async () => {
    const { docker, replica, observe, removedBy } = createStockedEngine()
    const remove = (id: string) =>
      removedBy(async () => stopAndRemoveContainer(docker, await observe(id)))
    assert.deepEqual(await remove(await replica('shop/a/1', { mounts: ['mine:/serfnode'] })), [
      'shop-a-1',
    ])
    assert.deepEqual(
      await remove(await replica('shop/b/1', { Volumes: { '/data': {}, '/serfnode': {} } })),
      ['shop-b-1', 'shop-b-1:/serfnode'],
    )
  })

  test("of a pre_start hook keeps the replica's volumes, and the hooks of others", async () => {
    const { docker, run, anonymous, removedBy } = createStockedEngine()
    const data = anonymous('data')
    await run(
      'init',
      { [LABEL.initOf]: 'db', [LABEL.volumes]: data },
      { mounts: [`${data}:/data`, 'named:/named'], Volumes: { '/own': {} } },
    )
    await run('other', { [LABEL.initOf]: 'db2' })
    assert.deepEqual(await removedBy(() => removeInitContainers(docker, 'db')), [
      'init',
      'init:/own',
    ])
  })

  for (const volumes of [false, true]) {
    test(`of a replica deletes ${volumes ? 'only its own data with' : 'no data without'} -v`, async () => {
      const { docker, replica, observe, leftover, removedBy } = createStockedEngine()
      const db = await observe(
        await replica('shop/db/1', { mounts: ['named:/named'], Volumes: { '/data': {} } }),
      )
      await leftover('own', 'shop/db/1')
      await leftover('sibling', 'shop/db/10')
      await leftover('shop2', 'shop2/db/1')
      await leftover('elsewhere', 'shop/db/1', 'other-node')
      assert.deepEqual(
        await removedBy(() =>
          removeReplica(docker, { key: 'shop/db/1', volumes }, [db], HOST_VOLUME_SCOPE),
        ),
        volumes ? ['own', 'own-marker', 'shop-db-1', 'shop-db-1:/data'] : ['shop-db-1'],
      )
    })

    test(`of a node deletes ${volumes ? 'only its own data with' : 'no data without'} -v`, async () => {
      const engine = createStockedEngine()
      const { docker, run } = engine
      const mounts = [`${engine.anonymous('borrowed')}:/node`]
      await stockChild(engine, await run('web', {}, { mounts, Volumes: { '/data': {} } }))
      await run('relay2', { [LABEL.owner]: await run('web2'), [LABEL.helper]: 'relay' })
      for (const scope of ['web', 'web2']) {
        await engine.leftover(`left-${scope}`, 'app', scope)
        await docker.createVolume(`founded-${scope}`, {
          labels: { [LABEL.founded]: 'done', [LABEL.nodeContainer]: scope },
        })
      }
      const data = [
        'borrowed',
        'db:/new',
        'founded-web',
        'inherited',
        'left-web',
        'left-web-marker',
        'web:/data',
      ]
      assert.deepEqual(
        await engine.removedBy(() => removeNode(docker, 'web', { volumes })),
        ['db', 'shared', 'web', ...(volumes ? data : [])].sort(),
      )
      assert.deepEqual(engine.killed, [])
      assert.equal(
        engine.volumes().some((name) => name.startsWith('web_left_')),
        !volumes,
      )
    })
  }

  test('of a --rm node takes no child if the watch ends before the node is gone', async () => {
    const engine = createStockedEngine()
    const { Id, State } = await engine.docker.inspectContainer(await engine.run('web'))
    await stockChild(engine, Id)
    const removed = await engine.removedBy(() =>
      Promise.all([
        removeChildrenAfterNode(
          engine.docker,
          `${Id}@${State.StartedAt}`,
          SILENT_LOG,
          AbortSignal.abort(),
        ),
        engine.docker.removeContainer(Id, { force: true }),
      ]),
    )
    assert.deepEqual(removed, ['web'])
  })

  test('takes along the containers of its pre_start hooks', async () => {
    const { docker, run, observe, removedBy } = createStockedEngine()
    const db = await observe(await run('db', { [LABEL.hooks]: '{"has_pre_start":true}' }))
    await run('init', { [LABEL.initOf]: db.id })
    assert.deepEqual(await removedBy(() => stopAndRemoveContainer(docker, db)), ['db', 'init'])
  })

  test('of a --rm node keeps inherited data, and the orphans of other nodes', async (t) => {
    const { docker, run, anonymous, removedBy } = await stockChild()
    await run('sibling', {
      [LABEL.child]: 'app',
      [LABEL.owner]: 'gone',
      [LABEL.volumes]: anonymous('inherited'),
    })
    await run('other', { [LABEL.child]: 'app', [LABEL.owner]: 'gone2' })
    assert.deepEqual(
      await removedBy(() => removeChildrenAfterNode(docker, 'gone@0', SILENT_LOG, t.signal)),
      ['borrowed', 'db', 'db:/new', 'shared', 'sibling'],
    )
  })
})

describe('the cleanup of volumes', () => {
  test('takes only file volumes that nothing uses, and spares a writer at work', async (t) => {
    const { docker, run, removedBy } = createStockedEngine()
    const [unused, used, written] = [newFileVolumeName(), newFileVolumeName(), newFileVolumeName()]
    for (const name of [unused, `${unused}-backup`, 'data']) await docker.createVolume(name)
    await run('app', {}, { mounts: [`${used}:/files`], isStopped: true })
    await run('writer', { [LABEL.helper]: 'files' }, { mounts: [`${written}:/files`] })
    const cleanUp = async () => removeUnusedFileVolumes(docker, await docker.listVolumes())
    t.mock.timers.enable({ apis: ['Date'], now: 300_000 })
    assert.deepEqual(await cleanUp(), [unused])
    t.mock.timers.tick(1)
    assert.deepEqual(await removedBy(cleanUp), [written, 'writer'])
  })

  test('does not follow a label of files to a volume with data', async () => {
    const { docker, removedBy } = createStockedEngine()
    const files = newFileVolumeName()
    for (const name of ['data', files]) await docker.createVolume(name)
    assert.deepEqual(await removedBy(() => removeFileVolume(docker, { [LABEL.files]: 'data' })), [])
    assert.deepEqual(await removedBy(() => removeFileVolume(docker, { [LABEL.files]: files })), [
      files,
    ])
  })

  test('keeps the marker of a volume that still waits for its next container', async () => {
    const { docker, leftover, anonymous, removedBy } = createStockedEngine()
    for (const alias of ['waiting', 'mounted', 'deleted']) await leftover(alias, 'db')
    await docker.removeVolume(anonymous('deleted'))
    const volumes = await docker.listVolumes()
    assert.deepEqual(
      await removedBy(() => removeStaleMarkers(docker, volumes, new Set([anonymous('mounted')]))),
      ['deleted-marker', 'mounted-marker'],
    )
  })

  test('takes only the empty substitute of a lost volume, not the others of its container', async () => {
    const { docker, removedBy } = createStockedEngine()
    await docker.createVolume('kept')
    const required = [{ name: 'kept' }, { name: 'lost' }]
    const Mounts = ['kept', 'lost', 'new'].map(
      (Source) => ({ Type: 'volume', Source, Target: `/${Source}` }) as const,
    )
    await docker.createContainer(
      'db',
      labelSubstitutes({ Image: 'db', HostConfig: { Mounts } }, required),
    )
    assert.deepEqual(
      await removedBy(() =>
        assert.rejects(rejectSubstitutes(docker, 'db', required), /lost is gone/),
      ),
      ['db', 'lost'],
    )
    assert.deepEqual((await docker.inspectVolume('new')).Labels, {})
  })

  test('does not take a failure of the engine for a volume in use', async () => {
    const removeVolume = () => Promise.reject(new Error('disk failure'))
    await assert.rejects(removeVolumeIfFree({ removeVolume }, 'data'), /disk failure/)
  })
})
