import assert from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { describe, test } from 'node:test'
import {
  assessDisk,
  type DiskSpace,
  isDiskLow,
  listDiskWarnings,
} from '../../../src/runtime/health/disk-space.ts'
import { watchDisks } from '../../../src/runtime/health/watch-disks.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const stats = (freeGb: number, totalGb: number, ffree = 1e6, files = 2e6) => ({
  bsize: 1_000,
  bavail: freeGb * 1e6,
  blocks: totalGb * 1e6,
  ffree,
  files,
})
const isLow = (...args: Parameters<typeof stats>): boolean =>
  isDiskLow(assessDisk('engine', stats(...args)))

describe('a disk', () => {
  test('is low only if little is left, both in amount and in share', () => {
    assert.deepEqual([isLow(1.9, 1_000), isLow(0.7, 8)], [true, true])
    assert.deepEqual([isLow(5, 1_000), isLow(1, 8), isLow(0.05, 0.06)], [false, false, false])
  })

  test('is low if few inodes are left, unless it has no fixed number', () => {
    assert.deepEqual([isLow(50, 100, 40_000), isLow(50, 100, 0, 0)], [true, false])
  })

  test('stays low until well above the threshold', () => {
    let disk: DiskSpace | undefined
    const history = [2.1, 1.9, 2.1, 1.9, 2.9, 3.1, 2.1].map((freeGb) => {
      disk = assessDisk('engine', stats(freeGb, 100), disk)
      return Number(isDiskLow(disk))
    })
    assert.deepEqual(history, [0, 1, 1, 1, 1, 0, 0])
  })

  test('has one warning that does not change with the figures, also if the state is on it', () => {
    const warnings = (freeGb: number, state = stats(freeGb, 100)): string[] =>
      listDiskWarnings([assessDisk('engine', stats(freeGb, 100)), assessDisk('state', state)], '/s')
    assert.deepEqual(warnings(1), warnings(0.2))
    assert.match(warnings(1).join('\n'), /^the disk of its Docker engine is nearly full; .*df$/)
    assert.match(
      warnings(50, stats(5, 10, 10)).join('\n'),
      /^the disk .* state volume has few inodes/,
    )
  })

  test('of the state has a warning with the space to free, the path and a command', () => {
    const warning = (state: ReturnType<typeof stats>, path?: string): string =>
      `${listDiskWarnings([assessDisk('state', state)], path)}`
    assert.match(
      warning(stats(1, 40), '/mnt/my state'),
      /until 3\.0 GB of its 40\.0 GB are free; .* on that host: df -h '\/mnt\/my state'$/,
    )
    assert.equal(warning(stats(1, 40)), warning(stats(0.2, 40)))
    assert.match(warning(stats(5, 10, 10)), /until 75000 of its 2000000 inodes are free; .*df -i$/)
  })

  test('is measured, and left out if it cannot be', async (t) => {
    const stop = new AbortController()
    t.after(() => stop.abort())
    const paths = { engine: tmpdir(), state: '/does/not/exist' }
    const { run, disks } = watchDisks({
      docker: {} as never,
      mayPrune: () => false,
      log: recordingLogger(),
      paths,
      onChange: () => {},
      signal: stop.signal,
    })
    void run()
    await eventually(() => {
      assert.deepEqual(
        disks().map(({ name, bytes }) => [name, bytes.total > 0]),
        [['engine', true]],
      )
    })
  })
})
