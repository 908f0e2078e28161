import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { waitUntilUp } from '../../../src/operations/run-node/wait-until-up.ts'

const quiet = { update: () => {}, rewrites: false, done: () => {} }

/** An engine that reports the container in these states, one after the other. */
const fakeEngine = (states: { Running: boolean; Restarting: boolean; ExitCode: number }[]) =>
  ({
    inspectContainer: async () => ({
      State: states.length > 1 ? states.shift() : states[0],
      RestartCount: 1,
    }),
    readText: async () => undefined,
  }) as unknown as Pick<Docker, 'inspectContainer' | 'readText'>

describe('a node that exits at startup', () => {
  test('is reported with its exit code, even if the engine has already restarted it', async () => {
    const restarted = { Running: true, Restarting: false, ExitCode: 0 }
    const docker = fakeEngine([
      restarted,
      restarted,
      { Running: true, Restarting: true, ExitCode: 2 },
    ])
    const { signal } = new AbortController()
    const result = await waitUntilUp(docker, 'node', {
      timeoutMs: 600_000,
      progress: quiet,
      signal,
    })
    assert.deepEqual(result, { type: 'exited', exitCode: 2 })
  })

  test('is reported with its exit code if it exits while one of its files is read', async () => {
    for (const code of ['not-found', 'bad-request', 'server'] as const) {
      const docker = fakeEngine([
        { Running: true, Restarting: false, ExitCode: 0 },
        { Running: false, Restarting: false, ExitCode: 2 },
      ])
      docker.readText = async () => {
        throw new DockerError(code, 'cannot exec in a stopped container')
      }
      const { signal } = new AbortController()
      const result = await waitUntilUp(docker, 'node', {
        timeoutMs: 600_000,
        progress: quiet,
        signal,
      })
      assert.deepEqual(result, { type: 'exited', exitCode: 2 }, code)
    }
  })
})

describe('a node on a slow machine', () => {
  test('is left alone after a slow check, and checked once more at the deadline', async (t) => {
    let now = 0
    t.mock.method(performance, 'now', () => now)
    const docker = fakeEngine([{ Running: true, Restarting: false, ExitCode: 0 }])
    const checkedAt: number[] = []
    docker.readText = async (_, path) => {
      if (path !== '/agent_up') return path.endsWith('/me') ? '10.0.0.5:7946' : undefined
      now += 5_000
      return checkedAt.push(Date.now()) > 1 ? 'serf up' : undefined
    }
    const { signal } = new AbortController()
    const result = await waitUntilUp(docker, 'node', { timeoutMs: 6_000, progress: quiet, signal })
    assert.deepEqual(result, { type: 'up', address: '10.0.0.5:7946' })
    assert.ok(checkedAt[1]! - checkedAt[0]! >= 1_000, `checked at ${checkedAt}`)
  })
})
