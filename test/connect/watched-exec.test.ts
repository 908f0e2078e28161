import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { watchedExec } from '../../src/connect/engine/watched-exec.ts'
import type { Docker } from '../../src/drivers/docker/client.ts'
import { DockerError } from '../../src/drivers/docker/errors.ts'
import { deferred } from '../../src/lib/async.ts'
import { untilAborted } from '../../src/lib/time.ts'

/** An exec that is silent until the engine has been checked `answers.length` times. */
const readOutput = async (answers: boolean[]): Promise<string> => {
  const checked = deferred<void>()
  const docker: Pick<Docker, 'execStream' | 'version'> = {
    execStream: async (_, { signal }) => ({
      output: (async function* () {
        await Promise.race([checked.promise, untilAborted(signal!)])
        if (!signal?.aborted) yield { stream: 'stdout', data: Buffer.from('done') } as const
      })(),
      exitCode: async () => 0,
    }),
    version: async () => {
      const answer = answers.shift()
      if (answer === undefined) checked.resolve()
      if (answer === false) throw new DockerError('timeout', 'no answer')
      return { Version: '', ApiVersion: '', Os: '', Arch: '' }
    },
  }
  const { signal } = new AbortController()
  let text = ''
  for await (const { data } of (await watchedExec(docker, 'node', { cmd: [], signal }, 1)).output) {
    text += data
  }
  return text
}

describe('a command that waits for its node', () => {
  // The socket of a real exec keeps the process alive.
  const socket = setInterval(() => {}, 60_000).unref()
  before(() => socket.ref())
  after(() => clearInterval(socket))

  test('fails when the engine keeps timing out', async () => {
    await assert.rejects(readOutput(Array(9).fill(false)), /its Docker engine does not answer/)
  })

  test('keeps waiting while the engine answers now and then', async () => {
    assert.equal(await readOutput([false, false, false, true, false, false, false]), 'done')
  })
})
