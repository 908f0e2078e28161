// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { inspectIfExists } from '../../../src/drivers/docker/inspect.ts'
import { findDeployedNode } from '../../../src/operations/deploy/ensure-node.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { Labels, realEngine } from '../../drivers/docker/real-engine.ts'

const { docker, prefix, create, run } = realEngine('backup-node')
const DEPLOYED = { ...Labels, [LABEL.deployed]: 'hash' }

describe('a backup that an interrupted deploy left behind', () => {
  test('gets its name back, and so do its children', async () => {
    const id = await create('web_before', { Labels: DEPLOYED })
    const childLabels = { ...Labels, [LABEL.owner]: id, [LABEL.child]: 'app' }
    const child = await create('app_before', { Labels: childLabels })
    assert.equal((await findDeployedNode(docker, `${prefix}-web`))?.Id, id)
    assert.equal((await docker.inspectContainer(child)).Name, `/${prefix}-app`)
  })

  test('is removed if its successor exists', async () => {
    const successor = await create('api', { Labels: DEPLOYED })
    const id = await create('api_before', { Labels: DEPLOYED })
    assert.equal((await findDeployedNode(docker, `${prefix}-api`))?.Id, successor)
    assert.equal(await inspectIfExists(docker, id), undefined)
  })

  test('is not confused with a running container, or one that deploy did not create', async () => {
    await run('db_before', { Labels: DEPLOYED })
    await create('mq_before')
    for (const name of ['db', 'mq']) {
      assert.equal(await findDeployedNode(docker, `${prefix}-${name}`), undefined)
    }
  })
})
