// @test tier=fast needs=none

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { listFaultRows } from '../../bench/pages/fault-times.ts'
import { renderGaps } from '../../bench/pages/figures-page.ts'
import { renderPerformancePage } from '../../bench/pages/performance-page.ts'
import { readResults, type SavedResults, withReport } from '../../bench/pages/results.ts'
import { SECTIONS } from '../../bench/pages/sections.ts'
import { FAILURES_PAGE, renderPages } from '../../bench/pages/write-pages.ts'
import type { Unit } from '../../bench/report/figure.ts'
import { summarize } from '../../bench/report/summary.ts'
import { SCENARIOS } from '../../bench/scenarios/all.ts'
import { FAULTS } from '../../bench/scenarios/faults.ts'
import { ROOT } from '../../scripts/setup/paths.ts'

const results = await readResults()

describe('the generated pages', () => {
  test('are up to date with `npm run bench -- --render`', () => {
    for (const [path, text] of Object.entries(renderPages(results))) {
      assert.equal(readFileSync(join(ROOT, path), 'utf8'), text, path)
    }
  })

  test('have a short headline page in which no number is missing', () => {
    const page = renderPerformancePage(results)
    assert.ok(page.split('\n').length <= 35)
    assert.doesNotMatch(page, /–|undefined|NaN/)
  })

  test('show every scenario in exactly one table', () => {
    const listed = SECTIONS.flatMap(({ scenarios }) => scenarios)
    assert.deepEqual(listed.toSorted(), SCENARIOS.map(({ name }) => name).toSorted())
  })

  test('list every fault that the benchmark times on the page on failures', () => {
    const faults = FAULTS.map(({ name }) => name)
    const rows = listFaultRows(renderPages(results)[FAILURES_PAGE] ?? '')
    assert.deepEqual(rows.toSorted(), faults.toSorted())
  })

  test('count the missed targets, and link to every table that has one', () => {
    const [intro = '', ...tables] = (renderPages(results)['bench/figures.md'] ?? '').split('\n## ')
    const marked = tables
      .map((table) => ({ title: table.split('\n')[0], count: table.split(': MISSED').length - 1 }))
      .filter(({ count }) => count > 0)
    const linked = [...intro.matchAll(/\[([^\]]+)\]\(#[\w-]+\) \((\d+)\)/g)]
    assert.deepEqual(
      linked.map(([, title, count]) => ({ title, count: Number(count) })),
      marked,
    )
    const total = marked.reduce((sum, { count }) => sum + count, 0)
    assert.match(intro, new RegExp(`Missed targets\\*\\*, ${total} of `))
    assert.match(renderPerformancePage(results), new RegExp(`misses ${total} of `))
  })
})

test('the largest gaps are ordered by the seconds lost, whatever their unit or ratio', () => {
  const figure = (name: string, unit: Unit, ours: number, theirs?: number) => {
    const plain = theirs === undefined ? {} : { plain: { what: 'peer', samples: [theirs] } }
    return summarize({ name, measured: '', unit, samples: [ours], ...plain })
  }
  const figures = [
    figure('quick', 'ms', 900, 10),
    figure('memory', 'MB', 900, 10),
    figure('slow', 's', 30, 20),
    figure('alone', 's', 99),
  ]
  const page = renderGaps({ results: [{ scenario: 'a', title: 'a', machine: {}, figures }] })
  const rows = page.matchAll(/^\| (\w+) +\| ([\d.]+) s/gm)
  assert.deepEqual(
    [...rows].map(([, name, lost]) => `${name} ${lost}`),
    ['slow 10.00', 'quick 0.89'],
  )
})

describe('saving a report', () => {
  const figure = { name: 'a', measured: 'from x until y', unit: 's', samples: [1.234] } as const
  const saved = (scenario: string) => ({
    scenario,
    title: scenario,
    machine: { cpu: '1 x old' },
    figures: [summarize(figure)],
  })
  const before: SavedResults = { results: [saved('one'), saved('two')] }
  const measured = { title: 'one', tookS: 1, figures: [{ ...figure, samples: [2, 4] }] }

  test('replaces the figures and the machine of its scenarios, and of no others', () => {
    const report = {
      machine: { date: 'today', commit: 'abc', image: 'serfnode', cpu: '2 x slow' },
      tookS: 61,
      results: [{ ...measured, scenario: 'one' }],
    }
    const { results } = withReport(before, report)
    assert.deepEqual(
      results.map(({ scenario }) => scenario),
      ['two', 'one'],
    )
    assert.deepEqual(results[0], saved('two'))
    assert.equal(results[1]?.figures[0]?.median, 3)
    assert.deepEqual(results[1]?.machine, { cpu: '2 x slow' })
  })

  test('keeps the saved figures of a scenario that failed', () => {
    const results = [{ ...measured, scenario: 'one', failed: 'no engine' }]
    const report = { machine: { date: 'today' }, tookS: 1, results }
    assert.deepEqual(withReport(before, report), before)
  })
})
