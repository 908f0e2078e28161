import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { requireHost } from '../../../../src/connect/nodes/find-host.ts'
import { openWorker } from '../../../../src/operations/backup/open-worker.ts'
import { openRestore } from '../../../../src/operations/backup/restore/restore-backup.ts'
import type { WorkerMessage } from '../../../../src/operations/backup/worker-protocol.ts'
import { requireProject } from '../../../../src/operations/project/find-project.ts'
import { currentHost, olderHost } from '../../../cli/stocked-cluster.ts'
import { loadProject } from '../../../spec/compose/load-project.ts'
import { eventually } from '../../../support/eventually.ts'
import { openShop } from '../../up/previewed-shop.ts'
import { SETTINGS } from '../fixtures.ts'
import { stockImages } from './stocked-images.ts'
import { openStockedWorker } from './stocked-worker.ts'

const EMPTY_LIST = { type: 'result', result: [] }
const STAYS = { ...EMPTY_LIST, stays: true }

/** The worker answers each message with the lines of `worker.answer`. */
const open = async (t: TestContext) => {
  const shop = await openStockedWorker(t)
  const { h1, context, routes } = shop
  await stockImages(h1.docker, h1.node)
  const reports: { is_for_deploy: boolean }[] = []
  routes['/v1/images/obtained'] = ({ images }) => void reports.push(...images)
  const messages: WorkerMessage[] = []
  /** One for each container. */
  const inputs: PassThrough[] = []
  const worker = { answer: (): object[] => [EMPTY_LIST] }
  const attachContainer = async () => {
    const input = new PassThrough()
    inputs.push(input)
    async function* output() {
      for await (const message of input) {
        messages.push(JSON.parse(`${message}`))
        const lines = worker.answer()
        for (const line of lines)
          yield { stream: 'stdout', data: Buffer.from(`${JSON.stringify(line)}\n`) }
        if (!lines.includes(STAYS)) return
      }
    }
    return { input, output: output() }
  }
  Object.assign(h1.docker, { attachContainer })
  const list = async () =>
    (await openWorker(SETTINGS, await requireHost(context), context))('list', {})
  return { ...shop, reports, messages, inputs, worker, list }
}

describe('a request to the worker', () => {
  test('shows its progress, resolves to its result, and leaves no container', async (t) => {
    const { worker, list, log, messages, reports, h1 } = await open(t)
    worker.answer = () => [{ type: 'progress', text: 'reading\n' }, STAYS]
    assert.deepEqual(await list(), [])
    assert.deepEqual([log.at(-1), messages[0]?.settings], ['reading\n', SETTINGS])
    assert.deepEqual([h1.containers(), reports[0]?.is_for_deploy], [['serfnode-host'], false])
  })

  test('fails with its error, without an answer, and with a result of another shape', async (t) => {
    const { worker, list, h1 } = await open(t)
    worker.answer = () => [{ type: 'error', text: 'it is locked', hint: 'wait' }, EMPTY_LIST]
    await assert.rejects(list(), { message: 'it is locked', hint: 'wait' })
    worker.answer = () => [{ type: 'progress', text: 'reading\n' }]
    await assert.rejects(list(), /without an answer/)
    worker.answer = () => [{ type: 'result' }]
    await assert.rejects(list())
    assert.deepEqual(h1.containers(), ['serfnode-host'])
  })

  test('does not kill it at an interrupt, so that restic can remove its lock', async (t) => {
    const { worker, list, stop, h1 } = await open(t)
    worker.answer = () => {
      stop.abort()
      return []
    }
    await assert.rejects(list())
    assert.deepEqual([h1.killed, h1.containers().length], [[], 2])
  })
})

describe('opening a restore', () => {
  const BACKUP = `x-serfnode: { backup: { to: "${SETTINGS.repository}", environment: { RESTIC_PASSWORD: a } } }`
  const load = (name: string, backup = BACKUP) =>
    loadProject(`name: ${name}\nservices: { db: { image: db } }\n${backup}`)

  test('reads the backups of the original, and saves those of the project that gets them', async (t) => {
    const { context, messages } = await open(t)
    for (const as of [undefined, await load('staging')]) {
      const { source, actions } = await openRestore(await load('shop'), { as }, context)
      await source('list', {})
      await actions.worker('list', {})
    }
    assert.deepEqual(
      messages.map(({ settings }) => settings.project),
      ['shop', 'shop', 'shop', 'staging'],
    )
  })

  test('uses one container for its requests, and another beside it or after its end', async (t) => {
    const { context, worker, inputs, h1 } = await open(t)
    const { source, close } = await openRestore(await load('shop'), {}, context)
    const list = () => source('list', {})
    worker.answer = () => [STAYS]
    await list()
    await list()
    assert.equal(inputs.length, 1)
    inputs[0]?.end()
    await eventually(() => assert.deepEqual(h1.containers(), ['serfnode-host']))
    await list()
    await Promise.all([list(), list()])
    assert.equal(inputs.length, 3)
    await close()
    assert.deepEqual(h1.containers(), ['serfnode-host'])
  })

  test('keeps no container that has failed, or that answers only once', async (t) => {
    const { context, worker, h1 } = await open(t)
    const { source } = await openRestore(await load('shop'), {}, context)
    for (const lines of [[{ type: 'error', text: 'it is locked' }, STAYS], [EMPTY_LIST]]) {
      worker.answer = () => lines
      await Promise.allSettled([source('list', {})])
      assert.deepEqual(h1.containers(), ['serfnode-host'])
    }
  })

  test('looks for left data of the project that gets the backup', async (t) => {
    const { context, stock } = await open(t)
    await stock('h1', 'shop/db', 'shop_data')
    const hasData = async (name: string) =>
      (await openRestore(await load('shop'), { as: await load(name) }, context)).hasLeftData([])
    assert.deepEqual([await hasData('shop'), await hasData('staging')], [true, false])
  })

  test('counts a volume with a fixed name as left data of the original only', async (t) => {
    const { context, h1 } = await open(t)
    const withVolumes = (name: string) =>
      loadProject(`name: ${name}
services: { db: { image: db, volumes: ['a:/a', 'b:/b'] } }
volumes: { a: { name: fixed }, b: {} }
${BACKUP}`)
    const hasData = async (name?: string) => {
      const as = name ? await withVolumes(name) : undefined
      return (await openRestore(await withVolumes('shop'), { as }, context)).hasLeftData([])
    }
    await h1.docker.createVolume('fixed')
    assert.deepEqual([await hasData(), await hasData('staging')], [true, false])
    await h1.docker.createVolume('staging_b')
    assert.equal(await hasData('staging'), true)
  })

  test('makes the specs of a copy without a job for backups, and stores none', async (t) => {
    const shop = await openShop(t)
    shop.define('', BACKUP)
    const context = shop.context()
    const { makeSpecs } = await openRestore(await requireProject({}, context, 'up'), {}, context)
    assert.deepEqual(Object.keys(await makeSpecs(['web'])), ['web'])
    assert.ok(!shop.posts.some((post) => post.startsWith('/v1/projects/shop/up')))
  })

  test('needs a repository', async (t) => {
    const { context } = await open(t)
    await assert.rejects(openRestore(await load('shop', ''), {}, context), { code: 'usage' })
  })

  test('is refused if this host is too old, and not for another', async (t) => {
    const { context, view } = await open(t)
    view['hosts'] = [currentHost('h1'), olderHost('h2', '1.9.4')]
    await openRestore(await load('shop'), {}, context)
    view['hosts'] = [olderHost('h1', '1.9.4'), currentHost('h2')]
    await assert.rejects(openRestore(await load('shop'), {}, context), /h1 is too old/)
  })
})
