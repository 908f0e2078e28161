import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { findOrphans, removableOrphans } from '../../../src/runtime/children/orphans.ts'
import { cleanUpAfterSwarmTask } from '../../../src/runtime/children/swarm-cleanup.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { freeContainerName } from '../../../src/runtime/reconciler/create-container.ts'
import { createStockedEngine } from '../stocked-engine.ts'

const ORPHAN = { [LABEL.child]: 'db', [LABEL.owner]: 'gone', [LABEL.cluster]: 'shop' }

describe('a node', () => {
  test('may remove only the orphans of its predecessors in its cluster', async () => {
    const { docker, run } = createStockedEngine()
    const own = { ...ORPHAN, [LABEL.node]: 'web-1' }
    await run('same-node', own)
    await run('same-container', { ...ORPHAN, [LABEL.nodeContainer]: 'web' })
    await run('other-node', { ...ORPHAN, [LABEL.node]: 'web-2' })
    await run('other-cluster', { ...own, [LABEL.cluster]: 'shop2' })
    await run('no-child', { ...own, [LABEL.child]: '' })
    await run('no-owner', { ...own, [LABEL.owner]: '' })
    await run('dead-helper', { [LABEL.after]: 'gone' }, { isStopped: true })
    const orphans = removableOrphans(await findOrphans(docker), {
      cluster: 'shop',
      node: 'web-1',
      containerName: 'web',
    })
    assert.deepEqual(
      orphans.map(({ name, isBeingRemoved }) => [name, isBeingRemoved]),
      [
        ['same-node', false],
        ['same-container', false],
      ],
    )
  })

  test('cleans up only after Swarm tasks of its cluster that have exited, and keeps their data', async () => {
    const { docker, run, removedBy } = createStockedEngine()
    const [task, live] = [await run('task'), await run('live')]
    const owned = { [LABEL.owner]: task, [LABEL.cluster]: 'shop' }
    const kinds = {
      child: { ...ORPHAN, ...owned, [LABEL.task]: 't' },
      helper: { ...owned, [LABEL.helper]: 'redirect' },
    }
    for (const [kind, labels] of Object.entries(kinds)) {
      await run(kind, labels, { Volumes: { '/data': {} } })
      await run(`${kind}-of-live`, { ...labels, [LABEL.owner]: live })
      await run(`${kind}-of-shop2`, { ...labels, [LABEL.cluster]: 'shop2' })
    }
    await run('plain-orphan', ORPHAN)
    assert.deepEqual(
      await removedBy(() => cleanUpAfterSwarmTask(docker, { task, cluster: 'shop' }, SILENT_LOG)),
      ['child', 'helper'],
    )
  })

  test('frees a container name only by removing an orphan', async () => {
    const { docker, run, removedBy } = createStockedEngine()
    const free = (name: string) =>
      freeContainerName(docker, name, { containerId: 'self', volumeScope: 'self' })
    await run('no-child', { [LABEL.owner]: 'gone' })
    await run('no-owner', { [LABEL.child]: 'db' })
    await run('db_app_web', { ...ORPHAN, [LABEL.owner]: await run('web') })
    await run('own', { ...ORPHAN, [LABEL.owner]: 'self' })
    await run('orphan', ORPHAN, { Volumes: { '/data': {} } })
    const removed = await removedBy(async () => {
      for (const name of ['no-child', 'no-owner', 'db_app_web'])
        await assert.rejects(free(name), /is used by/)
      for (const name of ['unused', 'own', 'orphan']) await free(name)
    })
    assert.deepEqual(removed, ['orphan'])
  })
})
