import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { describeError } from '../../../src/lib/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  installVolume,
  listWriters,
  removeHelpers,
  setAsideVolume,
} from '../../../src/runtime/volumes/copies/copy-volumes.ts'
import { removeUnstartedHelpers } from '../../../src/runtime/volumes/copies/leftover-helpers.ts'
import {
  findStandbyCopy,
  sendStandbyCopy,
} from '../../../src/runtime/volumes/copies/standby-copies.ts'
import { openWorkspace } from '../../../src/runtime/volumes/copies/workspace.ts'
import { DEFAULT_CONSISTENCY } from '../../../src/spec/service/standby.ts'
import { createStockedEngine, printing } from '../stocked-engine.ts'

const ID = '20270115-020011-ab12'
const [INCOMING, SUPERSEDED] = [`data.incoming-${ID}`, `data.superseded-${ID}`]
const mounts = ['data:/data']
const { signal } = new AbortController()

/** `answer` gives the output of a step of the copy script. */
const stockData = async (answer: (step: string, path: string) => string | undefined = () => '') => {
  const engine = { ...createStockedEngine(), name: 'h1', image: 'serfnode', sentCopies: new Map() }
  const steps: string[] = []
  const execStream = async (
    _: string,
    { cmd: [, step = '', path = '', ...rest] }: { cmd: string[] },
  ) => {
    steps.push([step, ...rest].join(' '))
    return printing(step === 'free' ? '1e12' : answer(step, path))
  }
  Object.assign(engine.docker, { execStream })
  await engine.docker.createVolume('data')
  return { ...engine, steps }
}

describe('setting a volume aside', () => {
  const users = [
    ['a replica that runs', { [LABEL.replica]: 'shop/db/1' }, false],
    ["a user's stopped container", {}, true],
  ] as const
  for (const [user, labels, isStopped] of users) {
    test(`removes nothing while ${user} has it`, async () => {
      const engine = await stockData()
      await engine.run('user', labels, { mounts, isStopped })
      assert.deepEqual(
        await engine.removedBy(() =>
          assert.rejects(setAsideVolume(engine, 'data', ID), /user on h1 uses the volume/),
        ),
        [],
      )
    })
  }

  test('removes only the stopped replicas that have it, and may be repeated', async () => {
    const engine = await stockData()
    await engine.replica('shop/db/1', { mounts, isStopped: true, Volumes: { '/logs': {} } })
    await engine.replica('shop2/db/1', { mounts: ['data2:/data'], isStopped: true })
    const setAside = () => setAsideVolume(engine, 'data', ID)
    assert.deepEqual(await engine.removedBy(setAside), ['data', 'shop-db-1'])
    assert.deepEqual(await engine.removedBy(setAside), [])
  })

  test('keeps it if its folder could not be renamed', async () => {
    const engine = await stockData()
    Object.assign(engine.docker, { watchExit: async () => ({ exitCode: async () => 1 }) })
    assert.deepEqual(
      await engine.removedBy(() => assert.rejects(setAsideVolume(engine, 'data', ID), /code 1/)),
      [],
    )
  })
})

describe('installing a copy', () => {
  const request = { handoverId: ID, source: INCOMING }

  test('leaves the volume alone if the copy is gone', async () => {
    const engine = await stockData()
    await assert.rejects(installVolume(engine, 'data', request), /the copy .* is gone/)
    assert.deepEqual(engine.volumes(), ['data'])
  })

  test('sets the old data aside, and when repeated not the new data', async () => {
    const engine = await stockData()
    await engine.docker.createVolume(INCOMING)
    await installVolume(engine, 'data', request)
    assert.deepEqual(engine.volumes(), [SUPERSEDED, 'data'])
    const installed = await engine.docker.inspectVolume('data')
    await installVolume(engine, 'data', request)
    // As after a crash before the copy's removal.
    await engine.docker.createVolume(INCOMING)
    await installVolume(engine, 'data', request)
    assert.deepEqual(engine.volumes(), [SUPERSEDED, 'data'])
    assert.equal(await engine.docker.inspectVolume('data'), installed)
  })
})

describe('among the containers of a volume', () => {
  test('one that is stopping still writes, and only its helpers are removed', async () => {
    const { docker, run, removedBy } = await stockData()
    await run('writer', {}, { mounts })
    await run('reader', {}, { mounts: ['data:/data:ro', 'data2:/out'] })
    await run('helper', { [LABEL.helper]: 'copy' }, { mounts })
    await run('helper2', { [LABEL.helper]: 'copy' }, { mounts: ['data2:/data'] })
    const writers = async () => (await listWriters(docker, ['data'])).flatMap(({ Names }) => Names)
    const stopped = docker.stopContainer('writer', { timeoutS: 10 })
    assert.deepEqual(await writers(), ['/writer'])
    await stopped
    assert.deepEqual(await writers(), [])
    assert.deepEqual(await removedBy(() => removeHelpers(docker, 'data')), ['helper'])
  })
})

describe('the helpers of an interrupted transfer', () => {
  const copy = { [LABEL.helper]: 'copy' }

  test('are removed before the next one writes, unless they only read', async () => {
    const engine = await stockData()
    await engine.run('writing', copy, { mounts })
    await engine.run('reading', copy, { mounts: ['data:/data:ro', 'data2:/out'] })
    await engine.run('anchor', { [LABEL.helper]: 'anchor' }, { mounts })
    await engine.run('user', {}, { mounts })
    const open = async () => (await openWorkspace(engine, { write: ['data'] }, signal)).close()
    assert.deepEqual(await engine.removedBy(open), ['writing'])
  })

  test('keep the next one from beginning while they run', async () => {
    const engine = await stockData()
    await engine.run('writing', copy, { mounts })
    Object.assign(engine.docker, { removeContainer: async () => {} })
    await assert.rejects(openWorkspace(engine, { write: ['data'] }, signal), { retryable: true })
  })

  test('are removed at the start of a node if they never ran', async () => {
    const { docker, run, removedBy } = await stockData()
    await run('running', copy)
    await docker.createContainer('unstarted', { Image: 'serfnode', Labels: copy })
    await docker.createContainer('of-a-user', { Image: 'app' })
    const removeBefore = (time: number) => removedBy(() => removeUnstartedHelpers(docker, time))
    assert.deepEqual(await removeBefore(0), [])
    assert.deepEqual(await removeBefore(Number.POSITIVE_INFINITY), ['unstarted'])
  })
})

describe('the last standby copy', () => {
  type Copying = { copies?: string; filled: string[]; failing?: string; isForced?: boolean }
  const send = async (t: TestContext, { copies = '100', filled, failing, isForced }: Copying) => {
    t.mock.timers.enable({ apis: ['Date'], now: 200 })
    const engine = await stockData((step, path) => {
      if (step === failing) throw new Error('connection lost')
      if (step === 'has-files') return filled.find((role) => path.includes(role))
      return step === 'copies' ? copies : ''
    })
    await engine.docker.createVolume('logs')
    const method = { ...DEFAULT_CONSISTENCY, consistency: 'stop' } as const
    const request = {
      id: ID,
      volumes: ['data', 'logs'],
      isForced,
      method,
      whileStopped: (work: () => Promise<void>) => work(),
    }
    const outcome = await sendStandbyCopy(engine as never, engine, request, t.signal).then(
      () => 'sent',
      describeError,
    )
    // Each step is made for both volumes in turn.
    const steps = engine.steps.filter((step) => /^(keep|commit)/.test(step))
    return [...steps.filter((_, index) => index % 2 === 0), outcome].join(', ')
  }
  const REPLACED = 'commit 200, keep 200, sent'
  const cases: [string, Copying, string][] = [
    ['goes only once the next is complete', { filled: ['stage', 'standby'] }, REPLACED],
    [
      'stays if the connection breaks, and so does what has arrived',
      { filled: ['stage', 'standby'], failing: 'send' },
      'on h1: connection lost',
    ],
    [
      'is the only one left before the next is sent',
      { copies: '50\n100', filled: ['stage', 'standby'] },
      `keep 100, ${REPLACED}`,
    ],
    [
      'stays if all volumes have become empty',
      { filled: ['standby'] },
      'keep 100, all volumes are empty, so the last copy is kept; if the data is meant to be empty (gives up the last copy): serfnode volume copy --force SERVICE',
    ],
    ['is replaced by force if they have', { filled: ['standby'], isForced: true }, REPLACED],
    ['is replaced if only one volume has', { filled: ['logs.stage', 'standby'] }, REPLACED],
    ['is replaced if it is empty too', { filled: [] }, REPLACED],
    ['is not the half of a first transfer', { copies: '', filled: ['standby'] }, REPLACED],
  ]
  for (const [title, copying, steps] of cases) {
    test(title, async (t) => assert.equal(await send(t, copying), steps))
  }

  test('is the latest that all volumes of the service have', async () => {
    const engine = await stockData((_, path) =>
      path.endsWith('data') ? '100\n200\n300' : '100\n200',
    )
    await engine.docker.createVolume('logs')
    assert.equal(await findStandbyCopy(engine, ['data', 'logs']), 200)
  })
})
