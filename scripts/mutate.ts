// Plants one-line bugs in guards, and prints those that no unit test notices.
// docs/internals/mutation-testing.md has the method.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { describeError } from '../src/lib/errors.ts'
import { bundleMutants } from './mutate/bundle-mutants.ts'
import { copyCheckout } from './mutate/copy-checkout.ts'
import { findMutants } from './mutate/find-mutants.ts'
import { listGroups, readGuards } from './mutate/guard-lists.ts'
import { prepareJudge, type Verdict } from './mutate/judge-mutants.ts'
import { ROOT } from './setup/paths.ts'
import { isUnitTest, parseDeclaration } from './test/declaration.ts'

const USAGE = `usage: npm run mutate -- [options] GROUP... (${listGroups().join(', ')})
  --source PART  only guards with PART in their path; repeatable
  --test PART    only unit tests with PART in their path; repeatable
  --commit REF   the sources and tests of a commit, instead of the working tree
  --seconds N    the processor time after which a mutant has survived (default: 3)
  --survivors    skips the mutants that were killed when they last ran
  --list         runs nothing, and prints the last verdicts`

const OPTIONS = {
  source: { type: 'string', multiple: true },
  test: { type: 'string', multiple: true },
  commit: { type: 'string' },
  seconds: { type: 'string', default: '3' },
  survivors: { type: 'boolean' },
  list: { type: 'boolean' },
} as const

const CACHE = join(ROOT, '.cache/mutate')
const VERDICTS = join(CACHE, 'verdicts.json')

const matches = (path: string, parts = ['']): boolean => parts.some((part) => path.includes(part))

const main = async (root: string, signal: AbortSignal): Promise<void> => {
  const { values, positionals: groups } = parseArgs({ options: OPTIONS, allowPositionals: true })
  const budgetS = Number(values.seconds)
  if (
    !(budgetS > 0) ||
    groups.length === 0 ||
    groups.some((group) => !listGroups().includes(group))
  ) {
    throw new Error(USAGE)
  }
  copyCheckout(root, values.commit)
  const read = (path: string): string => readFileSync(join(root, path), 'utf8')
  const mutantsOf = (names: string[]) =>
    findMutants(
      names.flatMap(readGuards).filter(({ path }) => matches(path, values.source)),
      read,
    )
  const verdicts: Record<string, Verdict> = existsSync(VERDICTS)
    ? JSON.parse(readFileSync(VERDICTS, 'utf8'))
    : {}
  const pending = mutantsOf(groups).filter(
    ({ id }) => !values.survivors || verdicts[id] !== 'killed',
  )

  const startJudge = async () => {
    const tests = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
      .map((path) => join('test', path))
      .filter((path) => path.endsWith('.test.ts') && matches(path, values.test))
      .filter((path) => isUnitTest(parseDeclaration(path, read(path))))
      .sort()
    const programs = await bundleMutants(pending, { root, tests })
    console.log(`${pending.length} mutants, ${programs.length} test files`)
    return prepareJudge(programs, { root, budgetS, signal }, console.warn)
  }

  const judge = values.list ? undefined : await startJudge()
  for (const [index, { id, path, line, condition, forced }] of pending.entries()) {
    if (judge) {
      verdicts[id] = await judge(index)
      writeFileSync(VERDICTS, JSON.stringify(verdicts))
    }
    if (verdicts[id] === 'killed') continue
    console.log(`${path}:${line} ${verdicts[id] ?? 'not run'}: ${condition} -> ${forced}`)
  }
  for (const group of groups) {
    const all = mutantsOf([group])
    const killed = all.filter(({ id }) => verdicts[id] === 'killed').length
    const percent = ((100 * killed) / Math.max(all.length, 1)).toFixed(1)
    console.log(`${group}: ${killed} of ${all.length} mutants killed (${percent} %)`)
  }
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
