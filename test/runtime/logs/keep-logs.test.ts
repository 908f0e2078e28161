import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { deferred } from '../../../src/lib/async.ts'
import { pause } from '../../../src/lib/time.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { keepLogs } from '../../../src/runtime/logs/keep-logs.ts'
import type { PreviousLog, PreviousLogQuery } from '../../../src/spec/task/previous-log.ts'
import { untilEqual } from '../../support/eventually.ts'
import { createStockedEngine } from '../stocked-engine.ts'

const START_S = Date.UTC(2026, 0, 1) / 1000
const chunk = (text: string, second = 0) =>
  ({
    stream: 'stdout',
    data: Buffer.from(`${new Date((START_S + second) * 1000).toISOString()} ${text}\n`),
  }) as const
const printing = (texts: string[]): Docker['logs'] =>
  async function* () {
    yield* texts.map(chunk)
  }
const textsOf = (log?: PreviousLog) => log?.lines.map(({ text }) => text)

const openHost = async (t: TestContext, logs = printing(['hello', 'bye'])) => {
  const state = await mkdtemp(join(tmpdir(), 'saved-logs-'))
  t.after(() => rm(state, { recursive: true }))
  const folder = join(state, 'logs')
  const engine = createStockedEngine()
  const docker = { ...engine.docker, logs }
  const warnings: unknown[] = []
  const keeper = keepLogs({
    docker,
    folder,
    releaseOf: (_, version) => ({ version, release: Number(version.slice(1)) }),
    observed: () => undefined,
    log: { warn: (_: unknown, text: unknown) => void warnings.push(text) },
    signal: new AbortController().signal,
  })
  const { removeContainer } = keeper.savingOn(docker)
  const replace = async (id = 'shop/web/1'): Promise<void> => {
    const labels = { [LABEL.replica]: id, [LABEL.spec]: 'v1' }
    await removeContainer(await engine.run('old', labels, { isStopped: true }))
  }
  const read = async (query: PreviousLogQuery = {}): Promise<PreviousLog[]> => {
    const found: PreviousLog[] = []
    for await (const log of (await keeper.open()).read(query)) found.push(log)
    return found
  }
  return { engine, folder, warnings, keeper, removeContainer, replace, read }
}

test('a removed replica leaves its log and its release, for root only', async (t) => {
  const { replace, read, folder } = await openHost(t)
  await replace()
  const [log] = await read()
  assert.deepEqual([log?.release, log?.removed, textsOf(log)], [1, true, ['hello', 'bye']])
  assert.equal((await stat(join(folder, (await readdir(folder))[0]!))).mode & 0o777, 0o600)
  assert.deepEqual(textsOf((await read({ since: START_S + 1 }))[0]), ['bye'])
  assert.deepEqual(await read({ service: 'db' }), [])
  assert.deepEqual(await read({ since: START_S + 3_600 }), [])
})

test('a working replica, one that never ran, a helper and a successful hook are not listed', async (t) => {
  const { engine, removeContainer, read } = await openHost(t)
  const replica = await engine.replica('shop/web/1')
  await engine.docker.createContainer('new', {
    Image: 'app',
    Labels: { [LABEL.replica]: 'shop/web/2' },
  })
  await engine.run('helper', { [LABEL.helper]: 'files' }, { isStopped: true })
  await engine.run('hook', { [LABEL.initOf]: replica }, { isStopped: true })
  for (const name of ['new', 'helper', 'hook']) await removeContainer(name)
  assert.deepEqual(await read(), [])
})

test('a long log keeps its last 2,000 lines, and says so unless the range is complete', async (t) => {
  const { replace, read } = await openHost(
    t,
    printing(Array.from({ length: 2_001 }, (_, n) => `${n}`)),
  )
  await replace()
  const [all] = await read()
  assert.deepEqual([all?.lines.length, all?.lines[0]?.text, all?.truncated], [2_000, '1', true])
  const [end] = await read({ tail: 1 })
  assert.deepEqual([textsOf(end), end?.truncated], [['2000'], undefined])
})

test('huge lines are cut, and the file stays within its size', async (t) => {
  const { replace, read, folder } = await openHost(t, printing(Array(20).fill('\0'.repeat(1e6))))
  await replace()
  assert.equal((await read())[0]?.lines[0]?.text.length, 8_001)
  assert.ok((await stat(join(folder, (await readdir(folder))[0]!))).size < 260 * 1024)
})

test('an overloaded engine, which takes 3 s to open a log, loses no line', async (t) => {
  const slowLogs: Docker['logs'] = async function* () {
    await pause(3_000)
    if (engine.containers().length === 0) throw new Error('dead or marked for removal')
    yield chunk('hello')
  }
  const { engine, replace, read } = await openHost(t, slowLogs)
  await replace()
  assert.deepEqual(textsOf((await read())[0]), ['hello'])
})

test('a log that hangs does not keep its container, and one that breaks keeps its lines so far', async (t) => {
  const resumed = deferred()
  const { engine, replace, read } = await openHost(t, async function* () {
    await resumed.promise
    yield chunk('hello')
    throw new Error("invalid character '\\x00'")
  })
  await replace()
  assert.deepEqual(engine.containers(), [])
  resumed.resolve()
  const [log] = await read()
  assert.deepEqual([textsOf(log), log?.problem], [['hello'], "invalid character '\\x00'"])
})

test('a disk that fails, or a label that is no name, costs only a warning', async (t) => {
  const { engine, replace, read, folder, warnings } = await openHost(t)
  await replace('shop/a+b/1')
  assert.deepEqual(await read(), [])
  await writeFile(folder, '')
  await replace()
  assert.deepEqual(engine.containers(), [])
  await untilEqual(() => warnings.length, 2)
})

test('a service keeps 20 files, and those that a power cut has damaged hide no others', async (t) => {
  const { replace, read, folder } = await openHost(t)
  for (let run = 0; run < 22; run++) await replace()
  assert.equal((await read()).length, 20)
  await writeFile(join(folder, (await readdir(folder))[0]!), Buffer.alloc(4_096))
  await writeFile(join(folder, 'unfinished.log.new'), '')
  assert.equal((await read()).length, 19)
  assert.equal((await readdir(folder)).length, 20)
})

test('a deletion spares other services and projects', async (t) => {
  const { replace, read, keeper } = await openHost(t)
  for (const id of ['shop/web/1', 'shop/db/1', 'blog/web/1']) await replace(id)
  await (await keeper.open()).delete('shop', ['web'])
  assert.deepEqual(
    (await read()).map(({ project, service }) => `${project}/${service}`),
    ['shop/db', 'blog/web'],
  )
})
