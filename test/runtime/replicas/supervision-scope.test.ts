import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { deferred } from '../../../src/lib/async.ts'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { untilAborted } from '../../../src/lib/time.ts'
import { toHookLabel } from '../../../src/runtime/hooks/hook-label.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { ObservedReplicas } from '../../../src/runtime/replicas/observed-replicas.ts'
import { superviseReplicas } from '../../../src/runtime/replicas/supervise-replicas.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { untilEqual } from '../../support/eventually.ts'
import { inspected } from '../fixtures.ts'
import { createStockedEngine, printing } from '../stocked-engine.ts'
import { spec } from './fixtures.ts'

/** `seen` has the last status of the first replica of `services`. */
const supervise = (t: TestContext, docker: object, services: object) => {
  const seen: { status?: TaskStatus | undefined } = {}
  const folder = mkdtempSync(join(tmpdir(), 'supervision-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const files = ['finalStatesFile', 'outcomesFile', 'restartsFile', 'hookJournalFile']
  const stop = new AbortController()
  async function* events() {
    yield* await untilAborted(stop.signal).then(() => [])
  }
  const supervisor = superviseReplicas({
    ...Object.fromEntries(files.map((file) => [file, join(folder, file)])),
    docker: {
      ...docker,
      events: () => Object.assign(events(), { opened: Promise.resolve() }),
    },
    node: inspected(),
    assignments: () => ({ shop: { services } }),
    routing: { hostDnsOptions: () => [], problem: () => undefined },
    logConfig: () => undefined,
    onObserved: ({ replicas }: ObservedReplicas) => {
      seen.status = [...replicas.values()][0]?.status
    },
    onPassFailed: assert.fail,
    log: SILENT_LOG,
    signal: stop.signal,
  } as never)
  return { supervisor, stop, seen }
}

describe('the supervisor of replicas', () => {
  test('leaves the containers of a project whose records the host lacks', async (t) => {
    const engine = createStockedEngine()
    for (const id of ['shop2/db/1', 'shop/db/1'])
      await engine.replica(id, { Volumes: { '/data': {} } })
    const { supervisor, stop } = supervise(t, engine.docker, {})
    const removed = await engine.removedBy(() =>
      Promise.all([
        supervisor.run(),
        untilEqual(() => engine.containers().includes('shop-db-1'), false).finally(() =>
          stop.abort(),
        ),
      ]),
    )
    assert.deepEqual([removed, engine.killed], [['shop-db-1'], []])
  })

  test('reports a restart while its pre_stop runs, and no longer once that has failed', async (t) => {
    const engine = createStockedEngine()
    const web = spec({ listens: [] })
    await engine.run('shop-web-1', {
      [LABEL.replica]: `shop/web/1/${web.version}`,
      [LABEL.spec]: web.version,
      ...toHookLabel({ pre_stop: [{ command: ['flush'] }] }),
    })
    const exit = deferred<number>()
    const execStream = async () => ({ ...printing(), exitCode: () => exit.promise })
    const services = { web: { spec: web, numbers: [1] } }
    const { supervisor, stop, seen } = supervise(t, { ...engine.docker, execStream }, services)
    const status = () => [seen.status?.state, seen.status?.restarting]
    const running = supervisor.run()
    try {
      await untilEqual(status, ['running', undefined])
      const restart = supervisor.request({ action: 'restart', key: 'shop/web/1' })
      await untilEqual(status, ['running', true])
      exit.resolve(4)
      await assert.rejects(restart, /keeps running/)
      await untilEqual(status, ['running', undefined])
    } finally {
      exit.resolve(4)
      stop.abort()
      await running
    }
  })
})
