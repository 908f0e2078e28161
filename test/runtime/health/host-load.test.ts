import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { measureLoadWith, measureOverloadWith } from '../../../src/runtime/health/host-load.ts'
import { isStrainedAt, type LoadState, recordLoad } from '../../../src/runtime/health/load-state.ts'
import { STRAIN } from '../../../src/runtime/health/overload.ts'

const pressure = (some: number, full = 0): string =>
  `some avg10=${some} avg60=0.00 avg300=0.00 total=1\nfull avg10=${full} avg60=0.00 avg300=0.00 total=1\n`

/** `busy` has the percentage for each CPU. */
const measure = (files: Record<string, string>, busy = [100, 100], part = 1) => {
  let seconds = 1
  const stat = () =>
    busy.map((each, cpu) => `cpu${cpu} ${each * seconds} 0 0 ${(100 - each) * seconds} 0 0 0 0 0 0`)
  const read = (path: string) => (path === 'stat' ? stat().join('\n') : (files[path] ?? ''))
  return measureOverloadWith(read, async () => seconds++, part)
}

describe('a host is overloaded', () => {
  test('if tasks wait for busy CPUs, but not if they only use them', async () => {
    assert.equal(await measure({ 'pressure/cpu': pressure(92.7) }), 'CPU pressure 93 %')
    assert.equal(await measure({ 'pressure/cpu': pressure(5), loadavg: '2.10 1 1' }), undefined)
  })

  test('not if a container waits at its own limit, or tasks for a dead mount', async () => {
    assert.equal(
      await measure({ 'pressure/cpu': pressure(95), loadavg: '40 1 1' }, [10, 0]),
      undefined,
    )
    const memory = (available: number) => ({
      'pressure/memory': pressure(60, 45),
      meminfo: `MemTotal: 1000 kB\nMemAvailable: ${available} kB\n`,
    })
    assert.equal(await measure(memory(600)), undefined)
    assert.equal(await measure(memory(30)), 'memory pressure 45 %')
  })

  test('by its load average on a kernel without pressure, counting only its own CPUs', async () => {
    assert.equal(await measure({ loadavg: '9.20 1 1' }), 'load average 9 on 2 CPUs')
    const confined = { loadavg: '5 1 1', 'self/status': 'Cpus_allowed_list:\t1\n' }
    assert.equal(await measure(confined, [0, 100]), 'load average 5 on 1 CPU')
  })

  test('if all tasks wait for a disk', async () => {
    assert.equal(await measure({ 'pressure/io': pressure(90, 80) }, [0, 0]), 'disk pressure 80 %')
  })

  test('not without pressure or load, which four small files tell', async () => {
    const paths: string[] = []
    const read = (path: string): string => {
      paths.push(path)
      return path === 'loadavg' ? '1.90 1 1' : pressure(5)
    }
    assert.equal(await measureOverloadWith(read, async () => {}, STRAIN), undefined)
    assert.deepEqual(paths.sort(), ['loadavg', 'pressure/cpu', 'pressure/io', 'pressure/memory'])
  })

  test('not without figures', async () => {
    assert.equal(await measure({}, []), undefined)
  })

  test('or only strained, which one sample of the CPUs tells', async () => {
    const sample = async (some: number) => {
      let waits = 0
      const files = () => ({ stat: `cpu0 ${waits} 0 0 0`, 'pressure/cpu': pressure(some) })
      const read = (path: string) => new Map(Object.entries(files())).get(path) ?? ''
      return { ...(await measureLoadWith(read, async () => waits++)), waits }
    }
    assert.deepEqual(await Promise.all([5, 50, 90].map(sample)), [
      { isStrained: false, overload: undefined, waits: 0 },
      { isStrained: true, overload: undefined, waits: 1 },
      { isStrained: true, overload: 'CPU pressure 90 %', waits: 1 },
    ])
  })

  test('later than it is strained', async () => {
    const rising = { 'pressure/cpu': pressure(50) }
    assert.equal(await measure(rising), undefined)
    assert.equal(await measure(rising, undefined, STRAIN), 'CPU pressure 50 %')
  })
})

describe('the reported overload', () => {
  /** One sample every 4 s. */
  const follow = (samples: (string | undefined)[]): LoadState[] => {
    let state: LoadState = {}
    return samples.map((overload, index) => {
      state = recordLoad(state, { isStrained: overload !== undefined, overload }, index * 4_000)
      return state
    })
  }
  const changes = (samples: (string | undefined)[]) =>
    follow(samples)
      .map(({ overload }) => overload?.reason)
      .filter((reason, index, all) => reason !== all[index - 1])

  test('leaves out short bursts, which only make the host patient for a while', () => {
    assert.deepEqual(changes(['a', 'a', 'a', undefined, 'a', 'a', undefined]), [])
    const [state = {}] = follow(['a'])
    assert.deepEqual([isStrainedAt(state, 29_000), isStrainedAt(state, 30_000)], [true, false])
  })

  test('outlasts a dip, changes its figure once a minute, and ends', () => {
    const busy = Array.from({ length: 20 }, (_, index) => (index === 7 ? undefined : `${index}`))
    assert.deepEqual(changes([...busy, ...Array(8).fill(undefined)]), ['3', '18', undefined])
  })
})
