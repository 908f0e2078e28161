import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerCreate } from '../../../src/drivers/docker/container-types.ts'
import { pause } from '../../../src/lib/time.ts'
import {
  removeChildrenAfterNode,
  startAutoRemoveHelper,
} from '../../../src/runtime/children/auto-remove.ts'
import { findOrphans } from '../../../src/runtime/children/orphans.ts'
import { removeChildrenOfSwarmTask } from '../../../src/runtime/children/swarm-cleanup.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { createFakeEngine } from '../fake-engine.ts'
import { startFakeNode } from '../fake-node.ts'
import { bind, inspected, parentNode } from '../fixtures.ts'

const engineWithImages = () => createFakeEngine({ db: ['/data'], plain: [], serfnode: [] })
const { signal } = new AbortController()

describe('a node that stops', () => {
  /** The helper that the node starts, if any. */
  const startHelper = async (node: {
    AutoRemove?: boolean
    Labels?: Record<string, string>
    SecurityOpt?: string[]
  }) => {
    const { AutoRemove = false, Labels = {}, SecurityOpt = [] } = node
    const mounts = [bind('/run/docker.sock', '/var/run/docker.sock')]
    const inspect = inspected({ Mounts: mounts })
    const created: ContainerCreate[] = []
    const started: string[] = []
    const docker = {
      inspectContainer: async () => ({
        ...inspect,
        Config: { ...inspect.Config, Labels },
        HostConfig: { ...inspect.HostConfig, AutoRemove, SecurityOpt },
      }),
      createContainer: async (_: string, body: ContainerCreate) => {
        created.push(body)
        return { Id: 'helper', Warnings: [] }
      },
      startContainer: async (id: string) => void started.push(id),
      removeContainer: async () => {},
    }
    const log = recordingLogger()
    await startAutoRemoveHelper(docker, parentNode(mounts), log)
    assert.deepEqual(log.lines, [])
    assert.equal(started.length, created.length)
    return created[0]
  }

  test('starts a helper with the Docker socket if it has AutoRemove', async () => {
    const helper = await startHelper({ AutoRemove: true })
    assert.equal(helper?.Cmd?.[1], '--after')
    assert.deepEqual(helper?.HostConfig?.Binds, ['/run/docker.sock:/var/run/docker.sock'])
  })

  test('gives the helper its SELinux options, and no others', async () => {
    const SecurityOpt = ['label=disable', 'seccomp=unconfined']
    const helper = await startHelper({ AutoRemove: true, SecurityOpt })
    assert.deepEqual(helper?.HostConfig?.SecurityOpt, ['label=disable'])
  })

  test('starts no helper without AutoRemove, or as a Swarm task', async () => {
    assert.equal(await startHelper({}), undefined)
    const labels = { 'com.docker.swarm.task.id': 'x' }
    assert.equal(await startHelper({ AutoRemove: true, Labels: labels }), undefined)
  })
})

describe('the helper of a node with `--rm`', () => {
  const start = async () => {
    const engine = engineWithImages()
    const { docker } = engine
    const node = await startFakeNode(engine, 'web')
    const volume = engine.volumeAt(await node.run('db'), '/data') ?? ''
    const { State } = await docker.inspectContainer(node.id)
    const run = `${node.id}@${State.StartedAt}`
    return { engine, docker, node, volume, life: run }
  }

  test('removes the children and their data once the node is gone', async () => {
    const { engine, docker, node, life: run } = await start()
    const finished = removeChildrenAfterNode(docker, run, recordingLogger(), signal)
    await docker.stopContainer(node.id, { timeoutS: 0 })
    await docker.removeContainer(node.id)
    await finished
    assert.deepEqual([engine.containers(), engine.volumes()], [[], []])
  })

  test('changes nothing if the node was only restarted', async () => {
    const { engine, docker, node, volume, life: run } = await start()
    const finished = removeChildrenAfterNode(docker, run, recordingLogger(), signal)
    await docker.stopContainer(node.id, { timeoutS: 0 })
    await docker.startContainer(node.id)
    await finished
    assert.deepEqual(engine.containers(), ['db_app_web', 'web'])
    assert.ok(engine.volumes().includes(volume))
  })

  test('keeps the data that the children inherited from an earlier node', async () => {
    const { engine, docker, node, volume } = await start()
    await docker.removeContainer(node.id, { force: true })
    const shortLived = await startFakeNode(engine, 'web')
    assert.equal(engine.volumeAt(await shortLived.run('db'), '/data'), volume)
    const more = [{ type: 'volume' as const, target: '/new', read_only: false }]
    const other = await shortLived.run('other', { image: 'plain', volumes: more })
    const added = engine.volumeAt(other, '/new') ?? ''
    await shortLived.run('reader', { image: 'plain', volumes_from: ['db', 'other'] })
    await docker.removeContainer(shortLived.id, { force: true })
    const { Id: reader } = await docker.inspectContainer('reader_app_web')
    const readerLast: typeof docker.stopContainer = async (id, options) => {
      while (id === reader && engine.containers().length > 1) await pause(1)
      return docker.stopContainer(id, options)
    }
    const slow = { ...docker, stopContainer: readerLast }
    await removeChildrenAfterNode(slow, `${shortLived.id}@`, recordingLogger(), signal)
    assert.deepEqual(await findOrphans(docker), [])
    assert.ok(!engine.volumes().includes(added))
    const last = await startFakeNode(engine, 'web')
    assert.equal(engine.volumeAt(await last.run('db'), '/data'), volume)
  })
})

test('the children of a Swarm task are removed with it, and their data is kept', async () => {
  const engine = engineWithImages()
  const task = { 'com.docker.swarm.task.id': 'x', 'com.docker.swarm.task.name': 'web.1.x' }
  await (await startFakeNode(engine, 'kept')).run('db')
  const node = await startFakeNode(engine, 'web.1.x', task)
  const volume = engine.volumeAt(await node.run('db'), '/data') ?? ''
  await removeChildrenOfSwarmTask(
    engine.docker,
    { containerId: node.id, cluster: 'default' },
    recordingLogger(),
  )
  assert.ok(engine.volumes().includes(volume))
  assert.deepEqual(engine.containers(), ['db_app_kept', 'kept', 'web.1.x'])
})
