import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createRouterProtection } from '../../../src/agent/host/protect-router.ts'
import type { ContainerCreate, Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError, type DockerErrorCode } from '../../../src/drivers/docker/errors.ts'
import type { Logger } from '../../../src/lib/log.ts'
import type { RouterConfig } from '../../../src/network/router/router-config.ts'
import { inspected } from '../fixtures.ts'

const PLAIN = { applied: {} as RouterConfig }
const TUNNEL = { applied: { tunnel: { peers: [] } } as unknown as RouterConfig }

/** `errors` are those of the next updates. */
const setUp = ({ CpuShares = 0, errors = [] as DockerErrorCode[], mayLowerScores = true } = {}) => {
  const calls: string[] = []
  const logged: string[] = []
  const docker = {
    inspectContainer: async () => ({
      Id: 'r',
      HostConfig: { CpuShares, RestartPolicy: { Name: 'always' } },
    }),
    updateContainer: async (_: string, changes: object) => {
      const error = errors.shift()
      if (error) throw new DockerError(error, error)
      calls.push(JSON.stringify(changes))
    },
    createContainer: async (_: string, { HostConfig }: ContainerCreate) => {
      calls.push(`helper in ${HostConfig?.PidMode}`)
      return { Id: 'helper' }
    },
    startContainer: async () => {},
    removeContainer: async () => {},
    logs: () => [{ data: Buffer.from('ready\n') }],
  } as unknown as Docker
  const protect = createRouterProtection({
    engine: { docker, inspect: inspected(), socketPath: '' },
    cluster: 'shop',
    hasLoweredOwnScore: async () => mayLowerScores,
    log: { info: (_: object, message: string) => void logged.push(message) } as Logger,
    signal: new AbortController().signal,
  })
  return { protect, calls, logged }
}

const UPDATE = '{"CpuShares":16384,"RestartPolicy":{"Name":"always"}}'
const HELPER = 'helper in container:serfnode-router'

describe('the protection of the router', () => {
  test('is applied when it starts and when its tunnel does, and keeps the shares that it has', async () => {
    const { protect, calls } = setUp({ CpuShares: 512 })
    for (const status of [{}, PLAIN, PLAIN, TUNNEL, TUNNEL, PLAIN]) await protect(status)
    assert.deepEqual(calls, [HELPER, HELPER])
    for (const status of [{}, TUNNEL]) await protect(status)
    assert.equal(calls.length, 3)
  })

  test('is tried again while the engine does not answer', async () => {
    const { protect, calls, logged } = setUp({ errors: ['timeout'] })
    await protect(PLAIN)
    assert.deepEqual([calls, logged], [[UPDATE, HELPER], []])
  })

  test('is only logged if the engine refuses it', async () => {
    const { protect, calls, logged } = setUp({ errors: ['server'], mayLowerScores: false })
    await protect(PLAIN)
    assert.deepEqual(
      [calls, logged],
      [[], ['the engine does not allow more CPU shares for the router']],
    )
  })
})
