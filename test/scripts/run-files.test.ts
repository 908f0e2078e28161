import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { build } from 'esbuild'
import type { FileResult } from '../../scripts/test/results.ts'
import { runTestFiles } from '../../scripts/test/run-files.ts'

const PASSING = "test('t', () => {})"

describe('running a test file', () => {
  let folder = ''
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-runner-'))
  })
  after(() => rm(folder, { recursive: true }))

  /** Runs the texts as the files `0`, `1`, ... of one process. */
  const runTexts = async (texts: string[], timeoutMs = 100_000): Promise<FileResult[]> => {
    const imports = "import { describe, test, before } from 'node:test'\n"
    const files = texts.map((_, index) => ({
      file: `${index}`,
      program: join(folder, `${index}.test.mjs`),
    }))
    for (const [index, { program }] of files.entries())
      await writeFile(program, imports + texts[index])
    return runTestFiles(files, { timeoutMs, signal: new AbortController().signal })
  }
  const runText = async (text: string, timeoutMs?: number): Promise<FileResult> =>
    (await runTexts([text], timeoutMs))[0]!

  test('counts tests but not suites', async () => {
    const result = await runText(`
      describe('outer', () => { describe('inner', () => { test('a', () => {}); test('b', () => {}) }) })
      test('later', { skip: true }, () => {})`)
    assert.equal(result.passed, 2)
    assert.deepEqual(result.skipped, ['later'])
    assert.deepEqual(result.failures, [])
  })

  test('reports a skipped suite with its reason', async () => {
    const result = await runText(
      "describe('lab', { skip: 'no root' }, () => { test('a', () => {}) })",
    )
    assert.deepEqual([result.passed, result.skipped], [0, ['lab (no root)']])
  })

  test('reports a failure with its suites, its message and the output', async () => {
    const result = await runText(`
      describe('outer', () => { test('breaks', () => { console.log('a hint'); throw new Error('so') }) })
      test('works', () => {})`)
    assert.equal(result.passed, 1)
    assert.equal(result.failures.length, 1)
    assert.equal(result.failures[0]?.title, 'outer > breaks')
    assert.match(result.failures[0]?.detail ?? '', /Error: so/)
    assert.match(result.output, /a hint/)
  })

  test('reports the location of a failure in the source', async () => {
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
    'fails in a before hook':
      "describe('s', () => { before(() => { throw new Error('no') }); test('t', () => {}) })",
    'cannot be loaded': "import './not-there.mjs'",
    'exits early': "test('t', () => process.exit(0))",
    'is killed by a signal': "test('t', () => process.kill(process.pid, 'SIGKILL'))",
    'throws outside its tests':
      "test('t', () => {}); setTimeout(() => { throw new Error('late') }, 50)",
  }
  for (const [problem, text] of Object.entries(broken)) {
    test(`fails when the file ${problem}`, async () => {
      const result = await runText(text)
      assert.ok(result.failures.length > 0, JSON.stringify(result))
    })

    test(`fails when the file ${problem} after another file in the same process`, async () => {
      const results = await runTexts([PASSING, text])
      assert.deepEqual(
        results.map(({ failures }) => failures.length > 0),
        [false, true],
      )
    })
  }

  test('attributes tests, failures and waiting to each file of a shared process', async () => {
    const results = await runTexts([
      "test('waits', async () => { await new Promise(setImmediate); globalThis.waitedForConditionsMs = 7 })",
      "describe('s', () => { test('breaks', () => { throw new Error('so') }); test('t', () => {}) })",
      `${PASSING}; ${PASSING}`,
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

  test('fails when an earlier file has ended the shared process', async () => {
    const [, next] = await runTexts([`${PASSING}; test('ends', () => process.exit(0))`, PASSING])
    assert.match(next?.failures[0]?.detail ?? '', /not run: its process exited in 0/)
  })

  test('names the test that was running when its process died', async () => {
    const dies = "new Promise(() => setImmediate(() => process.kill(process.pid, 'SIGKILL')))"
    const result = await runText(`describe('s', () => { ${PASSING}; test('last', () => ${dies}) })`)
    assert.match(result.failures[0]?.detail ?? '', /last test started: s > last$/)
  })

  test('fails when the file does not finish', async () => {
    const text = "test('t', () => new Promise(() => setInterval(() => {}, 1e6)))"
    const result = await runText(text, 1_500)
    assert.ok(result.failures.length > 0, JSON.stringify(result))
  })
})
