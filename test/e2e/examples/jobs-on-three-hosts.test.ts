// @test tier=proof needs=docker,example:jobs

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { exampleImages, JOBS } from '../../../scripts/setup/example.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE, SOCKET, TIME_TO_STOP } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'

/** A worker finishes one job per second. */
const NUMBERS = Array.from({ length: 40 }, (_, index) => 1000 + index)
const DONE_MS = 600_000

type Job = { state: string; factors?: number[] }

describe('an API, a queue and workers on three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let token = ''
  const ids: string[] = []

  const run = (host: string, name: string, ...args: string[]) =>
    lab.host(host).docker('run', '-d', '--name', name, ...TIME_TO_STOP, ...SOCKET, ...args)
  const startWorker = (host: string, name: string) =>
    run(host, name, '-e', `PEER=${token}`, 'serfnode-jobs-worker')

  const request = async (path: string, ...data: string[]) => {
    const line = ['curl', '-sS', '-m', '30', `http://localhost:8080${path}`, ...data]
    return JSON.parse(await lab.host('h1').exec(line))
  }
  const untilWorkers = (live: number) =>
    eventually(async () => assert.equal((await request('/workers')).live, live), { every: 200 })
  const jobs = (): Promise<Job[]> => Promise.all(ids.map((id) => request(`/jobs/${id}`)))
  const untilDone = (count: number) =>
    eventually(
      async () => {
        const done = (await jobs()).filter(({ state }) => state === 'done').length
        if (done < count) throw new Error(`${done} of ${ids.length} jobs are done`)
      },
      { within: DONE_MS, every: 200 },
    )

  before(async () => {
    lab = await openLab({ hosts: 3, images: [IMAGE, ...exampleImages(JOBS)] })
    await run('h1', 'queue', '-e', 'SERFNODE_REACH=hosts', 'serfnode-jobs-queue')
    token = await lab.host('h1').docker('exec', 'queue', 'serfnode', 'token')
    await Promise.all([
      run('h1', 'api', '-p', '8080:8080', 'serfnode-jobs-api'),
      ...['one', 'two'].map((name) => startWorker('h2', name)),
      startWorker('h3', 'three'),
    ])
  })
  after(() => lab?.close())

  test('count the live workers', () => untilWorkers(3))

  test('finish every job while workers come and go and a host with two of them loses power', async () => {
    for (const number of NUMBERS) {
      const { id } = await request('/jobs', '-d', JSON.stringify({ number }))
      ids.push(id)
    }
    await untilDone(5)
    await lab.kill('h2')
    await startWorker('h3', 'four')
    await untilWorkers(2)
    await lab.host('h3').docker('stop', 'three')
    await untilWorkers(1)
    await startWorker('h1', 'five')
    await untilDone(NUMBERS.length)
    for (const [index, { factors = [] }] of (await jobs()).entries()) {
      const product = factors.reduce((product, factor) => product * factor, 1)
      assert.equal(product, NUMBERS[index])
    }
  })
})
