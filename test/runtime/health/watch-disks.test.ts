import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deferred } from '../../../src/lib/async.ts'
import { watchDisks } from '../../../src/runtime/health/watch-disks.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const USAGE = {
  images: 3e9,
  containers: 1e6,
  buildCache: 5e8,
  volumes: [
    { name: 'shop_files', size: 1e9 },
    { name: 'shop_db', size: 20e9 },
  ],
}

const openWatch = (readUsage = async () => USAGE, usageWaitMs = 60_000) => {
  const host = { freeGb: 30, freedGb: 0, mayPrune: true, now: 0, calls: [] as string[] }
  const watch = watchDisks({
    paths: { engine: '/', state: '/state' },
    readStats: async () => ({ bsize: 1e9, blocks: 40, bavail: host.freeGb, files: 0, ffree: 0 }),
    docker: {
      diskUsage: () => {
        host.calls.push('usage')
        return readUsage()
      },
      pruneBuildCache: async ({ unusedForMs, keepBytes }) => {
        assert.ok(unusedForMs > 0 && keepBytes > 0)
        host.calls.push('prune')
        host.freeGb += host.freedGb
        return host.freedGb * 1e9
      },
    },
    mayPrune: () => host.mayPrune,
    now: () => host.now,
    usageWaitMs,
    onChange() {},
    log: recordingLogger(),
    signal: new AbortController().signal,
  })
  const warningsAt = async (freeGb: number): Promise<string> => {
    host.freeGb = freeGb
    await watch.check()
    return watch.warnings().join('\n')
  }
  return { host, warningsAt }
}

describe("the watch of the engine's disk", () => {
  test('asks the engine nothing while the disk is healthy', async () => {
    const { host, warningsAt } = openWatch()
    assert.deepEqual([await warningsAt(30), host.calls], ['', []])
  })

  test('says in its first warning what takes the room, and measures that once for each shortage', async () => {
    const { host, warningsAt } = openWatch()
    const warning = await warningsAt(1)
    assert.match(
      warning,
      /of its 40\.0 GB, Docker had volumes 21\.0 GB \(shop_db 20\.0 GB\), images 3\.0 GB, build cache 500 MB, containers 1 MB/,
    )
    assert.deepEqual([await warningsAt(0), host.calls], [warning, ['prune', 'usage']])
    await warningsAt(30)
    await warningsAt(1)
    assert.deepEqual(host.calls, ['prune', 'usage', 'usage'])
  })

  test('prunes once an hour, unless the cleanup is off', async () => {
    const { host, warningsAt } = openWatch()
    for (const mayPrune of [false, true, true]) {
      Object.assign(host, { mayPrune, now: host.now + 3_600_000 })
      await warningsAt(1)
      await warningsAt(1)
    }
    assert.deepEqual(host.calls, ['usage', 'prune', 'prune'])
  })

  test('does not warn if the build cache has made room', async () => {
    const { host, warningsAt } = openWatch()
    host.freedGb = 10
    assert.equal(await warningsAt(1), '')
  })

  test('warns without figures while the engine is slow or fails', async () => {
    const answer = deferred<typeof USAGE>()
    const slow = openWatch(() => answer.promise, 1)
    const failing = openWatch(() => Promise.reject(new Error('no space')))
    for (const { warningsAt } of [slow, failing])
      assert.match(await warningsAt(1), /nearly full; see what uses it with: docker system df$/)
    answer.resolve(USAGE)
    await eventually(async () => assert.match(await slow.warningsAt(1), /shop_db/))
  })
})
