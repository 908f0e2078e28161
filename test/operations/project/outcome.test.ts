import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Screen } from '../../../src/lib/terminal/screen.ts'
import { couldNotStart } from '../../../src/operations/attach/exit-policy.ts'
import { describeServiceState } from '../../../src/operations/progress/service-state.ts'
import { guardReleases } from '../../../src/operations/project/guard-releases.ts'
import { findServiceFailure, warnOfCrashLoops } from '../../../src/operations/project/outcome.ts'
import { findStaleDependents } from '../../../src/operations/up/apply-specs.ts'
import { judgeStart } from '../../../src/runtime/replicas/start-verdict.ts'
import type { ServiceView } from '../../../src/views/service-view.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'

const view = (name: string, changes: Partial<ServiceView> = {}): ServiceView => ({
  project: 'shop',
  name,
  image: 'app',
  version: 'a',
  state: 'ready',
  wanted: 1,
  ready: 1,
  open_at: [],
  needs: [],
  replicas: [
    { name, container: name, image: 'app', state: 'running', since: '', restarts: 0, warnings: [] },
  ],
  ...changes,
})

describe('a service that has failed', () => {
  const cache = view('cache', {
    state: 'failed',
    trouble: { version: 'a', reason: 'oops', lines: [] },
  })
  const tolerant = view('web', { needs: ['cache'], skips: [{ service: 'cache', reason: '' }] })
  const failure = (services: ServiceView[], ...requested: string[]) =>
    findServiceFailure(services, new Map(requested.map((name) => [name, 'a'])))?.message

  test('does not fail up if all its dependents start without it', () => {
    assert.equal(failure([cache, tolerant], 'cache', 'web'), undefined)
  })

  test('fails up if it is requested alone, or another service requires it', () => {
    assert.equal(failure([cache, tolerant], 'cache'), 'cache does not run: oops')
    const services = [cache, tolerant, view('api', { needs: ['cache'] })]
    assert.equal(failure(services, 'cache', 'web', 'api'), 'cache does not run: oops')
  })

  test('only because of a dependency is known by its code, whatever its reason says', () => {
    const web = view('web', {
      state: 'failed',
      trouble: { version: 'a', reason: 'oops', code: 'dependency', lines: [] },
      replicas: cache.replicas.map((replica) => ({ ...replica, exit_code: 1 })),
    })
    const error = findServiceFailure(
      [web, cache],
      new Map(Object.entries({ web: 'a', cache: 'a' })),
    )
    assert.equal(error?.facts['hint'], 'to see more: serfnode logs cache')
    assert.deepEqual([web, { ...cache, replicas: web.replicas }].map(couldNotStart), [true, false])
  })

  test('is looked up in its log only if a container of the failed version has run', () => {
    const hint = (changes: object) => {
      const replicas = cache.replicas.map((replica) => ({
        ...replica,
        last_reason: 'oops',
        ...changes,
      }))
      return findServiceFailure([{ ...cache, replicas }], new Map([['cache', 'a']]))?.facts['hint']
    }
    const [logs, explain] = ['logs', 'explain'].map((verb) => `to see more: serfnode ${verb} cache`)
    assert.equal(hint({ state: 'backoff', reason_code: 'exit' }), logs)
    assert.equal(hint({ state: 'failed', reason_code: 'hook' }), logs)
    assert.equal(hint({ state: 'backoff', reason_code: 'other' }), explain)
    assert.equal(hint({ state: 'backoff', reason_code: 'port-in-use' }), explain)
    assert.equal(hint({ state: 'starting', reason_code: 'other' }), explain)
    const rolledBack = findServiceFailure([{ ...cache, state: 'ready' }], new Map([['cache', 'a']]))
    assert.equal(rolledBack?.facts['hint'], 'to see more: serfnode history cache')
  })

  test('is not said to be down if it is only blocked, and its log is no help then', () => {
    const blocked = { ...cache, is_blocked: true, wanted: 3 }
    const replicas = cache.replicas.map((replica) => ({ ...replica, version: 'a' }))
    assert.equal(failure([{ ...blocked, replicas: [] }], 'cache'), 'cache is not ready: oops')
    const error = findServiceFailure([{ ...blocked, replicas }], new Map([['cache', 'a']]))
    assert.deepEqual(
      [error?.message, error?.facts['hint']],
      ['cache has 1 of 3 replicas ready: oops', 'to see more: serfnode explain cache'],
    )
  })
})

test('a service that is ready between its crashes is reported as in a crash loop', () => {
  const crash_loop = { crashes: 3, last_exit_at: new Date().toISOString() }
  const web = view('web')
  const worker = view('worker', { replicas: web.replicas.map((each) => ({ ...each, crash_loop })) })
  const lines: string[] = []
  const err = {
    print: (text: string) => lines.push(text),
    paint: (_: unknown, text: string) => text,
  }
  warnOfCrashLoops([web, worker], err as unknown as Screen, 'serfnode')
  assert.match(`${lines}`, /^warning: worker is in a crash loop: crashed 3 times.* logs worker$/)
  assert.deepEqual([web, worker].map(describeServiceState), ['ready', 'crash-loop'])
})

describe('a command that waits for a service', () => {
  const follow = async (...later: ServiceView[]): Promise<void> => {
    async function* states() {
      yield { services: [view('migrate', { run: '1' })], over: false }
      yield { services: later, over: true }
    }
    for await (const _ of guardReleases(states(), ['migrate'], new Map(), 'serfnode'));
  }

  test('accepts a later run of the same job', () => follow(view('migrate', { run: '2' })))

  test('fails if it is replaced by another version, or removed', async () => {
    await assert.rejects(follow(view('migrate', { version: 'b' })), /migrate was replaced/)
    await assert.rejects(follow(), /migrate was removed/)
    await assert.rejects(follow(view('migrate', { state: 'stopping' })), /migrate was removed/)
  })

  test('blames no command for a rollback by the hosts, or for the loss of all hosts', async () => {
    const trouble = { version: 'a', reason: 'oops', lines: [] }
    await follow(view('migrate', { version: 'b', trouble }))
    await follow(view('migrate', { version: 'b', rolled_back_from: 'a' }))
    await follow(view('migrate', { state: 'failed', wanted: 0 }))
  })
})

test('a start that waits has failed if the replica is stopped instead', () => {
  const [running] = view('web').replicas
  const stopped = { ...running!, state: 'stopped', since: 'later' } as const
  assert.equal(judgeStart(stopped, { ...running!, state: 'waiting' }), 'was stopped meanwhile')
  assert.equal(judgeStart(stopped, { ...running!, state: 'stopped' }), true)
})

test('only a running, unchanged dependent with restart: true is restarted for a new dependency', () => {
  const need = { service: 'db', condition: 'service_started' } as const
  const linked = spec({ needs: [{ ...need, restart: true }] })
  const specs = {
    linked,
    changed: linked,
    stopped: linked,
    job: { ...linked, is_job: true },
    plain: spec({ needs: [need] }),
  }
  const before = ['db', ...Object.keys(specs)].map((name) =>
    view(name, name === 'stopped' ? { replicas: [] } : {}),
  )
  const after = before.map(({ name }) =>
    view(name, { version: /db|changed/.test(name) ? 'b' : 'a' }),
  )
  assert.deepEqual(findStaleDependents(specs, { before, after }), ['linked'])
  assert.deepEqual(findStaleDependents(specs, { before, after: before }), [])
})
