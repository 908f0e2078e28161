import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import type { ContainerInspect } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  describeContainerEnding,
  isLeavingOrFailing,
} from '../../../src/runtime/logs/container-ending.ts'
import { createLogKeeper } from '../../../src/runtime/logs/log-keeper.ts'
import { createLogStore } from '../../../src/runtime/logs/log-store.ts'
import { selectLines } from '../../../src/runtime/logs/log-tail.ts'
import { PORT_PUBLISHER } from '../../../src/runtime/replicas/rollout.ts'
import type { PreviousLog, PreviousLogQuery } from '../../../src/spec/task/previous-log.ts'
import { summary } from '../fake-engine.ts'
import { inspected } from '../fixtures.ts'
import { previousLog } from './previous-log.ts'

const START = '2027-01-15T08:00:00Z'
const START_S = Date.parse(START) / 1000

const container = (
  Id: string,
  state: object = {},
  Labels: object = { [LABEL.replica]: 'shop/web/1' },
) => {
  const base = inspected({ Id, Name: `/${Id}`, Created: START })
  const State = {
    Status: 'exited',
    Running: false,
    ExitCode: 1,
    StartedAt: START,
    FinishedAt: START,
  }
  return {
    ...base,
    Config: { ...base.Config, Labels },
    State: { ...State, OOMKilled: false, ...state },
  } as ContainerInspect
}

const makeFolder = async (t: TestContext): Promise<string> => {
  const folder = await mkdtemp(join(tmpdir(), 'saved-logs-'))
  t.after(() => rm(folder, { recursive: true }))
  return folder
}

const openKeeper = async (t: TestContext, ...containers: ContainerInspect[]) => {
  const engine = { containers, onLogs: (): void => {}, observed: undefined as unknown }
  const docker = {
    listContainers: async ({ all = false }) =>
      engine.containers.filter(({ State }) => all || State.Running).map(summary),
    inspectContainer: async (id: string) =>
      engine.containers.find(({ Id }) => Id === id) ??
      Promise.reject(new DockerError('not-found', 'no such container')),
    async *logs(_: string, { timestamps = false }) {
      engine.onLogs()
      yield { stream: 'stdout', data: Buffer.from(`${timestamps ? `${START} ` : ''}hello\n`) }
    },
  }
  const keeper = createLogKeeper({
    docker: docker as never,
    folder: await makeFolder(t),
    releaseOf: () => ({ version: 'v1' }),
    observed: () => engine.observed as never,
  })
  const read = async (query: PreviousLogQuery = {}): Promise<PreviousLog[]> => {
    const found: PreviousLog[] = []
    for await (const log of keeper.read(query)) found.push(log)
    return found
  }
  const list = async (query?: PreviousLogQuery) =>
    (await read(query)).map(
      ({ id, removed, lines }) => `${id} ${removed ? 'saved' : 'exists'} ${lines.length}`,
    )
  return {
    engine,
    keeper,
    read,
    list,
    save: (each: ContainerInspect) => keeper.save(each, () => {}),
  }
}

describe('the ending of a container', () => {
  const end = (state: object, Healthcheck?: object) => {
    const each = container('a', state)
    const Config = { ...each.Config, Healthcheck } as never
    const { failed, ending, exit_code } = describeContainerEnding({ ...each, Config })
    return [failed, ending, exit_code]
  }

  test('is a failure unless it was asked to stop', () => {
    assert.deepEqual(end({}), [true, 'exited with code 1', 1])
    assert.equal(end({ ExitCode: 143 })[0], false)
    assert.equal(end({ ExitCode: 137, OOMKilled: true })[0], true)
    assert.deepEqual(end({ Running: true }), [false, 'still running', undefined])
  })

  test('is a failure once its health check has used up its retries', () => {
    const state = { ExitCode: 0, Health: { FailingStreak: 3 } }
    assert.deepEqual(end(state), [true, 'unhealthy, exited with code 0', 0])
    assert.equal(end(state, { Retries: 4 })[0], false)
  })

  test('is near if its replica drains, fails or keeps crashing', () => {
    const judge = (own: object | undefined, replica: object = {}) =>
      isLeavingOrFailing('own', {
        rollout: {
          replicas: [{ id: 'other', intent: 'run' }, ...(own ? [{ id: 'own', ...own }] : [])],
        },
        replicas: new Map([['own', replica]]),
      } as never)
    const runs = { intent: 'run' }
    assert.deepEqual(
      [judge(runs), judge({ intent: 'drain' }), judge(undefined)],
      [false, true, true],
    )
    assert.ok(judge(runs, { failure: 'exit' }) && judge(runs, { status: { crash_loop: true } }))
  })
})

describe('the previous logs of a host', () => {
  test('have a failed container that exists, once, and its lines only on request', async (t) => {
    const failed = container('a')
    const { save, list } = await openKeeper(t, failed)
    await save(failed)
    await save(container('b'))
    assert.deepEqual(await list(), ['a exists 1', 'b saved 1'])
    assert.deepEqual(await list({ service: 'db' }), [])
    assert.deepEqual(await list({ tail: 0 }), ['a exists 0', 'b saved 0'])
  })

  test('have a short log in full, with its times', async (t) => {
    const { save, read } = await openKeeper(t, container('a'))
    await save(container('b'))
    const lines = [{ time: START, stream: 'stdout', text: 'hello' }]
    for (const log of await read()) assert.deepEqual([log.lines, log.truncated], [lines, undefined])
  })

  test('are listed without a read of any log', async (t) => {
    const { list, engine } = await openKeeper(t, container('a'))
    let reads = 0
    engine.onLogs = () => void reads++
    await list({ tail: 0 })
    assert.equal(reads, 0)
  })

  test('have a running container only if it is on its way out', async (t) => {
    const running = container('a', { Running: true, Status: 'running' })
    const { save, list, engine } = await openKeeper(t, running)
    await save(running)
    const observe = (intent: string) => {
      engine.observed = {
        rollout: { replicas: [{ id: 'shop/web/1', intent }] },
        replicas: new Map(),
      }
      return list()
    }
    assert.deepEqual([await observe('run'), await observe('drain')], [[], ['a exists 1']])
  })

  test('take the saved log of a container that goes while it is read', async (t) => {
    const failed = container('a')
    const { save, list, read, engine } = await openKeeper(t, failed)
    await save(failed)
    engine.onLogs = () => {
      throw new DockerError('conflict', 'configured logging driver does not support reading')
    }
    assert.equal((await read())[0]?.problem, 'its logging driver keeps no log to read')
    engine.containers = [container('a', { Status: 'removing' })]
    assert.deepEqual(await list(), ['a saved 1'])
    engine.containers = [container('a', { Status: 'removing', ExitCode: 0 })]
    assert.deepEqual(await list(), ['a saved 1'])
  })

  test("have a hook that has failed under its replica's name, and no container of Serfnode", async (t) => {
    const { save, read, engine } = await openKeeper(t, container('web', { ExitCode: 0 }))
    await save(container('hook', {}, { [LABEL.initOf]: 'web', [LABEL.hookIndex]: '0' }))
    await save(container('orphan', {}, { [LABEL.initOf]: 'gone' }))
    await save(container('ports', {}, { [LABEL.replica]: `shop/${PORT_PUBLISHER}/1` }))
    await save(engine.containers.pop()!)
    assert.deepEqual(
      (await read()).map(({ id, service, hook }) => [id, service, hook?.slice(0, 9)]),
      [
        ['hook', 'web', 'pre_start'],
        ['web', 'web', undefined],
      ],
    )
  })

  test('leave out a container that never ran', async (t) => {
    const { list } = await openKeeper(t, container('a', { StartedAt: '0001-01-01T00:00:00Z' }))
    assert.deepEqual(await list(), [])
  })

  test('are all deleted with their project', async (t) => {
    const { save, list, keeper } = await openKeeper(t)
    await save(container('a'))
    await save(container('b', {}, { [LABEL.replica]: 'shop2/web/1' }))
    await keeper.delete('shop')
    assert.deepEqual(await list(), ['b saved 1'])
  })

  test('leave out a container that was created after the period', async (t) => {
    const { list } = await openKeeper(t, container('a'))
    assert.deepEqual(
      [await list({ until: START_S - 1 }), await list({ until: START_S })],
      [[], ['a exists 1']],
    )
  })
})

describe('the store of logs', () => {
  test('keeps one log of a container, and does not replace lines with none', async (t) => {
    const store = createLogStore(join(await makeFolder(t), 'state/logs'))
    const texts = async () => {
      const logs = await Promise.all((await store.list()).map((file) => store.read(file, true)))
      return logs.map((log) => `${log?.id} ${log?.lines[0]?.text}`)
    }
    await store.save(previousLog({}, 'first'))
    await store.save(previousLog({ id: 'silent', lines: [] }))
    await store.save(previousLog({ lines: [] }))
    assert.deepEqual(await texts(), ['c1 first', 'silent undefined'])
    await store.save(previousLog({}, 'second'))
    assert.deepEqual(await texts(), ['silent undefined', 'c1 second'])
  })

  test('lets neither a repeated save nor a container that ended well push a failure out', async (t) => {
    const store = createLogStore(await makeFolder(t))
    for (let n = 0; n < 10; n++) await store.save(previousLog({ id: `c${n}` }))
    await store.save(previousLog({ id: 'c9' }))
    await store.save(previousLog({ id: 'well', failed: false }))
    assert.equal((await store.list()).length, 11)
    await store.save(previousLog({ id: 'c10' }))
    assert.equal((await store.list())[0]?.id, 'c1')
  })
})

test('a cut log says so unless the period begins after its first line', () => {
  const lines = [0, 1, 2].map((n) => ({
    time: `2027-01-15T08:00:0${n}Z`,
    stream: 'stdout' as const,
    text: `${n}`,
  }))
  const select = (query: PreviousLogQuery, truncated = true) => {
    const log = selectLines(previousLog({ lines, truncated }), query)
    return `${log.truncated ? '…' : ''}${log.lines.map(({ text }) => text).join('')}`
  }
  assert.deepEqual(
    [select({ until: START_S + 1 }), select({ since: START_S + 1 }), select({}, false)],
    ['…01', '12', '012'],
  )
})
