import { join } from 'node:path'
import { ROOT } from '../setup/paths.ts'
import { tryRun } from '../setup/run.ts'
import type { FileResult } from './results.ts'

type Check = { name: string; program: string; args: string[] }

/** One thread needs 40 % less processor time than several, and a later run checks only what has changed. */
const THRIFTY = ['--singleThreaded', '--incremental', '--tsBuildInfoFile', '.cache/types.json']

/** What is checked without running anything of ours; each counts as one test. */
export const CHECKS: Check[] = [
  { name: 'format and lint', program: 'biome', args: ['ci', '--colors=off', '.'] },
  { name: 'types', program: 'tsc', args: ['--noEmit', ...THRIFTY] },
  {
    name: 'types of the page',
    program: 'tsc',
    args: ['-p', 'src/dashboard/browser', '--singleThreaded'],
  },
]

export const runCheck = async (
  { name, program, args }: Check,
  signal: AbortSignal,
): Promise<FileResult> => {
  const started = performance.now()
  const options = { cwd: ROOT, timeoutMs: 300_000, signal }
  const ran = await tryRun(join(ROOT, 'node_modules/.bin', program), args, options)
  const title = `${[program, ...args].join(' ')}: exit ${ran.code}`
  return {
    file: name,
    passed: ran.code === 0 ? 1 : 0,
    skipped: [],
    failures: ran.code === 0 ? [] : [{ title, detail: `${ran.stdout}${ran.stderr}` }],
    output: '',
    ms: performance.now() - started,
    waitedMs: 0,
  }
}
