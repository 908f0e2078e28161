import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import type { ContainerInspect } from '../../../src/drivers/docker/container-types.ts'
import { DockerError, type DockerErrorCode } from '../../../src/drivers/docker/errors.ts'
import { assessHealth } from '../../../src/host/assess-health.ts'
import { parseReplicaId } from '../../../src/lib/replica-key.ts'
import { patientWhile } from '../../../src/runtime/health/patient-engine.ts'
import { probeBusyEngine } from '../../../src/runtime/health/probe-engine.ts'
import { tryProtection } from '../../../src/runtime/health/protect-container.ts'
import type { ObservedReplica } from '../../../src/runtime/replicas/observed-replicas.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { NOTHING_OBSERVED } from '../../host/idle-parts.ts'
import { spec } from '../replicas/fixtures.ts'

describe('an engine that misses the deadlines of a probe', () => {
  const engine = (error?: DockerErrorCode) => {
    const call = async (): Promise<never> => {
      if (error) throw new DockerError(error, error)
      return undefined as never
    }
    return { stats: call, version: call, inspectContainer: call }
  }
  type Scene = {
    isStrained?: boolean
    error?: DockerErrorCode
    isPrompt?: boolean
    hangs?: boolean
  }
  const probe = ({ isStrained = true, error = 'timeout', isPrompt, hangs }: Scene) =>
    probeBusyEngine(
      engine(error),
      { containerId: 'node', hasContainerd: true },
      {
        isStrained: async () => isStrained,
        pingBriefly: engine(isPrompt ? undefined : 'timeout').version,
        patient: engine(hangs ? 'timeout' : undefined),
      },
    )

  test('works if its host is strained and it answers late', () => probe({}))

  test('has failed if it never answers, is gone, or has no load to blame', async () => {
    await assert.rejects(probe({ hangs: true }), { code: 'timeout' })
    await assert.rejects(probe({ error: 'unreachable' }), { code: 'unreachable' })
    await assert.rejects(probe({ isStrained: false }), { code: 'timeout' })
  })

  test('has failed if it answers a ping at once, and so does not lack the CPU', async () => {
    await assert.rejects(probe({ isPrompt: true }), { code: 'timeout' })
  })
})

test('a call to the engine gets the long deadline only while the host is strained', async () => {
  const client = (name: string) => ({ ping: async () => name }) as Docker
  let isStrained = false
  const { ping } = patientWhile(() => isStrained, client('usual'), client('patient'))
  assert.equal(await ping(), 'usual')
  isStrained = true
  assert.equal(await ping(), 'patient')
})

test('the protection of a container is repeated after a conflict, and not after a refusal', async (t) => {
  const isApplied = (code: 'conflict' | 'server') => {
    const errors = [new DockerError(code, 'no')]
    const apply = async () => errors.length === 0 || Promise.reject(errors.pop())
    return tryProtection('it', apply as never, { log: { info() {} } as never, signal: t.signal })
  }
  assert.deepEqual([await isApplied('conflict'), await isApplied('server')], [true, false])
})

describe('an unhealthy replica fails its update', () => {
  const iso = (seconds: number): string => new Date(seconds * 1000).toISOString()
  /** How many seconds after it has become unhealthy. It has started at 0. */
  const failsAfter = (
    unhealthyAt: number,
    {
      output = 'refused',
      isStrained = true,
      failsHealthCheck = true,
      createdAt = unhealthyAt,
      clockStep = 0,
    } = {},
  ): number | undefined => {
    const id = 'shop/web/1'
    const health = { status: 'unhealthy', since: iso(unhealthyAt), output }
    const status = { state: 'running', since: iso(0), health } as TaskStatus
    const replica: ObservedReplica = {
      status,
      isReady: false,
      hasRun: true,
      failure: 'no',
      failsHealthCheck,
      container: {
        Created: iso(createdAt + clockStep),
        Config: { Labels: {} },
        State: {},
      } as ContainerInspect,
    }
    const planned = { ...parseReplicaId(id), id, spec: spec(), intent: 'run' as const }
    const observed = {
      ...NOTHING_OBSERVED,
      rollout: { ...NOTHING_OBSERVED.rollout, replicas: [planned] },
      replicas: new Map([[id, replica]]),
    }
    return [...Array(1_000).keys()].find((seconds) => {
      const now = (unhealthyAt + seconds) * 1000
      const load = { isStrained, overload: undefined, now, systemNow: now + clockStep * 1000 }
      return assessHealth(observed, undefined, [], load).reports?.get(id)?.trouble
    })
  }

  test('at once on an idle host, and also on a strained one if it crashes', () => {
    assert.equal(failsAfter(10, { isStrained: false }), 0)
    assert.equal(failsAfter(10, { failsHealthCheck: false }), 0)
  })

  test('later on a strained host, but within five minutes', () => {
    assert.deepEqual(
      [2, 30, 3_600].map((at) => failsAfter(at)),
      [20, 120, 300],
    )
    assert.equal(failsAfter(2, { output: 'Health check exceeded timeout (1s)' }), 120)
  })

  test('when its container is ten minutes old, however often it was restarted', () => {
    assert.equal(failsAfter(90, { createdAt: -450 }), 61)
  })

  test('no sooner after the system time was set back', () => {
    assert.equal(failsAfter(30, { clockStep: -3_600 }), 120)
  })
})
