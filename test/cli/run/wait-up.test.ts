import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { waitUntilUp } from '../../../src/cli/run/wait-until-up.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'

const quiet = { update: () => {}, rewrites: false, done: () => {} }

/** An engine that sees the container in these states, one after the other. */
const engineOf = (states: { Running: boolean; Restarting: boolean; ExitCode: number }[]) =>
  ({
    inspectContainer: async () => ({
      State: states.length > 1 ? states.shift() : states[0],
      RestartCount: 1,
    }),
    readText: async () => undefined,
  }) as unknown as Pick<Docker, 'inspectContainer' | 'readText'>

describe('a node that ends at its start', () => {
  test('has the exit code of its end, also when the engine has it running again', async () => {
    const again = { Running: true, Restarting: false, ExitCode: 0 }
    const docker = engineOf([again, again, { Running: true, Restarting: true, ExitCode: 2 }])
    const { signal } = new AbortController()
    const found = await waitUntilUp(docker, 'node', { timeoutMs: 600_000, progress: quiet, signal })
    assert.deepEqual(found, { type: 'ended', exitCode: 2 })
  })

  test('has its own exit code also when it ends while a file of it is read', async () => {
    for (const code of ['not-found', 'bad-request', 'server'] as const) {
      const docker = engineOf([
        { Running: true, Restarting: false, ExitCode: 0 },
        { Running: false, Restarting: false, ExitCode: 2 },
      ])
      docker.readText = async () => {
        throw new DockerError(code, 'cannot exec in a stopped container')
      }
      const { signal } = new AbortController()
      const found = await waitUntilUp(docker, 'node', {
        timeoutMs: 600_000,
        progress: quiet,
        signal,
      })
      assert.deepEqual(found, { type: 'ended', exitCode: 2 }, code)
    }
  })
})
