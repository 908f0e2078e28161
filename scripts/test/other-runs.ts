import { readdir, readFile } from 'node:fs/promises'

const readProcFile = (pid: number, file: string): Promise<string> =>
  readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '') // the process has exited

/** A process and all its ancestors. */
const ancestry = async (process: number): Promise<Set<number>> => {
  const pids = new Set<number>()
  for (let pid = process; pid > 0 && !pids.has(pid); ) {
    pids.add(pid)
    pid = Number(/^PPid:\s+(\d+)/m.exec(await readProcFile(pid, 'status'))?.[1] ?? 0)
  }
  return pids
}

/**
 * Processes that run test files and were not started by this one. Their containers look like the leftovers
 * of a killed run, so nothing may be swept while there are any.
 */
export const otherTestRuns = async (): Promise<number[]> => {
  // The arguments of our ancestors may name test files too.
  const ancestors = await ancestry(process.pid)
  const isOther = async (pid: number): Promise<boolean> =>
    !ancestors.has(pid) &&
    /\.test\.[jt]s(\0|$)/.test(await readProcFile(pid, 'cmdline')) &&
    !(await ancestry(pid)).has(process.pid)
  const pids = (await readdir('/proc')).map(Number).filter((pid) => pid > 0)
  const others = await Promise.all(pids.map(isOther))
  return pids.filter((_, index) => others[index])
}
