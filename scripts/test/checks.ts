import { join } from 'node:path'
import { ROOT } from '../setup/paths.ts'
import { tryRun } from '../setup/run.ts'
import type { FileResult } from './results.ts'

type StaticCheck = { name: string; program: string; args: string[] }

/** One thread needs 40% less processor time than several, and a later run checks only what has changed. */
const TSC_FLAGS = ['--singleThreaded', '--incremental', '--tsBuildInfoFile', '.cache/types.json']

/** The static checks. Each counts as one test. */
export const CHECKS: StaticCheck[] = [
  { name: 'format and lint', program: 'biome', args: ['ci', '--colors=off', '.'] },
  { name: 'types', program: 'tsc', args: ['--noEmit', ...TSC_FLAGS] },
  {
    name: 'types of the dashboard',
    program: 'tsc',
    args: ['-p', 'src/dashboard/browser', '--singleThreaded'],
  },
]

export const runCheck = async (
  { name, program, args }: StaticCheck,
  signal: AbortSignal,
): Promise<FileResult> => {
  const started = performance.now()
  const options = { cwd: ROOT, timeoutMs: 300_000, signal }
  const result = await tryRun(join(ROOT, 'node_modules/.bin', program), args, options)
  const title = `${[program, ...args].join(' ')}: exit ${result.code}`
  return {
    file: name,
    passed: result.code === 0 ? 1 : 0,
    skipped: [],
    failures: result.code === 0 ? [] : [{ title, detail: `${result.stdout}${result.stderr}` }],
    output: '',
    ms: performance.now() - started,
    waitedMs: 0,
  }
}
