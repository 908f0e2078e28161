import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Figure, overhead, verdict } from '../../bench/report/figure.ts'
import { renderSteps } from '../../bench/report/render-methods.ts'
import { renderReport, reportJson } from '../../bench/report/report.ts'
import { max, median, p95 } from '../../bench/report/stats.ts'
import { summarize } from '../../bench/report/summary.ts'
import { renderFigures } from '../../bench/report/table.ts'

const upTo = (n: number): number[] => Array.from({ length: n }, (_, index) => index + 1).reverse()

const figure: Figure = { name: 'a', measured: 'from x until y', unit: 's', samples: [3, 1, 2] }

describe('statistics', () => {
  test('the median is the middle sample, or the mean of the two middle samples', () => {
    assert.equal(median([3, 1, 2]), 2)
    assert.equal(median([4, 1, 3, 2]), 2.5)
    assert.equal(median([10, 9, 100]), 10)
  })

  test('the p95 is a sample that 95 % do not exceed', () => {
    assert.equal(p95(upTo(100)), 95)
    assert.equal(p95(upTo(20)), 19)
    assert.equal(p95(upTo(30)), 29)
    assert.equal(p95(upTo(2)), 2)
    assert.equal(p95([7]), 7)
    assert.equal(max(upTo(30)), 30)
  })

  test('an empty sample list is an error, and the samples are not mutated', () => {
    assert.throws(() => median([]), /no samples/)
    const samples = [2, 1]
    p95(samples)
    assert.deepEqual(samples, [2, 1])
  })
})

describe('a figure', () => {
  test('meets or misses its target by the statistic that the target names', () => {
    assert.equal(verdict(figure), '')
    assert.equal(verdict({ ...figure, target: { of: 'median', atMost: 2 } }), 'met')
    assert.equal(verdict({ ...figure, target: { of: 'p95', atMost: 2 } }), 'MISSED')
    const better = { of: 'max', atMost: 90, better: 3 } as const
    assert.equal(verdict({ ...figure, target: better }), 'met (also 3)')
    assert.equal(verdict({ ...figure, target: { ...better, better: 2 } }), 'met')
  })

  test('is compared with its baseline pair by pair', () => {
    const paired = { ...figure, plain: { what: 'docker', samples: [1, 1, 1.5] } }
    assert.deepEqual(overhead(paired, 'more').samples, [2, 0, 0.5])
    assert.throws(() => overhead(figure, 'more'), /no pairs/)
  })

  test('renders as a table row with its unit, target and baseline', () => {
    const table = renderFigures([
      summarize({
        ...figure,
        target: { of: 'p95', atMost: 2.5 },
        plain: { what: 'bare', samples: [1, 1, 1] },
      }),
    ])
    const cells = table
      .split('\n')[2]
      ?.split('|')
      .map((cell) => cell.trim())
    assert.deepEqual(cells?.slice(1, -1), [
      'a',
      '2.00 s',
      '3.00 s',
      '3.00 s',
      '3',
      'p95 ≤ 2.50 s: MISSED',
      'bare',
      '1.00 s (1.00 s)',
    ])
    const widths = new Set(table.split('\n').map((line) => line.length))
    assert.equal(widths.size, 1)
  })

  test('renders an unrecorded number as missing, and omits empty columns', () => {
    const known = { name: 'a', measured: 'manually', unit: 's', decimals: 0, median: 78 } as const
    const row = renderFigures([known]).split('\n')[2] ?? ''
    assert.equal(row.replace(/ +/g, ' '), '| a | 78 s | – | – | – |')
  })

  test('lists its steps chronologically, without those that were never reached', () => {
    const steps = { late: [2, 2], early: [1], never: [] }
    assert.equal(renderSteps(summarize({ ...figure, steps })), 'early 1.00 s, late 2.00 s')
  })
})

describe('the report', () => {
  const report = {
    machine: { cpu: '2 x slow' },
    tookS: 61,
    results: [
      { scenario: 'one', title: 'one thing', tookS: 60, figures: [figure] },
      { scenario: 'two', title: 'another', tookS: 1, figures: [], failed: 'no engine' },
    ],
  }

  test('describes each figure, and names the scenarios that failed', () => {
    const text = renderReport(report)
    assert.match(text, /^\| a +\| 2\.00 s/m)
    assert.match(text, /^- \*\*a\*\*: from x until y\.$/m)
    assert.match(text, /two was not measured\*\*: no engine/)
    assert.match(text, /^- cpu: 2 x slow$/m)
  })

  test('includes all samples in its JSON form', () => {
    const [result] = JSON.parse(reportJson(report)).results
    assert.deepEqual(result.figures[0].samples, [3, 1, 2])
    assert.equal(result.figures[0].p95, 3)
    assert.equal(result.figures[0].n, 3)
  })
})
