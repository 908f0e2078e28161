import { readdir, readFile } from 'node:fs/promises'
import { readFileIfExists } from '../../../src/lib/files.ts'
import { eventually } from '../eventually.ts'

/** A process, safe against another that gets its number later. */
export type ProcessIdentity = { pid: number; startedAt: string }

const startOf = async (pid: number): Promise<string | undefined> => {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '') // it has ended
  // The second field is the name in brackets, which may have spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return fields[0] === 'Z' ? undefined : fields[19]
}

export const identifyProcess = async (pid: number): Promise<ProcessIdentity> => ({
  pid,
  startedAt: (await startOf(pid)) ?? '',
})

export const isAlive = async ({ pid, startedAt }: ProcessIdentity): Promise<boolean> =>
  startedAt !== '' && (await startOf(pid)) === startedAt

const argsOf = async (pid: number): Promise<string[]> =>
  (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')).split('\0') // it has ended

const end = (pid: number): void => {
  try {
    process.kill(pid, 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** The number, on this machine, of the PID 1 of the host with this folder; undefined when off. */
export const initPid = async (folder: string): Promise<number | undefined> => {
  const pid = Number((await readFileIfExists(`${folder}/pid`)) ?? 0)
  if (!Number.isInteger(pid) || pid <= 1) return undefined
  // The number may belong to another process by now; a zombie has no arguments.
  return (await argsOf(pid)).includes(folder) ? pid : undefined
}

/** Ends all that runs on the host, with no word to anybody. */
export const killInit = async (folder: string): Promise<void> => {
  const pid = await initPid(folder)
  if (pid === undefined) return
  const mark = await identifyProcess(pid)
  end(pid)
  // It loses its arguments at once, and is gone only when all processes of its namespace are.
  await eventually(
    async () => {
      if (await isAlive(mark)) throw new Error(`${folder}: process ${pid} still runs`)
    },
    { every: 10 },
  )
}

/**
 * Ends all hosts whose folders are below `folder`, by their arguments: one that was just starting when
 * its maker was killed has no pid file yet.
 */
export const killInitsBelow = async (folder: string): Promise<void> => {
  const killed = new Map<number, ProcessIdentity>()
  await eventually(
    async () => {
      const pids = (await readdir('/proc')).map(Number).filter((pid) => pid > 0)
      const args = await Promise.all(pids.map(argsOf))
      const found = pids.filter((_, at) => {
        const line = args[at] ?? []
        const isHost = line.some((arg) => arg.endsWith('/host-init.sh'))
        return isHost && line.some((arg) => arg.startsWith(`${folder}/`))
      })
      for (const pid of found) {
        if (!killed.has(pid)) killed.set(pid, await identifyProcess(pid))
        end(pid)
      }
      for (const [pid, mark] of killed) if (!(await isAlive(mark))) killed.delete(pid)
      const still = [...killed.keys()].join(', ')
      if (found.length > 0 || still !== '') throw new Error(`processes ${still} still run`)
    },
    { every: 10 },
  )
}
