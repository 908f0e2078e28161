import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  installVolume,
  listWriters,
  removeHelpers,
  setAsideVolume,
} from '../../../src/runtime/volumes/copies/copy-volumes.ts'
import {
  findStandbyCopy,
  sendStandbyCopy,
} from '../../../src/runtime/volumes/copies/standby-copies.ts'
import { DEFAULT_CONSISTENCY } from '../../../src/spec/service/standby.ts'
import { createStockedEngine, printing } from '../stocked-engine.ts'

const ID = '20270115-020011-ab12'
const [INCOMING, SUPERSEDED] = [`data.incoming-${ID}`, `data.superseded-${ID}`]
const mounts = ['data:/data']

/** `answer` gives the output of a step of the copy script. */
const stockData = async (answer: (step: string, path: string) => string | undefined = () => '') => {
  const engine = { ...createStockedEngine(), name: 'h1', image: 'serfnode' }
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

describe('the last standby copy', () => {
  type Copying = { copies?: string; filled: string[]; failing?: string }
  const send = async (t: TestContext, { copies = '100', filled, failing }: Copying) => {
    t.mock.timers.enable({ apis: ['Date'], now: 200 })
    const engine = await stockData((step, path) => {
      if (step === failing) throw new Error('connection lost')
      if (step === 'has-files') return filled.find((role) => path.includes(role))
      return step === 'copies' ? copies : ''
    })
    const method = { ...DEFAULT_CONSISTENCY, consistency: 'stop' } as const
    const request = {
      id: ID,
      volumes: ['data'],
      method,
      whileStopped: (work: () => Promise<void>) => work(),
    }
    const outcome = await sendStandbyCopy(engine as never, engine, request, t.signal).then(
      () => 'sent',
      (error: Error) => error.message,
    )
    return [...engine.steps.filter((step) => /^(keep|commit)/.test(step)), outcome].join(', ')
  }
  const REPLACED = 'keep 100, commit 200, keep 200, sent'
  const cases: [string, Copying, string][] = [
    ['goes only once the next is complete', { filled: ['stage', 'standby'] }, REPLACED],
    [
      'stays if the transfer fails',
      { filled: ['stage', 'standby'], failing: 'send' },
      'keep 100, keep 100, on h1: connection lost',
    ],
    [
      'stays if the volume has become empty',
      { filled: ['standby'] },
      'keep 100, keep 100, volume data is empty, so its last copy is kept',
    ],
    ['is replaced if it is empty too', { filled: [] }, REPLACED],
    [
      'is not the half of a first transfer',
      { copies: '', filled: ['standby'] },
      'keep , commit 200, keep 200, sent',
    ],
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
