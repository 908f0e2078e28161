import type { FileResult } from './results.ts'

export const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

const indent = (text: string): string => text.trimEnd().replace(/^(?=.)/gm, '     ')

const EXCERPT_LINES = 20

const excerpt = (detail: string): string[] => indent(detail).split('\n', EXCERPT_LINES)

/**
 * One line for a finished file, plus one for each skipped or failed test. The first failure is shown
 * at once, because the summary may be hours away.
 */
export const formatResult = ({ file, passed, skipped, failures, ms }: FileResult): string => {
  const fails = failures.length > 0 ? `, ${failures.length} failed` : ''
  const skips = skipped.length > 0 ? `, ${skipped.length} skipped` : ''
  const head = `${failures.length > 0 ? 'FAIL' : 'ok  '} ${file}: ${passed} passed${fails}${skips}`
  const skippedLines = skipped.map((title) => `     skipped: ${title}`)
  const first = failures.find(({ isCancelled }) => !isCancelled)
  const failedLines = failures.flatMap((failure) => [
    `     failed: ${failure.title}`,
    ...(failure === first ? excerpt(failure.detail) : []),
  ])
  return [`${head} (${formatSeconds(ms)})`, ...skippedLines, ...failedLines].join('\n')
}

/** The details of a failed file: its output first, then the assertions that failed. */
const formatFailures = ({ file, failures, output }: FileResult): string =>
  [
    `\n${file}`,
    ...(output.trim() === '' ? [] : [indent(output)]),
    ...failures.map(({ title, detail }) => `\n   x ${title}\n${indent(detail)}`),
  ].join('\n')

const SLOWEST_SHOWN = 12

/** Where the time went: the slowest files, and how long each of them waited for conditions. */
export const formatSlowest = (results: readonly FileResult[]): string => {
  const slowest = [...results].sort((a, b) => b.ms - a.ms).slice(0, SLOWEST_SHOWN)
  const lines = slowest.map(({ file, ms, waitedMs }) =>
    [formatSeconds(ms).padStart(9), formatSeconds(waitedMs).padStart(9), ` ${file}`].join(' '),
  )
  return ['\nslowest files (total, waiting)', ...lines].join('\n')
}

/** Later failures of a story often follow from its first, and push it out of the end of a log. */
const listFailures = ({ file, failures }: FileResult): string[] => {
  const first = failures.findIndex(({ isCancelled }) => !isCancelled)
  return failures.map(({ title, detail }, index) => {
    const isFirstOfSeveral = index === first && failures.length > 1
    const repeated = isFirstOfSeveral ? excerpt(detail) : []
    return [`FAIL ${file}: ${title}`, ...repeated].join('\n')
  })
}

/** The end of a run's output. Tools parse the very last line. */
export const formatSummary = (results: readonly FileResult[]): string => {
  const failed = results.filter(({ failures }) => failures.length > 0)
  const titles = failed.flatMap(listFailures)
  const passed = results.reduce((sum, result) => sum + result.passed, 0)
  const skipped = results.flatMap((result) => result.skipped).length
  return [
    ...failed.map(formatFailures),
    '',
    ...titles,
    `${passed} passed, ${titles.length} failed, ${skipped} skipped`,
  ].join('\n')
}
