import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError, type DockerErrorCode } from '../../../src/drivers/docker/errors.ts'
import {
  type EngineHealth,
  isOutageLasting,
  recordFailedPass,
  recordObservation,
  recordProbe,
} from '../../../src/runtime/health/engine-health.ts'
import { type ProbeDocker, probeEngine } from '../../../src/runtime/health/probe-engine.ts'

const fail = (health: EngineHealth, startedAt: number, now = startedAt): EngineHealth =>
  recordProbe(health, { startedAt, now, error: `failed at ${startedAt}` })
const answer = (health: EngineHealth, now: number): EngineHealth =>
  recordProbe(health, { startedAt: now, now })

describe('an outage of the engine', () => {
  test('begins when both calls of a probe time out, or quick failures last as long', () => {
    assert.equal(fail({}, 0, 10_000).outage?.error, 'failed at 0')
    const refused = [0, 4_000, 8_000].reduce<EngineHealth>((health, at) => fail(health, at), {})
    assert.equal(refused.outage, undefined)
    assert.equal(fail(refused, 9_000).outage?.error, 'failed at 0')
  })

  test('does not begin while the engine answers now and then', () => {
    let health: EngineHealth = {}
    for (let now = 0; now < 600_000; now += 10_000) {
      health = answer(fail(health, now, now + 8_000), now + 9_000)
      assert.equal(health.outage, undefined)
    }
  })

  test('begins when only the passes fail, but much later', () => {
    const failing = answer(recordFailedPass({}, 'inspect', 0), 1_000)
    assert.equal(recordFailedPass(failing, 'inspect', 29_000).outage, undefined)
    assert.equal(recordFailedPass(failing, 'inspect', 30_000).outage?.error, 'inspect')
    assert.equal(recordFailedPass(recordObservation(failing), 'list', 30_000).outage, undefined)
  })

  test('ends only with an observation after a successful probe', () => {
    const hung = recordObservation(fail({}, 0, 10_000))
    const answering = answer(hung, 40_000)
    assert.deepEqual(
      [29_000, 30_000].map((now) => isOutageLasting(answering, now)),
      [false, true],
    )
    assert.equal(recordObservation(answering).outage, undefined)
  })
})

describe('a probe of the engine', () => {
  const probe = async (
    errors: Partial<Record<keyof ProbeDocker, DockerErrorCode>>,
    hasContainerd = true,
  ): Promise<string> => {
    const calls: string[] = []
    const call = (name: keyof ProbeDocker) => async (): Promise<never> => {
      calls.push(name)
      if (errors[name]) throw new DockerError(errors[name], name)
      return undefined as never
    }
    const docker = {
      stats: call('stats'),
      version: call('version'),
      inspectContainer: call('inspectContainer'),
    }
    await probeEngine(docker, { containerId: 'node', hasContainerd }).catch(() =>
      calls.push('FAILED'),
    )
    return calls.join(' ')
  }

  test('is one call while the engine works', async () => {
    assert.equal(await probe({}), 'stats')
    assert.equal(await probe({}, false), 'inspectContainer')
  })

  test('fails if containerd hangs, or if every call is an error', async () => {
    assert.equal(await probe({ stats: 'timeout', version: 'timeout' }), 'stats version FAILED')
    for (const code of ['server', 'unreachable'] as const) {
      assert.match(await probe({ stats: code, version: code, inspectContainer: code }), /FAILED/)
    }
  })

  test('succeeds if only the samples are slow or not supported', async () => {
    assert.equal(await probe({ stats: 'timeout' }), 'stats version')
    assert.equal(await probe({ stats: 'server' }), 'stats inspectContainer')
  })
})
