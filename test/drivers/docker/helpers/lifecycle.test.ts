import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DockerError } from '../../../../src/drivers/docker/errors.ts'
import {
  createHelper,
  removeHelper,
  startHelper,
  withHelper,
} from '../../../../src/drivers/docker/helpers/lifecycle.ts'
import { createStockedEngine } from '../../../runtime/stocked-engine.ts'

const helper = { name: 'helper', config: { Image: 'serfnode' } }

test("a container with a helper's name is replaced only on request, and only after a conflict", async () => {
  const { docker, run, removedBy, failNext } = createStockedEngine()
  const replace = () => createHelper(docker, { ...helper, onConflict: 'replace' })
  await run('helper')
  const { Id } = await docker.inspectContainer('helper')
  const refused = () => assert.rejects(createHelper(docker, helper), { code: 'conflict' })
  assert.deepEqual(await removedBy(refused), [])
  failNext(new Error('disk failure'))
  assert.deepEqual(await removedBy(() => assert.rejects(replace(), /disk failure/)), [])
  assert.notEqual(await replace(), Id)
})

const refusing = (code: DockerError['code']) => ({
  createContainer: async () => ({ Id: 'id', Warnings: [] }),
  startContainer: () => Promise.reject(new Error('start')),
  removeContainer: () => Promise.reject(new DockerError(code, 'remove')),
})

test('a helper that is gone, or is being removed, counts as removed', async () => {
  await removeHelper(refusing('not-found'), 'id')
  await removeHelper(refusing('conflict'), 'id')
  await assert.rejects(removeHelper(refusing('timeout'), 'id'), /remove/)
})

test('a failed removal is reported, but does not hide why a helper did not start', async () => {
  await assert.rejects(
    withHelper(refusing('timeout'), helper, async () => {}),
    /remove/,
  )
  await assert.rejects(startHelper(refusing('timeout'), helper), /start/)
})
