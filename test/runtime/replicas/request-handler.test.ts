import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { deferred } from '../../../src/lib/async.ts'
import { toHookLabel } from '../../../src/runtime/hooks/hook-label.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createRequestHandler } from '../../../src/runtime/replicas/request-handler.ts'
import { createStockedEngine, printing } from '../stocked-engine.ts'

const key = 'shop/web/1'

/** The replica `key` has a `pre_stop` that runs until `endHook`. */
const openHost = async ({ isStopped = false } = {}) => {
  const engine = createStockedEngine()
  for (const other of ['shop/web/10', 'shop2/web/1']) await engine.replica(other)
  const hooks = toHookLabel({ pre_stop: [{ command: ['flush'] }] })
  await engine.run(
    'web',
    { [LABEL.replica]: `${key}/aaaa`, ...hooks },
    { isStopped, StopTimeout: 7 },
  )
  const steps: string[] = []
  const exit = deferred<number>()
  const record =
    (verb: string) =>
    async (id: string, { timeoutS }: { timeoutS: number }) =>
      void steps.push(`${verb} ${(await engine.observe(id)).name} ${timeoutS}`)
  const execStream = async () => {
    steps.push('pre_stop')
    return { ...printing('still busy'), exitCode: () => exit.promise }
  }
  const web = await engine.observe('web')
  const reports: boolean[] = []
  const { request, isRestarting } = createRequestHandler({
    docker: {
      ...engine.docker,
      execStream,
      stopContainer: record('stop'),
      restartContainer: record('restart'),
    } as never,
    submit: async ({ action }) => void steps.push(`save ${action}`),
    onChange: (): void => void reports.push(isRestarting(web)),
    signal: new AbortController().signal,
  })
  const exitWeb = () => engine.docker.stopContainer(web.id, { timeoutS: 0 })
  return { request, steps, reports, exitWeb, endHook: exit.resolve }
}

describe('the host of a replica', () => {
  const expected = {
    restart: ['save start', 'pre_stop', 'restart web 7'],
    shutdown: ['save stop', 'pre_stop', 'stop web 7'],
  }
  for (const action of ['restart', 'shutdown'] as const) {
    test(`runs pre_stop before a ${action}, and touches no other replica`, async () => {
      const { request, steps, endHook } = await openHost()
      endHook(0)
      await request({ action, key })
      assert.deepEqual(steps, expected[action])
    })

    test(`refuses a ${action} if pre_stop fails, and tries the hook again the next time`, async () => {
      const { request, steps, endHook } = await openHost()
      endHook(4)
      for (const _ of [1, 2]) {
        await assert.rejects(request({ action, key }), /code 4, so it keeps running.*\s+still busy/)
        assert.deepEqual(steps.splice(0), expected[action].slice(0, 2))
      }
    })
  }

  test('restarts a container that its pre_stop has ended, which kills the hook', async () => {
    const { request, steps, exitWeb, endHook } = await openHost()
    const restart = request({ action: 'restart', key })
    await setImmediate()
    await exitWeb()
    endHook(137)
    await restart
    assert.deepEqual(steps, expected.restart)
  })

  test('reports the end of a failed restart, of which the engine sends no event', async () => {
    const { request, reports, endHook } = await openHost()
    endHook(4)
    await assert.rejects(request({ action: 'restart', key }))
    assert.deepEqual(reports, [true, false])
  })

  test('leaves the restart of a stopped replica to the reconciler', async () => {
    const { request, steps } = await openHost({ isStopped: true })
    await request({ action: 'restart', key })
    assert.deepEqual(steps, ['save start'])
  })

  test('restarts once if the request is repeated meanwhile', async () => {
    const { request, steps, endHook } = await openHost()
    const both = [1, 2].map(() => request({ action: 'restart', key, timeoutS: 0 }))
    await setImmediate()
    endHook(0)
    await Promise.all(both)
    assert.deepEqual(steps.slice(2), ['pre_stop', 'restart web 0'])
  })

  test('does not restart a replica that is killed during its pre_stop', async () => {
    const { request, steps, endHook } = await openHost()
    const restart = request({ action: 'restart', key })
    await setImmediate()
    await request({ action: 'stop', key })
    endHook(0)
    await assert.rejects(restart, /stopped meanwhile/)
    assert.deepEqual(steps, ['save start', 'pre_stop', 'save stop'])
  })
})
