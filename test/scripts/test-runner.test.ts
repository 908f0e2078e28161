import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { build } from 'esbuild'
import { compileTests } from '../../scripts/test/compile.ts'
import { needOf } from '../../scripts/test/declaration.ts'
import { inGroups } from '../../scripts/test/groups.ts'
import { FIRST, inOrder } from '../../scripts/test/order.ts'
import { kindOf } from '../../scripts/test/provision.ts'
import type { FileResult } from '../../scripts/test/results.ts'
import { runTestFiles } from '../../scripts/test/run-files.ts'
import { type Job, runAll } from '../../scripts/test/run-jobs.ts'
import { type Container, ofTests } from '../../scripts/test/sweep.ts'
import { pause } from '../../src/lib/time.ts'

const GOOD = "test('t', () => {})"

describe('a test file that is run', () => {
  let folder = ''
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-runner-'))
  })
  after(() => rm(folder, { recursive: true }))

  /** Runs them as the files `0`, `1`, ... of one process. */
  const runTexts = async (texts: string[], timeoutMs = 100_000): Promise<FileResult[]> => {
    const imports = "import { describe, test, before } from 'node:test'\n"
    const files = texts.map((_, at) => ({ file: `${at}`, program: join(folder, `${at}.test.mjs`) }))
    for (const [at, { program }] of files.entries()) await writeFile(program, imports + texts[at])
    return runTestFiles(files, { timeoutMs, signal: new AbortController().signal })
  }
  const runText = async (text: string, timeoutMs?: number): Promise<FileResult> =>
    (await runTexts([text], timeoutMs))[0]!

  test('counts its tests, and not the suites around them', async () => {
    const result = await runText(`
      describe('outer', () => { describe('inner', () => { test('a', () => {}); test('b', () => {}) }) })
      test('later', { skip: true }, () => {})`)
    assert.equal(result.passed, 2)
    assert.deepEqual(result.skipped, ['later'])
    assert.deepEqual(result.failures, [])
  })

  test('shows a failure with the suites it stands in, its message and what was printed', async () => {
    const result = await runText(`
      describe('outer', () => { test('breaks', () => { console.log('a hint'); throw new Error('so') }) })
      test('works', () => {})`)
    assert.equal(result.passed, 1)
    assert.equal(result.failures.length, 1)
    assert.equal(result.failures[0]?.title, 'outer > breaks')
    assert.match(result.failures[0]?.detail ?? '', /Error: so/)
    assert.match(result.output, /a hint/)
  })

  test('shows where in its source it has failed', async () => {
    const file = join(folder, 'typed.test.ts')
    const lines = ["import { test } from 'node:test'", 'type Gone = 1', '', "test('t', () => {"]
    await writeFile(file, [...lines, "  throw new Error('so')", '})'].join('\n'))
    const outfile = join(folder, 'typed.test.mjs')
    await build({ entryPoints: [file], outfile, sourcemap: 'linked' })
    const options = { timeoutMs: 100_000, signal: new AbortController().signal }
    const [result] = await runTestFiles([{ file, program: outfile }], options)
    assert.match(result?.failures[0]?.detail ?? '', /\/typed\.test\.ts:5:9/)
  })

  const broken: Record<string, string> = {
    'has no test': '',
    'fails before its tests':
      "describe('s', () => { before(() => { throw new Error('no') }); test('t', () => {}) })",
    'cannot be loaded': "import './not-there.mjs'",
    'ends too early': "test('t', () => process.exit(0))",
    'ends by a signal': "test('t', () => process.kill(process.pid, 'SIGKILL'))",
    'fails outside of its tests':
      "test('t', () => {}); setTimeout(() => { throw new Error('late') }, 50)",
  }
  for (const [what, text] of Object.entries(broken)) {
    test(`is a failure when it ${what}`, async () => {
      const result = await runText(text)
      assert.ok(result.failures.length > 0, JSON.stringify(result))
    })

    test(`is a failure when it ${what}, also after another file in its process`, async () => {
      const results = await runTexts([GOOD, text])
      assert.deepEqual(
        results.map(({ failures }) => failures.length > 0),
        [false, true],
      )
    })
  }

  test('has its own tests, failures and waiting where it shares a process', async () => {
    const results = await runTexts([
      "test('waits', async () => { await new Promise(setImmediate); globalThis.waitedForConditionsMs = 7 })",
      "describe('s', () => { test('breaks', () => { throw new Error('so') }); test('t', () => {}) })",
      `${GOOD}; ${GOOD}`,
    ])
    assert.deepEqual(
      results.map(({ passed, failures, waitedMs }) => [
        passed,
        failures.map(({ title }) => title),
        waitedMs,
      ]),
      [
        [1, [], 7],
        [1, ['s > breaks'], 0],
        [2, [], 0],
      ],
    )
  })

  test('is a failure when a file before it has ended their process', async () => {
    const [, next] = await runTexts([`${GOOD}; test('ends', () => process.exit(0))`, GOOD])
    assert.match(next?.failures[0]?.detail ?? '', /was not run: its process ended in 0/)
  })

  test('names the test that was running when its process died', async () => {
    const dies = "new Promise(() => setImmediate(() => process.kill(process.pid, 'SIGKILL')))"
    const result = await runText(`describe('s', () => { ${GOOD}; test('last', () => ${dies}) })`)
    assert.match(result.failures[0]?.detail ?? '', /the last to begin was: s > last$/)
  })

  test('is a failure when it does not end', async () => {
    const text = "test('t', () => new Promise(() => setInterval(() => {}, 1e6)))"
    const result = await runText(text, 1_500)
    assert.ok(result.failures.length > 0, JSON.stringify(result))
  })
})

describe('what a test file needs', () => {
  test('is told by what it imports, however far away', async () => {
    const files = [
      'test/lib/log.test.ts',
      'test/drivers/serf/real-pair.test.ts',
      'test/e2e/api/from-a-child.test.ts',
      'test/e2e/hosts/five-hosts.test.ts',
    ]
    const compiled = await compileTests(files)
    const needs = files.map((file) => needOf(compiled.importsOf(file)))
    compiled.remove()
    assert.deepEqual(needs, ['nothing', 'serf', 'engine', 'engine'])
  })
})

describe('the images that a test file needs besides', () => {
  test('are told by its imports and by its name', async () => {
    const files = [
      'test/e2e/network/dns.test.ts',
      'test/e2e/ansible/custom-playbook.test.ts',
      'test/e2e/examples/demo.test.ts',
    ]
    const compiled = await compileTests(files)
    const kinds = files.map((file) => kindOf(file, compiled.importsOf(file)))
    compiled.remove()
    assert.deepEqual(kinds, [undefined, 'ansible', 'examples'])
  })
})

describe('the sweep', () => {
  test('takes what tests started and what that started, and nothing else', () => {
    const container = (id: string, more: Partial<Container>): Container => ({
      id,
      isTest: false,
      node: '',
      owner: '',
      cluster: '',
      ...more,
    })
    const swept = ofTests([
      container('node', { isTest: true }),
      container('child', { owner: 'node', node: 'a', cluster: 'default' }),
      container('orphan', { owner: 'gone', node: 'sntest-a', cluster: 'default' }),
      container('helper', { cluster: 'sntest-b' }),
      container('demo', { owner: 'x', node: 'web1', cluster: 'demo' }),
      container('database', {}),
    ])
    assert.deepEqual(
      swept.map(({ id }) => id),
      ['node', 'child', 'orphan', 'helper'],
    )
  })
})

describe('files that run at the same time', () => {
  const result = { passed: 1, skipped: [], failures: [], output: '', ms: 0, waitedMs: 0 }
  const signal = new AbortController().signal

  /** Runs them and gives who was running whenever one began. */
  const run = async (
    jobs: (Omit<Job, 'run'> & { file: string })[],
    places: number,
  ): Promise<string[]> => {
    const running = new Set<string>()
    const seen: string[] = []
    const all = jobs.map((job) => ({
      ...job,
      run: async () => {
        running.add(job.file)
        seen.push([...running].join('+'))
        await pause(20)
        running.delete(job.file)
        return [{ ...result, file: job.file }]
      },
    }))
    assert.equal((await runAll(all, { places, signal })).length, jobs.length)
    return seen
  }

  test('are as many as there are places', async () => {
    const seen = await run([{ file: 'a' }, { file: 'b' }, { file: 'c' }], 2)
    assert.deepEqual(seen.slice(0, 2), ['a', 'a+b'])
    assert.ok(!seen.includes('a+b+c'))
  })

  test('are never two that share something', async () => {
    const jobs = [{ file: 'a', shares: 'port' }, { file: 'b', shares: 'port' }, { file: 'c' }]
    const seen = await run(jobs, 3)
    assert.deepEqual(seen.slice(0, 2), ['a', 'a+c'])
    assert.ok(seen.every((running) => !(running.includes('a') && running.includes('b'))))
  })

  test('leave their place to others while what they need is being made', async () => {
    const jobs = [{ file: 'a', needs: pause(100) }, { file: 'b' }, { file: 'c' }]
    assert.deepEqual(await run(jobs, 1), ['b', 'c', 'a'])
  })
})

describe('quick files', () => {
  test('share a process by folder, but for long ones and those with a hook for all tests', () => {
    const long = 'test/scheduler/faults.test.ts'
    const texts: Record<string, string> = {
      'test/lib/a.test.ts': '',
      'test/placement/b.test.ts': "describe('s', () => {\n  after(() => {})\n})",
      'test/placement/c.test.ts': 'const a = 1\nafterEach(() => {})',
      'test/placement/d.test.ts': '',
      [long]: '',
    }
    assert.deepEqual(
      inGroups(Object.keys(texts), (file) => texts[file] ?? ''),
      [
        [long],
        ['test/placement/b.test.ts', 'test/placement/d.test.ts'],
        ['test/lib/a.test.ts'],
        ['test/placement/c.test.ts'],
      ],
    )
  })
})

describe('the order of stories', () => {
  const [longest = ''] = FIRST
  test('begins with the longest and ends with the short files', () => {
    const found = inOrder([
      'test/runtime/children/faults.test.ts',
      'test/e2e/network/dns.test.ts',
      longest,
    ])
    assert.deepEqual(found, [
      longest,
      'test/e2e/network/dns.test.ts',
      'test/runtime/children/faults.test.ts',
    ])
  })

  test('names only files that are there', () => {
    assert.deepEqual(
      FIRST.filter((file) => !existsSync(file)),
      [],
    )
  })
})
