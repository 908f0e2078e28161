// Plants one-line bugs in guards, and prints those that no unit test notices.
// docs/internals/mutation-testing.md has the method.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { describeError } from '../src/lib/errors.ts'
import { copyCheckout, listChangedFiles, resolveCommit } from './mutate/checkout.ts'
import { describeMutant, findMutants } from './mutate/find-mutants.ts'
import { prepareJudge } from './mutate/judge-mutants.ts'
import { hasPart, selectSources } from './mutate/select-sources.ts'
import { openVerdicts } from './mutate/verdicts.ts'
import { ROOT } from './setup/paths.ts'
import { isUnitTest, parseDeclaration } from './test/declaration.ts'

const USAGE = `usage: npm run mutate -- [options] PATH...   the guards in these files and folders
       npm run mutate -- [options] --since REF [PATH...]
  --since REF    only files that have changed since a commit (default PATH: src)
  --source PART  only files with PART in their path; repeatable
  --test PART    only unit tests with PART in their path, which is much quicker; repeatable
  --commit REF   the sources and tests of a commit, instead of the working tree
  --seconds N    the processor time after which a mutant has survived (default: 3)
  --survivors    skips the mutants that were killed when they last ran
  --list         runs nothing, and prints the last verdicts`

const OPTIONS = {
  since: { type: 'string' },
  source: { type: 'string', multiple: true },
  test: { type: 'string', multiple: true },
  commit: { type: 'string' },
  seconds: { type: 'string', default: '3' },
  survivors: { type: 'boolean' },
  list: { type: 'boolean' },
} as const

const CACHE = join(ROOT, '.cache/mutate')

const main = async (root: string, signal: AbortSignal): Promise<void> => {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true })
  const budgetS = Number(values.seconds)
  if (!(budgetS > 0) || (positionals.length === 0 && !values.since)) throw new Error(USAGE)
  const checkout = { folder: ROOT, commit: values.commit && resolveCommit(ROOT, values.commit) }
  const changed = values.since ? listChangedFiles(checkout, values.since) : undefined
  copyCheckout(checkout, root)
  const read = (path: string): string => readFileSync(join(root, path), 'utf8')
  const paths = positionals.length > 0 ? positionals : ['src']
  const sourcesIn = (paths: string[]) =>
    selectSources(root, { paths, changed, parts: values.source })
  const mutants = findMutants(sourcesIn(paths), read)
  if (mutants.length === 0) throw new Error('the selected files have no guard: select others')
  const verdicts = openVerdicts(CACHE, checkout)
  const pending = mutants.filter(({ id }) => !values.survivors || verdicts.get(id) !== 'killed')

  const startJudge = () => {
    const tests = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
      .map((path) => join('test', path))
      .filter((path) => path.endsWith('.test.ts') && hasPart(path, values.test))
      .filter((path) => isUnitTest(parseDeclaration(path, read(path))))
      .sort()
    if (tests.length === 0) throw new Error('no unit test has that in its path: correct --test')
    console.log(`${pending.length} mutants; running the tests without them first`)
    return prepareJudge(pending, tests, { root, budgetS, signal }, console.warn)
  }

  const judge = values.list || pending.length === 0 ? undefined : await startJudge()
  try {
    for (const [index, mutant] of pending.entries()) {
      if (judge) verdicts.set(mutant.id, await judge.judge(index))
      const verdict = verdicts.get(mutant.id) ?? 'not run'
      if (verdict === 'killed') continue
      console.log(`${mutant.path}:${mutant.line} ${verdict}: ${describeMutant(mutant)}`)
    }
  } finally {
    await judge?.close()
  }

  const printScore = (title: string, sources: string[]): void => {
    const all = mutants.filter(({ path }) => sources.includes(path))
    const killed = all.filter(({ id }) => verdicts.get(id) === 'killed').length
    const percent = ((100 * killed) / Math.max(all.length, 1)).toFixed(1)
    console.log(`${title}: ${killed} of ${all.length} mutants killed (${percent} %)`)
  }
  if (paths.length > 1) for (const path of paths) printScore(path, sourcesIn([path]))
  printScore('total', sourcesIn(paths))
}

const stop = new AbortController()
process.on('SIGINT', () => stop.abort()).on('SIGTERM', () => stop.abort())
mkdirSync(CACHE, { recursive: true })
const copy = mkdtempSync(join(CACHE, 'run-'))
try {
  await main(copy, stop.signal)
} catch (error) {
  console.error(stop.signal.aborted ? 'stopped; continue with --survivors' : describeError(error))
  process.exitCode = 1
} finally {
  rmSync(copy, { recursive: true, force: true })
}
