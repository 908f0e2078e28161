import type { FileResult } from './results.ts'

export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

const indent = (text: string): string => text.trimEnd().replace(/^(?=.)/gm, '     ')

/** A file that has ended, in a line; and the tests that it skipped or that failed. */
export const lineOf = ({ file, passed, skipped, failures, ms }: FileResult): string => {
  const fails = failures.length > 0 ? `, ${failures.length} failed` : ''
  const skips = skipped.length > 0 ? `, ${skipped.length} skipped` : ''
  const head = `${failures.length > 0 ? 'FAIL' : 'ok  '} ${file}: ${passed} passed${fails}${skips}`
  const skippedOnes = skipped.map((title) => `     skipped: ${title}`)
  const failedOnes = failures.map(({ title }) => `     failed: ${title}`)
  return [`${head} (${seconds(ms)})`, ...skippedOnes, ...failedOnes].join('\n')
}

/** What a person needs to find out why: the logs first, and last what was waited for or compared. */
export const whyOf = ({ file, failures, output }: FileResult): string =>
  [
    `\n${file}`,
    ...(output.trim() === '' ? [] : [indent(output)]),
    ...failures.map(({ title, detail }) => `\n   x ${title}\n${indent(detail)}`),
  ].join('\n')

const LONGEST = 12

/** Where the time went: the longest files, and for how long each only waited for conditions. */
export const longestOf = (results: readonly FileResult[]): string => {
  const longest = [...results].sort((a, b) => b.ms - a.ms).slice(0, LONGEST)
  const lines = longest.map(({ file, ms, waitedMs }) =>
    [seconds(ms).padStart(9), seconds(waitedMs).padStart(9), ` ${file}`].join(' '),
  )
  return ['\nthe longest files, and the waiting in them', ...lines].join('\n')
}

/** The last lines of a run; the very last one is what machines read. */
export const summaryOf = (results: readonly FileResult[]): string => {
  const failed = results.filter(({ failures }) => failures.length > 0)
  const titles = failed.flatMap(({ file, failures }) =>
    failures.map(({ title }) => `FAIL ${file}: ${title}`),
  )
  const passed = results.reduce((sum, each) => sum + each.passed, 0)
  return [...failed.map(whyOf), '', ...titles, `${passed} passed, ${titles.length} failed`].join(
    '\n',
  )
}
