// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  findOrphans,
  removableOrphans,
  removeOrphans,
} from '../../../src/runtime/children/orphans.ts'
import { removeNode } from '../../../src/runtime/children/remove-node.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import {
  docker,
  listChildren,
  sleeper,
  startStandIn,
  sweep,
  TEST_LABELS,
} from '../stand-in-node.ts'

const SUITE = 'orphans'
const SHARED = { Mounts: [{ Type: 'volume' as const, Target: '/serfnode' }] }

describe('children of a node that is gone', { concurrency: 3 }, () => {
  before(() => sweep(SUITE))
  after(async () => {
    await sweep(SUITE)
    await docker.removeVolume('sntest-orphans-named', { force: true })
  })

  const volumeAt = async (id: string, target: string): Promise<string> => {
    const { Mounts } = await docker.inspectContainer(id)
    return Mounts.find(({ Destination }) => Destination === target)?.Name ?? ''
  }

  test('are removed by the next node of that name, before its own children start', async () => {
    const node = await startStandIn(SUITE, SHARED)
    const named = {
      type: 'volume' as const,
      source: 'sntest-orphans-named',
      target: '/data',
      read_only: false,
    }
    const anonymous = { type: 'volume' as const, target: '/scratch', read_only: false }
    const children = [sleeper('app', { volumes: [named, anonymous] })]
    const first = node.supervise([...children, sleeper('former')])
    await first.until('former', { state: 'running' })
    await first.end()
    const { Id: old = '' } = (await listChildren(node.id)).get('app') ?? {}
    const [shared, data] = [await volumeAt(old, '/serfnode'), await volumeAt(old, '/scratch')]
    await docker.removeContainer(node.id, { force: true })

    const heir = await startStandIn(SUITE, SHARED, node.name)
    const second = heir.supervise(children)
    await second.until('app', { state: 'running' })
    await assert.rejects(docker.inspectContainer(old), { code: 'not-found' })
    await assert.rejects(docker.inspectVolume(shared), { code: 'not-found' })
    assert.equal(await volumeAt(`app_app_${node.name}`, '/scratch'), data)
    assert.equal((await docker.inspectVolume('sntest-orphans-named')).Name, 'sntest-orphans-named')
    await assert.rejects(docker.inspectContainer(`former_app_${node.name}`), { code: 'not-found' })
    await second.end()
  })

  test('are removed if a child needs their name, whatever cluster they belong to', async () => {
    const node = await startStandIn(SUITE)
    const name = `app_app_${node.name}`
    const labels = { 'io.serfnode.child': 'app', 'io.serfnode.owner': 'd'.repeat(64) }
    const body = {
      Image: 'serfnode-base:trixie',
      Cmd: ['true'],
      Labels: { ...TEST_LABELS, ...labels },
    }
    const leftover = await docker.createContainer(name, body)
    const run = node.supervise([sleeper('app')])
    await run.until('app', { state: 'running' })
    await assert.rejects(docker.inspectContainer(leftover.Id), { code: 'not-found' })
    await run.end()
  })

  test('are found and removed by a collector, unlike those of existing nodes', async () => {
    const [alive, dead] = [await startStandIn(SUITE), await startStandIn(SUITE)]
    const runs = [alive, dead].map((node) => node.supervise([sleeper('app')]))
    for (const run of runs) await run.until('app', { state: 'running' })
    for (const run of runs) await run.end()
    await docker.removeContainer(dead.id, { force: true })

    const orphans = await findOrphans(docker)
    const names = orphans.map(({ name }) => name)
    assert.ok(names.includes(`app_app_${dead.name}`))
    assert.ok(!names.includes(`app_app_${alive.name}`))
    const removable = removableOrphans(orphans, dead.parent)
    assert.deepEqual(
      removable.map(({ name }) => name),
      [`app_app_${dead.name}`],
    )
    assert.deepEqual(await removeOrphans(docker, removable, recordingLogger()), [])
    assert.ok(
      !(await findOrphans(docker)).some(
        ({ name }) => names.includes(name) && name.includes(dead.name),
      ),
    )
  })

  test('are not confused with an unrelated container of that name, which stays and is reported', async () => {
    const node = await startStandIn(SUITE)
    const name = `app_app_${node.name}`
    const body = { Image: 'serfnode-base:trixie', Cmd: ['sleep', '1000'], Labels: TEST_LABELS }
    const unrelated = await docker.createContainer(name, body)
    const run = node.supervise([sleeper('app')])
    const status = await run.until('app', { state: 'backoff' })
    assert.match(status.last_reason ?? '', /another container/)
    await docker.removeContainer(unrelated.Id)
    await run.until('app', { state: 'running' })
    await run.end()
  })

  test('are removed together with their node by removeNode', async () => {
    const node = await startStandIn(SUITE, SHARED)
    const run = node.supervise([sleeper('c1'), sleeper('c2')])
    await run.until('c2', { state: 'running' })
    await run.end()
    const volume = await volumeAt(node.id, '/serfnode')
    const removed: string[] = []
    await removeNode(docker, node.name, { volumes: false, onRemoved: (name) => removed.push(name) })
    assert.deepEqual(removed, [`c2_app_${node.name}`, `c1_app_${node.name}`, node.name])
    await eventually(() => assert.rejects(docker.inspectVolume(volume), { code: 'not-found' }))
    assert.equal((await listChildren(node.id)).size, 0)
  })
})
