import { readdir, readFile, writeFile } from 'node:fs/promises'
import { readFileIfExists } from '../../../src/lib/files.ts'
import { eventually } from '../eventually.ts'
import { listDescendants } from './freeze.ts'

/** Identifies a process even if its pid is reused later. */
export type ProcessIdentity = { pid: number; startedAt: string }

const readStartTime = async (pid: number): Promise<string | undefined> => {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '') // it has exited
  // The second field is the name in parentheses, which may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return fields[0] === 'Z' ? undefined : fields[19]
}

export const identifyProcess = async (pid: number): Promise<ProcessIdentity> => ({
  pid,
  startedAt: (await readStartTime(pid)) ?? '',
})

export const isAlive = async ({ pid, startedAt }: ProcessIdentity): Promise<boolean> =>
  startedAt !== '' && (await readStartTime(pid)) === startedAt

const readArgs = async (pid: number): Promise<string[]> =>
  (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')).split('\0') // it has exited

const kill = (pid: number): void => {
  try {
    process.kill(pid, 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** With cgroup v1, the processes of a paused container do not even die until they are thawed. */
const thawBelow = async (init: number): Promise<void> => {
  const thaw = async (pid: number): Promise<void> => {
    const [, group] =
      /:freezer:(\/snlab-.*)/.exec(await readFile(`/proc/${pid}/cgroup`, 'utf8')) ?? []
    if (group) await writeFile(`/sys/fs/cgroup/freezer${group}/freezer.state`, 'THAWED')
  }
  // Most of them exit meanwhile.
  await Promise.allSettled((await listDescendants(init)).map(thaw))
}

/** The pid on this machine of the init process of the host with this folder, or undefined if it is off. */
export const initPid = async (folder: string): Promise<number | undefined> => {
  const pid = Number((await readFileIfExists(`${folder}/pid`)) ?? 0)
  if (!Number.isInteger(pid) || pid <= 1) return undefined
  // The pid may have been reused. A zombie has no arguments.
  return (await readArgs(pid)).includes(folder) ? pid : undefined
}

/** Kills all processes of the host at once. */
export const killInit = async (folder: string): Promise<void> => {
  const pid = await initPid(folder)
  if (pid === undefined) return
  const identity = await identifyProcess(pid)
  kill(pid)
  // The init process loses its arguments at once, but exits only after all processes in its namespace.
  await eventually(
    async () => {
      if (!(await isAlive(identity))) return
      await thawBelow(pid)
      throw new Error(`${folder}: process ${pid} still runs`)
    },
    { every: 10 },
  )
}

/**
 * Kills the switch, the VM and all hosts whose folders are under `folder`. It finds them by their arguments, because a host that was
 * still starting when its creator was killed has no pid file.
 */
export const killInitsBelow = async (folder: string): Promise<void> => {
  const killed = new Map<number, ProcessIdentity>()
  await eventually(
    async () => {
      const pids = (await readdir('/proc')).map(Number).filter((pid) => pid > 0)
      const args = await Promise.all(pids.map(readArgs))
      const hosts = pids.filter((_, index) => {
        const line = args[index] ?? []
        const isInit = line.some((arg) => /\/(host|switch|vm)-init\.sh$/.test(arg))
        return isInit && line.some((arg) => arg.startsWith(`${folder}/`))
      })
      for (const pid of hosts) {
        if (!killed.has(pid)) killed.set(pid, await identifyProcess(pid))
        kill(pid)
      }
      for (const [pid, identity] of killed) if (!(await isAlive(identity))) killed.delete(pid)
      await Promise.all([...killed.keys()].map(thawBelow))
      const remaining = [...killed.keys()].join(', ')
      if (hosts.length > 0 || remaining !== '') throw new Error(`processes ${remaining} still run`)
    },
    { every: 10 },
  )
}
