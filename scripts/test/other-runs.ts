import { readdir, readFile } from 'node:fs/promises'

const read = (pid: number, file: string): Promise<string> =>
  readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '') // it has ended meanwhile

/** A process, who started it, who started that one, and so on. */
const lineOf = async (process: number): Promise<Set<number>> => {
  const line = new Set<number>()
  for (let pid = process; pid > 0 && !line.has(pid); ) {
    line.add(pid)
    pid = Number(/^PPid:\s+(\d+)/m.exec(await read(pid, 'status'))?.[1] ?? 0)
  }
  return line
}

/**
 * Processes that run test files, and were not started by this one. What they have on the engine
 * looks like the rests of a killed run, so nothing may be swept while there are any.
 */
export const otherTestRuns = async (): Promise<number[]> => {
  // The arguments of those that started this process may name test files too.
  const own = await lineOf(process.pid)
  const isOther = async (pid: number): Promise<boolean> =>
    !own.has(pid) &&
    /\.test\.[jt]s(\0|$)/.test(await read(pid, 'cmdline')) &&
    !(await lineOf(pid)).has(process.pid)
  const pids = (await readdir('/proc')).map(Number).filter((pid) => pid > 0)
  const others = await Promise.all(pids.map(isOther))
  return pids.filter((_, index) => others[index])
}
