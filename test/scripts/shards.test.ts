import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { CI_BUDGET_MINUTES, estimateCiMinutes } from '../../scripts/test/budget.ts'
import { parseDeclaration } from '../../scripts/test/declaration.ts'
import { estimateSeconds, readDurations } from '../../scripts/test/durations.ts'
import { findTests, readSource } from '../../scripts/test/find-tests.ts'
import { openJournal } from '../../scripts/test/journal.ts'
import { parseTestOptions } from '../../scripts/test/options.ts'
import { planRun } from '../../scripts/test/plan-run.ts'
import { formatSummary } from '../../scripts/test/report.ts'
import type { FileResult } from '../../scripts/test/results.ts'
import { findDueShard, isSharded, readShards, updateShards } from '../../scripts/test/shards.ts'
import { findUnmetRequirement, noLab } from '../support/lab/requirements.ts'

const story = (path: string, fields = 'tier=slow') =>
  parseDeclaration(path, `// @test needs=docker ${fields}`)

const result = (file: string, changes: Partial<FileResult> = {}): FileResult => ({
  file,
  passed: 1,
  skipped: [],
  failures: [],
  output: '',
  ms: 2_000,
  waitedMs: 0,
  ...changes,
})
const FAILED = { failures: [{ title: 'breaks', detail: '' }], ms: 1 }

const files = [story('quick', 'tier=fast'), story('data'), story('a'), story('b', 'tier=proof')]
const shards = { fixed: ['data'], rotating: [['a'], ['b']] }

describe('the tests of this project', () => {
  const readFiles = async () =>
    (await findTests()).map((path) => parseDeclaration(path, readSource(path)))

  test('are each in exactly one shard (npm run test:record adds a new story)', async () => {
    const { fixed, rotating } = readShards()
    const expected = (await readFiles()).filter(isSharded)
    assert.deepEqual(
      [...fixed, ...rotating.flat()].sort(),
      expected.map(({ path }) => path),
    )
  })

  test("fit into CI's budget, whichever shard is due", async () => {
    const minutes = estimateCiMinutes(await readFiles(), readShards(), readDurations())
    assert.ok(
      Math.max(...minutes) <= CI_BUDGET_MINUTES,
      `minutes with each shard: ${minutes.map(Math.ceil).join(', ')}; see "CI" in docs/internals/testing.md`,
    )
  })
})

describe('a run by shards', () => {
  const plan = (args: string, passed: string[] = []) =>
    planRun(parseTestOptions(args.split(' ')), {
      files,
      shards,
      version: '1.2.0',
      passed: new Set(passed),
    }).map((batch) =>
      [...(batch.checks ? ['checks'] : []), ...batch.files.map(({ path }) => path)].join(),
    )

  test('has the checks and every file of every tier once', () => {
    assert.deepEqual(plan('--all'), ['checks,quick', 'data', 'a', 'b'])
  })

  test('has the fixed and the due shard in CI', () => {
    const [, args = ''] = /test:all -- (.*)/.exec(readSource('.ci/run')) ?? []
    assert.deepEqual(plan(args), ['data,b'])
  })

  test('leaves out what has passed only when it is resumed', () => {
    assert.deepEqual(plan('--all --resume', ['quick', 'a']), ['checks', 'data', '', 'b'])
    assert.deepEqual(plan('--shard 1', ['a']), ['a'])
  })

  test('is refused for a shard that does not exist', () => {
    for (const name of ['0', '3', 'slow'])
      assert.throws(() => plan(`--shard ${name}`), /no such shard; choose from fast, fixed, 1, 2/)
  })
})

describe('the rotating shards', () => {
  test('come due in turn as the version rises', () => {
    const due = (...versions: string[]) =>
      versions.map((version) => findDueShard({ fixed: [], rotating: [[], [], []] }, version))
    assert.deepEqual(due('1.2.0', '1.3.0', '1.4.0', '1.5.0'), ['1', '2', '3', '1'])
    assert.deepEqual(due('1.2.1', '1.2.2-rc.1'), ['2', '3'])
  })

  test('keep their stories whatever the durations, and the shortest takes a new one', () => {
    const stored = { fixed: ['data', 'gone'], rotating: [['a', 'b'], ['quick']] }
    assert.deepEqual(updateShards(stored, [...files, story('new')], { a: 900, b: 900 }), {
      fixed: ['data'],
      rotating: [['a', 'b'], ['new']],
    })
  })
})

describe('a story of the tier vm', () => {
  test('gets no shard, and so stays out of the budget and of a run by shards', () => {
    assert.deepEqual(updateShards(shards, [...files, story('new', 'tier=vm')], {}), shards)
  })
})

describe('the estimate of a run', () => {
  const six = [...'abcdef'].map((path) => story(path))
  const minute = Object.fromEntries([...'abcdefg'].map((path) => [path, 60]))

  test('has three stories at once, and then those that run alone', () => {
    assert.equal(estimateSeconds(six, minute), 120)
    assert.equal(estimateSeconds([...six, story('g', 'tier=slow alone')], minute), 180)
  })

  test('is no shorter than its longest story, and an unrecorded one is not free', () => {
    assert.equal(estimateSeconds(six, { ...minute, a: 900 }), 900)
    assert.equal(estimateSeconds([story('new')], {}), 150)
  })

  test('exceeds the budget only for the shard that has grown', () => {
    const minutes = estimateCiMinutes(files, shards, { b: 3_000 })
    assert.deepEqual(
      minutes.map((each) => each > CI_BUDGET_MINUTES),
      [false, true],
    )
  })
})

describe('the journal', () => {
  const open = (t: TestContext) => {
    const folder = mkdtempSync(join(tmpdir(), 'sntest-journal-'))
    t.after(() => rmSync(folder, { recursive: true }))
    const path = join(folder, 'results')
    return { path, journal: openJournal(path) }
  }

  test('counts no file as passed that has failed, was skipped, or is of an earlier run', (t) => {
    const { journal } = open(t)
    journal.add(result('earlier'))
    assert.deepEqual([...journal.listPassed()], [])
    journal.start()
    journal.add(result('good'))
    journal.add(result('flaky'))
    journal.add(result('flaky', FAILED))
    journal.add(result('skipped', { skipped: ['a lab'] }))
    assert.deepEqual([...journal.listPassed()], ['good'])
    assert.deepEqual(journal.readDurations(), { earlier: 2, good: 2, flaky: 2 })
    journal.start()
    assert.deepEqual([...journal.listPassed()], [])
  })

  test('goes on after a line that a killed run has cut off', (t) => {
    const { journal, path } = open(t)
    journal.start()
    appendFileSync(path, '\n{"type":"res')
    journal.add(result('good'))
    assert.deepEqual([...journal.listPassed()], ['good'])
  })
})

describe('a machine without a lab', () => {
  test('skips its stories, which the last line counts', () => {
    const reason = `${noLab(findUnmetRequirement({ uid: 1000 }), {})}`
    assert.match(reason, /needs Linux and root/)
    const summary = formatSummary([result('a', { skipped: [reason] }), result('b', FAILED)])
    assert.equal(summary.split('\n').at(-1), '2 passed, 1 failed, 1 skipped')
  })

  test('fails in CI', () => {
    assert.throws(() => noLab(findUnmetRequirement({ uid: 1000 }), { CI: 'true' }), {
      code: 'not_root',
    })
  })
})

test('the end of a log repeats the first failure of a story, which may have caused the others', () => {
  const failures = [
    { title: 'serves', detail: 'was cancelled', isCancelled: true },
    { title: 'deploys', detail: `the cause\n${'a line of a log\n'.repeat(100)}` },
    { title: 'rolls back', detail: 'a consequence\n'.repeat(100) },
  ]
  const lines = formatSummary([result('a', { failures })]).split('\n')
  assert.match(lines.slice(-30).join('\n'), /^FAIL a: deploys\n +the cause$/m)
  assert.deepEqual(lines.slice(-2), ['FAIL a: rolls back', '1 passed, 3 failed, 0 skipped'])
})
