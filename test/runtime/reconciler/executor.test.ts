import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { createExecutor } from '../../../src/runtime/reconciler/executor.ts'
import { newMemory } from '../../../src/runtime/reconciler/memory.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { NODE_ID } from '../fixtures.ts'
import { child, desiredContainer } from '../reconcile-input.ts'

const refusal = (code: 'server' | 'not-found') => new DockerError(code, `create app: ${code}`)

describe('the image of a child whose create fails', () => {
  /** Runs one create step for each of the engine's `answers`, where true means success. */
  const create = async (answers: (DockerError | true)[]): Promise<string[]> => {
    const calls: string[] = []
    const memory = newMemory()
    const docker = {
      inspectImage: async () => undefined,
      pullImage: async () => void calls.push('pull'),
      listVolumes: async () => [],
      createContainer: async () => {
        const answer = answers[calls.filter((call) => call === 'create').length]
        calls.push('create')
        if (answer !== true) throw answer
        return { Id: 'x', Warnings: [] }
      },
    }
    const executor = createExecutor({
      docker: docker as never,
      memory,
      log: recordingLogger(),
      now: () => 0,
      signal: new AbortController().signal,
      preStop: async () => {},
      onProgress: () => {},
    })
    const { task } = child('app')
    const owner = { containerId: NODE_ID, volumeScope: 'web' }
    for (const _ of answers) {
      executor.start(
        { type: 'create', task, desired: desiredContainer('app'), replaces: [] },
        owner,
      )
      await executor.settled()
    }
    return calls
  }

  test('is not pulled again while it is still present', async () => {
    assert.deepEqual(await create([refusal('server'), true]), ['pull', 'create', 'create'])
  })

  test('is pulled again once the engine reports it missing', async () => {
    const answers = [refusal('server'), refusal('not-found'), true as const]
    assert.deepEqual(await create(answers), ['pull', 'create', 'create', 'pull', 'create'])
  })
})

test("a container that was removed is forgotten at once, and its task's other one is not", async (t) => {
  const container = (id: string, taskId: string) =>
    ({ id, taskId, labels: {}, mounts: [], ownedVolumes: [], borrowedVolumes: [] }) as never
  const memory = newMemory()
  memory.lastContainers.set('db', container('1', 'db')).set('web', container('3', 'web'))
  const succeed = async () => {}
  const executor = createExecutor({
    docker: { stopContainer: succeed, removeContainer: succeed } as never,
    memory,
    log: SILENT_LOG,
    now: Date.now,
    signal: t.signal,
    preStop: succeed,
    onProgress: () => {},
  })
  for (const removed of [container('1', 'db'), container('2', 'web')])
    executor.start({ type: 'remove', container: removed }, {} as never)
  await executor.settled()
  assert.deepEqual([...memory.lastContainers.keys()], ['web'])
})
