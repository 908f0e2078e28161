import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { RuntimeDocker } from '../../../src/runtime/docker.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createTaskContainer } from '../../../src/runtime/reconciler/create-container.ts'
import type { Task } from '../../../src/runtime/reconciler/task.ts'
import type { RequiredVolume } from '../../../src/runtime/volumes/required-volumes.ts'
import { createFakeEngine } from '../fake-engine.ts'

const create = (docker: RuntimeDocker, requiredVolumes: RequiredVolume[]) => {
  const Mounts = [{ Type: 'volume' as const, Source: 'data', Target: '/data' }]
  return createTaskContainer(docker, {
    task: { id: 'shop/db/1', image: 'db', requiredVolumes } as Partial<Task> as Task,
    desired: {
      name: 'db',
      body: { Image: 'db', HostConfig: { Mounts } },
      specHash: '',
      warnings: [],
    },
    owner: { containerId: 'node', volumeScope: 'host' },
    replaces: [],
  })
}

describe('a container whose volume must exist', () => {
  test('is not created without it', async () => {
    const engine = createFakeEngine({ db: [] })
    await assert.rejects(create(engine.docker, [{ name: 'data' }]), /volume data is gone/)
    assert.deepEqual([engine.containers(), engine.volumes()], [[], []])
  })

  test('is removed again, with the empty volume, if it goes just before the create', async () => {
    const engine = createFakeEngine({ db: [] })
    await engine.docker.createVolume('data')
    const createContainer: RuntimeDocker['createContainer'] = async (...args) => {
      await engine.docker.removeVolume('data')
      return engine.docker.createContainer(...args)
    }
    const racing = { ...engine.docker, createContainer }
    await assert.rejects(create(racing, [{ name: 'data' }]), /volume data is gone/)
    assert.deepEqual([engine.containers(), engine.volumes()], [[], []])
  })

  test('is refused a substitute from an earlier create, which may have data by now and stays', async () => {
    const engine = createFakeEngine({ db: [] })
    await engine.docker.createVolume('data', { labels: { [LABEL.substitute]: '1' } })
    const error = await create(engine.docker, [{ name: 'data' }]).catch(String)
    assert.deepEqual([engine.containers(), engine.volumes()], [[], ['data']])
    assert.match(`${error}`, /volume data was created empty/)
  })

  test('gets an anonymous one that has no marker', async () => {
    const engine = createFakeEngine({ db: ['/cache'] })
    const name = 'a'.repeat(64)
    await engine.docker.createVolume(name)
    await create(engine.docker, [{ name, anonymous: { target: '/cache', byImage: true } }])
    assert.equal(engine.volumeAt('db', '/cache'), name)
  })
})
