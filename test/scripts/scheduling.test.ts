import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Need, parseDeclaration } from '../../scripts/test/declaration.ts'
import { parseTestOptions } from '../../scripts/test/options.ts'
import { startProvisioning } from '../../scripts/test/provision.ts'
import { runJobs, type TestJob } from '../../scripts/test/run-jobs.ts'
import { groupIntoProcesses } from '../../scripts/test/unit-tests.ts'
import { deferred } from '../../src/lib/async.ts'
import { pause } from '../../src/lib/time.ts'

const testFile = (path: string, fields = '') =>
  parseDeclaration(path, `// @test tier=fast ${fields}`)

describe('the arguments of the runner', () => {
  const select = (...args: string[]) => {
    const { tiers, checks } = parseTestOptions(args)
    return { tiers, checks }
  }

  test('select the checks and the fast tier by default', () => {
    assert.deepEqual(select(), { tiers: ['fast'], checks: true })
  })

  test('select another tier without the checks', () => {
    assert.deepEqual(select('--tier', 'slow'), { tiers: ['slow'], checks: false })
    assert.deepEqual(select('--tier', 'slow', 'dns'), { tiers: ['slow'], checks: false })
  })

  test('select every tier when part of a path is given', () => {
    assert.deepEqual(select('dns'), { tiers: ['fast', 'slow', 'proof', 'vm'], checks: false })
  })

  test('are refused with an unknown tier or an invalid count', () => {
    assert.throws(() => select('--tier', 'quick'), /--tier quick: no such tier\nusage: /)
    assert.throws(() => select('--repeat', '0'), /--repeat 0: must be 1 or more/)
  })
})

describe('provisioning', () => {
  test('lets a file start as soon as its own needs are provided', async () => {
    const notebooks = deferred()
    const provided: Need[] = []
    const needs: Need[] = ['docker', 'example:jobs', 'example:notebooks', 'example:jobs']
    const provisioning = startProvisioning(needs, async (need) => {
      if (need === 'example:notebooks') await notebooks.promise
      provided.push(need)
    })
    assert.equal(provisioning.ready(['docker']), undefined)
    await provisioning.ready(['docker', 'example:jobs'])
    assert.deepEqual(provided, ['example:jobs'])
    notebooks.resolve()
    await provisioning.finished()
    assert.deepEqual(provided, ['example:jobs', 'example:notebooks'])
  })

  test('goes on after a failure and reports it at the end', async () => {
    const provided: Need[] = []
    const provisioning = startProvisioning(['ansible', 'example:jobs'], async (need) => {
      if (need === 'ansible') throw new Error('build failed')
      provided.push(need)
    })
    await provisioning.ready(['ansible', 'example:jobs'])
    assert.deepEqual(provided, ['example:jobs'])
    await assert.rejects(provisioning.finished(), /build failed/)
  })
})

describe('jobs', () => {
  const result = { passed: 1, skipped: [], failures: [], output: '', ms: 0, waitedMs: 0 }
  const signal = new AbortController().signal

  /** Runs the jobs and returns which of them were running each time one started. */
  const run = async (
    specs: (Omit<TestJob, 'run'> & { file: string })[],
    concurrency: number,
  ): Promise<string[]> => {
    const running = new Set<string>()
    const snapshots: string[] = []
    const jobs = specs.map((spec) => ({
      ...spec,
      run: async () => {
        running.add(spec.file)
        snapshots.push([...running].join('+'))
        await pause(20)
        running.delete(spec.file)
        return [{ ...result, file: spec.file }]
      },
    }))
    assert.equal((await runJobs(jobs, { concurrency, signal })).length, specs.length)
    return snapshots
  }

  test('run up to the concurrency limit', async () => {
    const snapshots = await run([{ file: 'a' }, { file: 'b' }, { file: 'c' }], 2)
    assert.deepEqual(snapshots.slice(0, 2), ['a', 'a+b'])
    assert.ok(!snapshots.includes('a+b+c'))
  })

  test('never overlap when they share a resource', async () => {
    const jobs = [{ file: 'a', shares: 'port' }, { file: 'b', shares: 'port' }, { file: 'c' }]
    const snapshots = await run(jobs, 3)
    assert.deepEqual(snapshots.slice(0, 2), ['a', 'a+c'])
    assert.ok(snapshots.every((running) => !(running.includes('a') && running.includes('b'))))
  })

  test('are overtaken while they are not ready', async () => {
    const jobs = [{ file: 'a', ready: pause(100) }, { file: 'b' }, { file: 'c' }]
    assert.deepEqual(await run(jobs, 1), ['b', 'c', 'a'])
  })
})

test('unit tests share a process per folder, except long files and files with a top-level hook', () => {
  const long = 'test/scheduler/faults.test.ts'
  const sources: Record<string, string> = {
    'test/lib/a.test.ts': '',
    'test/scheduler/b.test.ts': "describe('s', () => {\n  after(() => {})\n})",
    'test/scheduler/c.test.ts': 'const a = 1\nafterEach(() => {})',
    'test/scheduler/d.test.ts': '',
  }
  const files = [...Object.keys(sources).map((path) => testFile(path)), testFile(long, 'long')]
  assert.deepEqual(
    groupIntoProcesses(files, (path) => sources[path] ?? ''),
    [
      [long],
      ['test/scheduler/b.test.ts', 'test/scheduler/d.test.ts'],
      ['test/lib/a.test.ts'],
      ['test/scheduler/c.test.ts'],
    ],
  )
})
