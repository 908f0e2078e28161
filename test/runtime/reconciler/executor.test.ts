import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { createExecutor } from '../../../src/runtime/reconciler/executor.ts'
import { newMemory } from '../../../src/runtime/reconciler/memory.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { childSettings } from '../child-settings.ts'
import { inspected } from '../fixtures.ts'

const refusal = (code: 'server' | 'not-found') => new DockerError(code, `create app: ${code}`)

describe('the image of a child whose create fails', () => {
  /** Creates again and again; the answers of the engine in order, true for done. */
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
    const tasks = createExecutor({
      memberId: 'web.abc',
      docker: docker as never,
      memory,
      filesOf: async () => [],
      log: recordingLogger(),
      now: () => 0,
      signal: new AbortController().signal,
      onDone: () => {},
    })
    const settings = childSettings('app')
    const wanted = { name: 'app_app_web', body: { Image: 'x' }, spec: 'right', warnings: [] }
    for (const _ of answers) {
      tasks.begin({ type: 'create', child: 'app', settings, wanted, replaces: [] }, inspected())
      await tasks.settled()
    }
    return calls
  }

  test('is not asked for again while it is still there', async () => {
    assert.deepEqual(await create([refusal('server'), true]), ['pull', 'create', 'create'])
  })

  test('is asked for again once the engine says that it is gone', async () => {
    const answers = [refusal('server'), refusal('not-found'), true as const]
    assert.deepEqual(await create(answers), ['pull', 'create', 'create', 'pull', 'create'])
  })
})
