import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { HostClient } from '../../../src/connect/api/host-client.ts'
import type { HostEngine } from '../../../src/connect/engine/cluster-engines.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import type { OperationContext } from '../../../src/operations/context.ts'
import { awaitCopies } from '../../../src/operations/mounts/await-copies.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import type { ServiceView } from '../../../src/views/service-view.ts'
import { placed } from '../../runtime/replicas/fixtures.ts'

const HOSTS = ['h1', 'h2', 'h3']
const WAITING = 'waiting until a second host has ./x'
const replica = (unfit: string[], project = 'shop', service = 'web') => ({
  project,
  service,
  unfit: Object.fromEntries(unfit.map((id) => [id, 'is drained'])),
})

type Situation = {
  /** Those that have the copy. */
  holders?: string[]
  silent?: string[]
  down?: string[]
  specs?: Record<string, ServiceSpec>
  mount?: object
  replicas?: object[]
  standbys?: { to: string; volumes: string[] }[]
  onLine?(): void
  signal?: AbortSignal
}

/** The lines that are printed for `web`, which mounts `./x` of h1. */
const run = async (situation: Situation): Promise<string[]> => {
  const { holders = ['h1'], silent = [], down = [], replicas = [replica([])], standbys } = situation
  const { specs = { web: placed({}) }, signal = new AbortController().signal } = situation
  const hosts = HOSTS.map((id) => ({ id, state: down.includes(id) ? 'gone' : 'up' }))
  const cluster = { self: 'h1', hosts, replicas, custody: standbys && { standbys } }
  const engines = HOSTS.map((hostId) => {
    const inspectVolume = async () => {
      if (silent.includes(hostId)) throw new Error('does not answer')
      if (!holders.includes(hostId)) throw new DockerError('not-found', 'no such volume')
      return { Mountpoint: '/v' }
    }
    return { hostId, docker: { inspectVolume } } as unknown as HostEngine
  })
  const lines: string[] = []
  const line = (text: string) => {
    lines.push(text)
    situation.onLine?.()
  }
  const mounts = [{ path: './x', copy: 'a', hosts: ['h1'], ...situation.mount }]
  await awaitCopies(
    [{ project: 'shop', name: 'web', mounts } as unknown as ServiceView],
    { specs, host: { hosts: async () => cluster } as unknown as HostClient },
    {
      err: { line, print: line, paint: (_: string, text: string) => text },
      signal,
      engine: {},
    } as OperationContext,
    () => engines,
  )
  return lines
}

/** Time runs out after the first look at the hosts. */
const warns = async (t: TestContext, situation: Situation): Promise<boolean> => {
  let now = performance.now()
  const clock = t.mock.method(performance, 'now', () => (now += 600_000))
  const lines = await run(situation).finally(() => clock.mock.restore())
  return lines.some((line) => line.includes('no second host has ./x yet'))
}

describe('up with a new copy', () => {
  test('warns unless a second host that answers has it', async (t) => {
    assert.equal(await warns(t, {}), true)
    assert.equal(await warns(t, { holders: ['h1', 'h2'] }), false)
    assert.equal(await warns(t, { holders: ['h1', 'h2'], silent: ['h2'] }), true)
  })

  test('waits until a second host has it', async () => {
    const holders = ['h1']
    assert.deepEqual(await run({ holders, onLine: () => holders.push('h3') }), [WAITING])
  })

  test('does not return as if it had finished when it is interrupted', async () => {
    const stop = new AbortController()
    const onLine = () => stop.abort(new Error('interrupted'))
    await assert.rejects(run({ signal: stop.signal, onLine }), /interrupted/)
  })

  test('is content with one holder only if no other host could take over', async (t) => {
    assert.equal(await warns(t, { holders: ['h2'] }), true)
    assert.equal(await warns(t, { holders: ['h2'], down: ['h3'] }), false)
    assert.equal(await warns(t, { down: ['h2'], replicas: [replica(['h3'])] }), false)
  })

  test('waits for no job, no service that it has not deployed, and no path without a copy', async (t) => {
    assert.equal(await warns(t, { specs: { web: placed({}, { is_job: true }) } }), false)
    assert.equal(await warns(t, { specs: {} }), false)
    assert.equal(await warns(t, { replicas: [] }), false)
    assert.equal(await warns(t, { mount: { copy: undefined } }), false)
  })

  test('goes by the hosts that fit this service of this project', async (t) => {
    const replicas = [replica(HOSTS, 'shop2'), replica(HOSTS, 'shop', 'web2'), replica([])]
    assert.equal(await warns(t, { replicas }), true)
  })

  test('waits with a service that has data only for a standby of its volumes', async (t) => {
    const specs = { web: placed({ has_data: true, volumes: ['db'] }) }
    const withStandby = (to: string, volume: string) =>
      warns(t, { specs, standbys: [{ to, volumes: [volume] }] })
    assert.equal(await withStandby('h2', 'db'), true)
    assert.equal(await withStandby('h2', 'other'), false)
    assert.equal(await withStandby('h1', 'db'), false)
    assert.equal(await warns(t, { specs }), false)
  })
})
