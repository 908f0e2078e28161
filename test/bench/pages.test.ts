// @test tier=fast needs=none

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { summarize } from '../../bench/kit/summary.ts'
import { renderOpening } from '../../bench/page/opening.ts'
import { type Results, readResults, withReport } from '../../bench/page/results.ts'
import { SUBJECTS } from '../../bench/page/subjects.ts'
import { renderPages } from '../../bench/page/write-pages.ts'
import { SCENARIOS } from '../../bench/scenarios/all.ts'
import { ROOT } from '../../scripts/setup/paths.ts'

const results = await readResults()

describe('the pages of figures', () => {
  test('are what the results render to: `npm run bench -- --render`', () => {
    for (const [path, text] of Object.entries(renderPages(results))) {
      assert.equal(readFileSync(join(ROOT, path), 'utf8'), text, path)
    }
  })

  test('open with ten lines, in which no number is missing', () => {
    const lines = renderOpening(results).split('\n')
    assert.equal(lines.length, 10)
    assert.doesNotMatch(lines.join('\n'), /–|undefined|NaN/)
  })

  test('have a table for every scenario, and each in one only', () => {
    const shown = SUBJECTS.flatMap(({ scenarios }) => scenarios)
    assert.deepEqual(shown.toSorted(), SCENARIOS.map(({ name }) => name).toSorted())
  })

  test('link in their opening to every table with a missed target, and count these', () => {
    const [opening = '', ...tables] = (renderPages(results)['bench/figures.md'] ?? '').split(
      '\n## ',
    )
    const marked = tables
      .map((table) => ({ title: table.split('\n')[0], count: table.split(': MISSED').length - 1 }))
      .filter(({ count }) => count > 0)
    const linked = [...opening.matchAll(/\[([^\]]+)\]\(#[\w-]+\) \((\d+)\)/g)]
    assert.deepEqual(
      linked.map(([, title, count]) => ({ title, count: Number(count) })),
      marked,
    )
    const all = marked.reduce((sum, { count }) => sum + count, 0)
    assert.match(opening, new RegExp(`Missed targets\\*\\*, ${all} of `))
  })
})

describe('the results of a run', () => {
  const figure = { name: 'a', measured: 'from x until y', unit: 's', samples: [1.234] } as const
  const old = (scenario: string, run: string) => ({
    scenario,
    run,
    title: scenario,
    figures: [summarize(figure)],
  })
  const before: Results = {
    runs: [{ id: 'first' }, { id: 'second' }],
    results: [old('one', 'first'), old('two', 'second')],
  }
  const measured = { title: 'one', tookS: 1, figures: [{ ...figure, samples: [2, 4] }] }

  test('take the place of the older ones of its scenarios, and of no others', () => {
    const report = {
      machine: { date: 'third', cpu: '2 x slow' },
      tookS: 61,
      results: [{ ...measured, scenario: 'one' }],
    }
    const after = withReport(before, report, 'npm run bench -- one --write')
    const runs = after.results.map(({ scenario, run }) => `${scenario} ${run}`)
    assert.deepEqual(runs, ['two second', 'one third'])
    assert.equal(after.results[1]?.figures[0]?.median, 3)
    assert.deepEqual(after.runs, [
      { id: 'second' },
      {
        id: 'third',
        date: 'third',
        cpu: '2 x slow',
        command: 'npm run bench -- one --write',
        took: '2 minutes',
      },
    ])
  })

  test('of a scenario that failed change nothing', () => {
    const results = [{ ...measured, scenario: 'one', failed: 'no engine' }]
    const report = { machine: { date: 'third' }, tookS: 1, results }
    assert.deepEqual(withReport(before, report, ''), before)
  })
})
